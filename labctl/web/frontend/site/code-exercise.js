// The exercise that scores a track: its current step. Every button runs a command.
/** @import {Translated} from "../core/types.js" */
import { button, el, singleClick } from "../core/dom.js";
import { local, t } from "../core/i18n.js";

/**
 * As labctl/site/code.py describes it.
 * @typedef {object} Step
 * @property {string} student
 * @property {string} partners
 * @property {string} track
 * @property {number} step
 * @property {number} steps
 * @property {number} score
 * @property {number} most
 * @property {Translated} text
 * @property {[boolean, Translated, number][]} marks Whether it has passed, its title and its points.
 * @property {Translated[]} hints
 * @property {number | null} cost Of the next hint.
 * @property {Translated} explanation
 */

/**
 * @param {Step} step
 * @param {object} screen
 * @param {string} screen.track The one in the editor.
 * @param {boolean} screen.hasFailed Its latest check failed.
 * @param {string} screen.submission The name of the file that was just saved, if any.
 * @param {(...args: string[]) => void} screen.run Runs `labctl ex` with these arguments.
 * @param {() => void} screen.showReference
 */
export function stepView(step, { track, hasFailed, submission, run, showReference }) {
  const done = step.marks.every(([passed]) => passed);
  const isLast = step.step === step.steps;
  /** @type {(args: string[], label: string, style?: string) => HTMLElement} */
  const action = (args, label, style) => button({ id: `code-${args.join("")}`, class: style }, singleClick(() => run(...args)), label);
  const skip = () => confirm(t("code.skip.sure")) && run("next", "--skip");
  const submit = () => run("submit");
  return [
    el("p", {}, local(done ? step.explanation : step.text)),
    step.track !== track && el("p", {}, el("a", { href: `#code=${step.track}` }, t("code.other-track", { file: fileOf(step.track) }))),
    el("ul", {}, ...step.marks.map(([passed, title, points]) =>
      el("li", { class: "score", "data-right": String(passed) }, el("b", {}, passed ? `✓ ${points}/${points}` : `○ 0/${points}`), local(title)))),
    hasFailed && step.track === track && step.marks.some(([passed]) => passed) && el("p", { class: "note" }, t("code.earlier")),
    !done && track === "rules" && el("p", { class: "note" }, t("code.whole-file")),
    done && isLast && !submission && el("p", { id: "code-finished" }, el("b", {}, t("code.finished"))),
    Boolean(submission) && el("p", { id: "code-submitted", role: "status" }, el("b", {}, t("code.submitted", { file: submission }))),
    ...(done ? [] : step.hints.map((hint) => el("p", { class: "hint" }, local(hint)))),
    el("div", { class: "buttons" },
      done && !isLast && action(["next"], t("do.ex.next"), "primary"),
      !done && step.cost !== null && action(["hint"], t("ex.hint", step)),
      button({ id: "code-submit", class: done && isLast ? "primary" : undefined }, singleClick(submit), t("do.ex.submit")),
      done && isLast && track === "rules" && button({ id: "code-reference" }, showReference, t("code.reference")),
      !done && !isLast && button({ id: "code-skip", class: "plain" }, skip, t("code.skip"))),
  ];
}

/** @param {string} track */
export function fileOf(track) {
  return `${track.replaceAll("-", "_")}.py`;
}
