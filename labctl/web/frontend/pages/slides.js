// The slides of `labctl ex present`: a picture that stays, and beside it the words of each click.
/** @import {Film, Slide} from "../slides/types.js" */
import { button, byId, el, fill, icon, openDialog } from "../core/dom.js";
import { local, onLanguageChange, setLanguage, t, toggleLanguage } from "../core/i18n.js";
import { Viewer } from "../slides/viewer.js";
import { Votes } from "../slides/votes.js";
import { evidenceElement, fitText, notesOf, overflows, wordsOf } from "../slides/words.js";
import { expose, startPage } from "./shell.js";

const FRAME = { width: 1920, height: 1080 }; // slides.css is written for this size
const TEXT_MIN_PX = 28;
const REFRESH_MS = 300;

/** @type {{lang: string, slides: Slide[], recordings: Film[], invitation: {code?: string, link?: string} | null}} */
const { lang, slides, recordings, invitation } = startPage(showKeys);
const viewer = new Viewer(recordings);
const { player } = viewer;
const votes = new Votes(drawVotes);
const tally = el("p", { id: "tally" });
const words = el("div", { id: "words" });
const evidence = el("ul", { id: "evidence" });
const omission = el("p", { id: "omission" });
const place = el("span", { id: "place" });
const progress = el("div", { id: "progress" });
const frame = el("section", { class: "slide", onclick: onClick }, byId("name").parentElement, viewer.element, words, evidence, omission, progress);
const printout = el("div", { id: "printout" });
let index = 0;
let isCounting = false; // the poll has closed, and its histogram is shown
let drawnWords = "";
let addressTimer = 0;
/** @type {Window | null} The class does not see it. */
let notesWindow = null;

/** While an answer plays, its question stays. */
function wordedSlide() {
  const slide = slides[index];
  if (!player.playing || slide.kind === "ask") return slide;
  if (slide.kind === "answer") return { ...slide, kind: /** @type {const} */ ("ask"), title: slide.asked, asked: [], rule: [], evidence: [], omitted: 0, poll: "" };
  return slides[index - 1]?.kind === "ask" ? { ...slides[index - 1], poll: "" } : slide;
}

function draw() {
  const slide = wordedSlide();
  const wanted = [index, slide.kind, isCounting, document.documentElement.lang].join();
  const isNew = wanted !== drawnWords;
  drawnWords = wanted;
  if (isNew) drawEvidence(slide); // first, since the picture gets the room that is left
  viewer.draw(slides[index]);
  if (!isNew) return;
  const isVoting = invitation && slide.kind === "ask" && slide.poll && !isCounting;
  const code = invitation?.code && el("img", { src: invitation.code, alt: invitation.link });
  const join = isVoting && el("div", { id: "join" }, code, el("div", {}, el("b", {}, invitation.link ?? t("slides.by-hand")), tally));
  const hasTally = isCounting || (slide.kind === "answer" && slide.poll);
  words.dataset.kind = slide.kind;
  words.replaceChildren(el("div", {}, ...wordsOf(slide, isCounting ? votes.histogram(slide) : null), join, hasTally && tally));
  byId("name").textContent = slide.kind === "title" ? "quorumlab" : local(slide.part);
  place.textContent = `${index + 1} / ${slides.length}`;
  progress.style.width = `${(100 * (index + 1)) / slides.length}%`;
  drawVotes();
  makeRoom();
  const omitted = slide.omitted + slide.evidence.length - evidence.children.length;
  omission.textContent = omitted ? t("slides.more", { count: omitted }) : "";
  drawNotes();
}

/** While anything is cut off or too small, the oldest row of mere context goes. */
function makeRoom() {
  const boxes = [words, evidence, ...frame.querySelectorAll(".client-picture")];
  for (const row of evidence.querySelectorAll("[data-context]")) {
    const names = [...viewer.picture.element.querySelectorAll("b")].filter((name) => name.offsetParent);
    const isCramped = names.some((name) => parseFloat(getComputedStyle(name).fontSize) < TEXT_MIN_PX);
    if (!isCramped && !boxes.some(overflows)) return;
    row.remove();
    viewer.draw(slides[index]);
    fitText(words);
  }
}

/** @param {Slide} slide */
function drawEvidence(slide) {
  fill(evidence, ...slide.evidence.map(evidenceElement));
  evidence.hidden = !slide.evidence.length;
  evidence.toggleAttribute("data-beside", slide.sheets.length > 0);
  fitText(evidence);
}

function drawVotes() {
  votes.drawBars(slides[index], words);
  fill(tally, votes.summary(slides[index], isCounting));
  fitText(words);
}

function drawNotes() {
  if (!notesWindow || notesWindow.closed) return;
  const { body, documentElement } = notesWindow.document;
  const slide = slides[index];
  documentElement.lang = document.documentElement.lang;
  body.style.cssText = "margin: 1em; font: 24px/1.5 system-ui";
  fill(body, el("h3", {}, `${place.textContent} · ${local(slide.title) || local(slide.part)}`), ...notesOf(slide));
}

/** @param {number} to */
function go(to, { plays = false, counts = false } = {}) {
  isCounting = counts;
  index = Math.max(0, Math.min(slides.length - 1, to));
  const { shot } = slides[index];
  if (shot) viewer.load(shot, slides[index - 1]?.shot ?? null, plays);
  else player.pause();
  clearTimeout(addressTimer); // browsers limit how often history may change
  addressTimer = setTimeout(() => history.replaceState({ isCounting }, "", `#${index + 1}`));
}

/** One request at a time, so that a late one cannot open a poll again. */
async function followVotes() {
  const { poll, kind } = slides[index];
  if (!document.hidden) await votes.refresh(poll, kind === "ask" && !isCounting);
  setTimeout(followVotes, REFRESH_MS);
}

/** @param {Slide | undefined} slide */
const hasPoll = (slide) => slide?.kind === "ask" && Boolean(slide.poll);

/** A click during playback skips to its end, so that nobody clicks past an answer. */
function forward() {
  if (player.playing) go(index);
  else if (hasPoll(slides[index]) && !isCounting) go(index, { counts: true });
  else if (index < slides.length - 1) go(index + 1, { plays: true });
}

function back() {
  if (isCounting) go(index);
  else go(index - 1, { counts: hasPoll(slides[index - 1]) });
}

function openNotes() {
  notesWindow = open("", "notes", "width=700,height=600");
  if (notesWindow) notesWindow.onkeydown = onKey;
  drawNotes();
}

function showKeys() {
  openDialog(t("help"), ...t("slides.keys").split(/[;；]/).map((line) => el("p", {}, line)));
}

const blank = () => frame.toggleAttribute("data-blank");
const fullScreen = () => (document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen());

/** @type {Record<string, () => unknown>} */
const KEYS = {
  arrowright: forward, arrowdown: forward, pagedown: forward, " ": forward, enter: forward,
  arrowleft: back, arrowup: back, pageup: back, home: () => go(0), end: () => go(slides.length),
  r: () => go(index, { plays: true }), n: openNotes, l: toggleLanguage, b: blank, ".": blank, f: fullScreen, "?": showKeys,
};

/** @param {KeyboardEvent} event */
function onKey(event) {
  const key = event.key.toLowerCase();
  const target = /** @type {HTMLElement} */ (event.target);
  const isPressing = [" ", "enter"].includes(key) && target.matches("button");
  if (event.ctrlKey || event.metaKey || event.altKey || isPressing || target.closest("dialog[open]")) return;
  if (target.matches("input") && !/^(page|arrow)/.test(key)) {
    if (key === "enter" || key === "escape") target.blur();
  } else if (Object.hasOwn(KEYS, key)) {
    event.preventDefault();
    if (frame.hasAttribute("data-blank")) blank();
    else KEYS[key]();
  }
}

/** @param {MouseEvent} event */
function onClick({ target, detail }) {
  const control = /** @type {Element} */ (target).closest("button, .bars, .sheet");
  if (!control) forward();
  else if (control instanceof HTMLButtonElement && detail) control.blur(); // so that space turns the slide
}

/** Copy every slide at rest, with its notes. */
function preparePrintout() {
  const [current, counts] = [index, isCounting];
  printout.replaceChildren(...slides.map((slide, number) => {
    go(number);
    return el("div", {}, frame.cloneNode(true), el("aside", {}, ...notesOf(slide)));
  }));
  go(current, { counts });
}

function followAddress() {
  const to = (parseInt(location.hash.slice(1)) || 1) - 1;
  go(to, { counts: Boolean(history.state?.isCounting) && hasPoll(slides[to]) });
}

function fitFrame() {
  document.body.style.setProperty("--scale", String(Math.min(innerWidth / FRAME.width, innerHeight / FRAME.height)));
}

byId("main").append(frame, printout);
byId("tools").append(
  button({ class: "plain", "data-label": "back" }, back, icon("back")), place,
  button({ class: "plain", "data-label": "forward" }, forward, icon("forward")),
  button({ class: "plain", "data-text": "slides.notes" }, openNotes));
addEventListener("keydown", onKey);
addEventListener("pagehide", () => notesWindow?.close()); // a reloaded file may not write to it
addEventListener("resize", fitFrame);
addEventListener("hashchange", followAddress);
addEventListener("beforeprint", preparePrintout);
addEventListener("afterprint", () => printout.replaceChildren());
setLanguage(lang);
onLanguageChange(draw);
player.addEventListener("change", draw);
fitFrame();
followAddress();
if (invitation) followVotes();
expose({ player, slides, go });
