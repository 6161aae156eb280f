// The page of `labctl watch --web`: a running lab's events as they come, and its controls.
/** @import {Entry} from "../core/types.js" */
import { commandLine } from "../core/commands.js";
import { button, byId, el, fill } from "../core/dom.js";
import { language, onLanguageChange, setLanguage, t } from "../core/i18n.js";
import { Timeline } from "../core/timeline.js";
import { EventList } from "../stage/event-list.js";
import { standardMoves } from "../stage/moves.js";
import { Stage } from "../stage/stage.js";
import { expose, setTitle, startPage } from "./shell.js";

const BAD_REQUEST = 400;
const FORBIDDEN = 403;
const RETRY_MS = 1000;
const BATCH_MS = 60; // a busy lab sends more often than a page can draw
const limits = { entries: 6000 }; // older ones are forgotten here; the server still has them

const data = startPage();
const stage = new Stage();
const { player } = stage;
const output = el("pre", { id: "output", role: "status", tabindex: 0 });
const node = el("select", { "data-label": "hands.node" });
const earlier = button({ id: "earlier", "data-text": "earlier", hidden: true }, loadEarlier);
/** @type {EventSource | null} */
let stream = null;
/** @type {Entry[]} */
let received = [];
/** @type {number | null} How far the lab's clock is ahead of the reader's. A simulated lab has none. */
let clockOffsetMs = null;

/** @param {string} path */
async function fetchJson(path) {
  const response = await fetch(path);
  return response.ok ? response.json() : null;
}

/** @param {string} status connecting, on, lost or expired; without a lab, none, over or starting */
function setStatus(status) {
  document.body.dataset.status = status;
  byId("status").textContent = t(`link.${status}`);
}

/** @param {boolean} areOffered */
function offerMoves(areOffered) {
  stage.configure({
    transport: true,
    details: true,
    live: true,
    explains: true,
    fixedMoves: true,
    idleCaption: () => (player.timeline.sids.length ? "" : t("link.none")),
    moves: areOffered ? standardMoves : undefined,
    onMove: (move) => run(move.args),
    fetchView: (view) => fetchJson(`${view}?lang=${language()}`),
  });
}

async function connect() {
  stream?.close();
  const awaitedLab = ["none", "over", "starting"].includes(document.body.dataset.status ?? "");
  try {
    const response = await fetch("window");
    if (response.status === FORBIDDEN) return retry("expired"); // the new link's cookie will serve this tab too
    const recent = await response.json();
    received = [];
    Object.assign(data, { boot: recent.boot, voters: recent.voters, observers: recent.observers }); // it may be another lab
    fill(node, ...[...data.voters, ...data.observers].map((sid) => el("option", { value: sid }, `n${sid}`)));
    offerMoves(data.controls && recent.entries.length > 0);
    stage.load(recent);
    if (awaitedLab) player.play(); // from its first election
    else player.end();
    listen();
  } catch {
    retry("lost");
  }
}

/** @param {string} status */
function retry(status) {
  setStatus(status);
  setTimeout(connect, RETRY_MS);
}

function listen() {
  const source = new EventSource(`events?after=${data.boot}-${player.timeline.last}`);
  stream = source;
  source.onopen = () => setStatus(player.timeline.last ? "on" : "starting");
  source.onmessage = (event) => {
    if (!received.length) setTimeout(appendReceived, BATCH_MS);
    received.push(...JSON.parse(event.data));
  };
  source.onerror = () => {
    setStatus("lost");
    if (source.readyState === EventSource.CLOSED) setTimeout(connect, RETRY_MS);
  };
  source.addEventListener("reload", connect);
  source.addEventListener("clock", (event) => {
    clockOffsetMs = Number(event.data) - Date.now();
    stage.draw();
  });
  source.addEventListener("waiting", (event) => stage.setStepping(JSON.parse(event.data)));
  source.addEventListener("over", () => {
    setStatus(player.timeline.sids.length ? "over" : "none");
    offerMoves(false);
    output.textContent = "";
  });
}

function appendReceived() {
  player.append(received.splice(0));
  const { timeline } = player;
  const reviewing = !player.atEnd && !player.playing;
  if (timeline.entries.length > limits.entries * (reviewing ? 4 : 1)) {
    player.load(timeline.from(timeline.last - limits.entries / 2));
  }
}

async function loadEarlier() {
  const chunk = await fetchJson(`window?before=${player.timeline.first + 1}`);
  if (!chunk) return;
  const { first, entries } = player.timeline;
  const joined = [...chunk.entries.slice(0, first - chunk.before), ...entries];
  player.load(new Timeline({ ...data, ...chunk, entries: joined }), player.position);
}

/**
 * Sends a command, and again if the connection breaks; the id makes the lab run it once.
 * Chrome aborts new connections when a network interface changes, as Docker's do.
 * @param {string[]} args
 */
async function postCommand(args) {
  const id = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const body = JSON.stringify({ words: args, lang: language(), id });
  const post = () => fetch("do", { method: "POST", headers: { "Content-Type": "application/json" }, body });
  try {
    return await post();
  } catch {
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    return post();
  }
}

/** @param {string[]} args */
async function run(args) {
  const prompt = `$ ${commandLine(args)}${data.suffix}\n`;
  output.textContent = `${prompt}…`;
  const before = player.timeline.latest;
  try {
    const response = await postCommand(args);
    const text = response.status === BAD_REQUEST ? t("hands.invalid") : await response.text();
    const { code, answer, refusal } = response.ok ? JSON.parse(text) : { code: response.status, answer: text, refusal: null };
    const reason = stage.showRefusal(refusal, before);
    output.textContent = prompt + (reason || answer || (code ? `(exit ${code})` : "✓"));
  } catch {
    output.textContent = prompt + t("link.unanswered");
  }
}

/**
 * @param {string} submitPhrase
 * @param {() => string[]} args The command, up to the typed text.
 * @param {HTMLInputElement} input
 * @param {HTMLElement[]} before
 */
function form(submitPhrase, args, input, ...before) {
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const typed = input.value.trim();
    if (typed) run([...args(), typed]);
    else output.textContent = t(`${input.dataset.label}.empty`);
  };
  return el("form", { onsubmit }, ...before, input, el("button", { "data-text": submitPhrase }));
}

/** A client for any request, step mode, and the exercise that was begun in a terminal. */
function controls() {
  const field = { type: "text", spellcheck: "false", autocomplete: "off" };
  const request = el("input", { ...field, "data-label": "hands.line", value: "create /a 1" });
  const answer = el("input", { ...field, "data-label": "hands.answer" });
  const exercise = el("details", { id: "exercise", ontoggle: (event) => event.target.open && run(["ex", "show"]) },
    el("summary", { "data-text": "hands.exercise" }),
    form("do.ex.predict", () => ["ex", "predict"], answer),
    el("div", { class: "buttons" }, ...["show", "check", "hint", "next"].map((name) =>
      button({ "data-text": `do.ex.${name}` }, () => run(["ex", name])))));
  return el("div", { id: "controls" },
    form("hands.send", () => ["do", "--node", node.value], request, node),
    button({ id: "step-mode", "data-text": "do.step-mode" }, () => run(["step", "0"])),
    exercise, output);
}

byId("main").append(stage.element, el("section", { id: "panel", "data-label": "story" },
  data.controls && controls(), earlier, new EventList(stage).element));
player.addEventListener("change", () => {
  earlier.hidden = player.timeline.first === 0;
  const clients = player.timeline.latest.clients?.clients ?? [];
  const hasOutsiderActed = clients.some(({ program, isOutside, lastCall }) => program || (isOutside && lastCall));
  if (hasOutsiderActed && !stage.isViewChosen) stage.suggestSubject("clients", data.boot);
});
onLanguageChange(() => {
  setTitle(t("title.live", data));
  setStatus(document.body.dataset.status ?? "connecting");
});
setLanguage(data.lang);
stage.picture.marksUnstarted = true;
stage.picture.clock = () => (clockOffsetMs === null || stage.stepping.stepping ? null : Date.now() + clockOffsetMs);
connect();
expose({ stage, player, run, limits });
