// The texts of a slide. They are never markup, except that backticks mark code.
/** @import {Translated} from "../core/types.js" */
/** @import {EvidenceRow, Sheet, Slide} from "./types.js" */
import { el, icon } from "../core/dom.js";
import { local, t } from "../core/i18n.js";

export const OTHER = "?"; // the choice "something else"
const SHORT_CHOICE_MAX = 3; // characters; such choices stand in a row
const SHORT_TEXT_MAX = 110;
const SIZES = [1, 0.9, 0.8, 0.7, 0.6, 0.5];
const CHINESE = new Intl.Segmenter("zh", { granularity: "word" });

/** @param {Translated | undefined} text A Chinese character counts twice. */
export const isLong = (text) => local(text).replace(/[^ -~]/g, "..").length > SHORT_TEXT_MAX;

/** @param {Translated | undefined} text */
export function marked(text) {
  const unbroken = local(text).replace(/(\d) of (\d)/g, "$1\u00a0of\u00a0$2");
  return unbroken.split("`").flatMap((piece, index) => (index % 2 ? el("code", {}, piece) : withBreaks(piece)));
}

/** @param {string} text Chinese may break before a word. A single character may be the end of one that the dictionary lacks. */
function withBreaks(text) {
  return [...CHINESE.segment(text)].flatMap(({ segment, index }) => {
    const beginsWord = /^\p{sc=Han}{2}/u.test(segment) && !/[“（]/.test(text[index - 1]);
    return beginsWord || /[，。：；、]/.test(text[index - 1]) ? [el("wbr"), segment] : [segment];
  });
}

/** @param {Slide["choices"]} choices */
function choiceList(choices) {
  const isShort = choices.map(([, label]) => local(label).length <= SHORT_CHOICE_MAX);
  const isRow = choices.every(([answer], index) => isShort[index] || answer === OTHER);
  const items = choices.map(([, label], index) => el("li", { "data-short": isRow && isShort[index] }, ...marked(label)));
  return el("ul", { class: "choices" }, ...items);
}

/** @param {Translated} point */
function pointItem(point) {
  const [lead, rest = ""] = local(point).split(/(?:: |：)(.*)/, 2);
  return el("li", {}, el("b", {}, ...marked([lead])), " ", ...marked([rest]));
}

/**
 * @param {Slide} slide
 * @param {Element | null} histogram It stands for the choices.
 */
export function wordsOf({ kind, asked, title, rule, choices, points, commands }, histogram) {
  return [
    local(asked) && el("p", { class: "asked" }, ...marked(asked)),
    local(title) && el("h2", {}, kind === "answer" && icon("tick"), el("span", {}, ...marked(title))),
    local(rule) && el("p", { class: "rule", "data-long": isLong(rule) }, ...marked(rule)),
    kind === "ask" && choices.length > 0 && (histogram ?? choiceList(choices)),
    points.length > 0 && el("ul", { class: "points" }, ...points.map(pointItem)),
    commands.length > 0 && el("pre", {}, ...commands.map((line) => el("code", {}, line))),
  ];
}

/** @param {Element} box */
export const overflows = (box) => box.scrollHeight > box.clientHeight || box.scrollWidth > box.clientWidth;

/** @param {HTMLElement} box Its text becomes as large as fits. */
export function fitText(box) {
  for (const size of SIZES) {
    box.style.setProperty("--size", String(size));
    if (!overflows(box)) return;
  }
}

/** @param {EvidenceRow} row */
export function evidenceElement({ time, who, what, why, is_cited: isCited, is_context: isContext }) {
  const reason = local(why) && el("span", { class: "why" }, ...marked(why));
  return el("li", { "data-cited": isCited, "data-context": isContext }, el("span", { class: "time" }, time), el("b", {}, who), el("span", {}, ...marked(what), " ", reason));
}

/** @param {Sheet} sheet */
export function sheetElement(sheet) {
  const rows = sheet.map(([style, margin, words]) => el("p", { class: style, title: local(words) }, el("b", {}, margin), el("span", {}, local(words))));
  return el("div", { class: "sheet", tabindex: 0 }, el("div", {}, ...rows));
}

/** @param {Slide} slide */
export function notesOf({ kind, poll, notes }) {
  const routine = kind === "ask" && t(poll ? "slides.note.poll" : "slides.note.open");
  return [...notes.map((note) => el("p", {}, ...marked(note))), routine && el("p", {}, el("i", {}, routine))];
}
