// The result of a check, as labctl/site/code.py describes it.
/** @import {Translated} from "../core/types.js" */
/** @import {Frame} from "../core/client-frame.js" */
import { button, el, scrollWithin } from "../core/dom.js";
import { local, t } from "../core/i18n.js";

/**
 * @typedef {object} Lesson
 * @property {"passed" | "failed" | "error" | "empty"} status
 * @property {string[]} functions All that the assignment asks for.
 * @property {string[]} written
 * @property {Translated | null} tried
 * @property {Translated | null} [cost]
 * @property {Translated | null} [headline] Of a pass.
 * @property {Translated[]} [stages] Those that have passed, and the next one.
 * @property {{passed: number, all: number} | null} [stageCount] Where stages are taken in order.
 * @property {Translated | null} [nextStep] A command for the terminal.
 * @property {{heading: Translated, start: Translated, lines: Translated[]}[]} [messages] Of an election or a term, by server.
 * @property {boolean} hasRun A failing run of the servers is in the tab's lab.
 * @property {string} [kind] Of the violation.
 * @property {Translated} [summary]
 * @property {Frame[]} [frames] Of a recipe's failing run: its start, each step, and its end.
 * @property {{call: string, answer: string, effect: Translated, steps: number[]} | null} [decision] The rule's answer that is at fault.
 * @property {{action: Translated, remark: Translated | null, from: number, to: number}[]} [steps]
 *   Each with its span of positions on the timeline.
 * @property {Translated | null} [call]
 * @property {string[]} [printed]
 * @property {number} [line]
 * @property {Translated | null} [hint]
 * @property {Translated | null} [note]
 */

/**
 * @param {Lesson} lesson
 * @param {(line: number) => void} goToLine
 */
export function lessonView(lesson, goToLine) {
  const { status, steps = [], printed = [], messages = [], stages = [], line = 0, call, hint, note } = lesson;
  if (status === "empty") return [el("p", {}, t("code.empty"))];
  if (status === "passed") {
    return [
      el("h2", {}, `✓ ${local(lesson.headline) || t("code.passed", { names: lesson.written.join(", ") })}`),
      el("p", {}, t("code.tried", { tried: local(lesson.tried) })),
      ...(lesson.cost ? [el("p", {}, t("code.cost", { cost: local(lesson.cost) }))] : []),
      el("p", { class: "note" }, t("code.no-proof")),
      ...stages.map((stage) => el("p", { class: "code-stage" }, `✓ ${local(stage)}`)),
      lesson.nextStep && el("p", {}, t("code.next-step"), " ", el("code", {}, local(lesson.nextStep))),
    ];
  }
  return [
    stages.length > 1 && el("p", { class: "code-stage passed" }, `✓ ${local(stages.at(-2))}`),
    stages.length > 0 && el("p", { class: "code-stage" }, `→ ${local(stages.at(-1))}`),
    el("h2", {}, `✕ ${local(lesson.summary)}`),
    (line > 0 || Boolean(call)) && el("p", { class: "call" },
      line > 0 && button({ id: "code-line", class: "link-like" }, () => goToLine(line), t("code.line", { line })),
      call && !(lesson.hasRun && lesson.decision) && el("code", {}, local(call))), // else the stage shows it
    printed.length > 0 && el("pre", {}, printed.join("\n")),
    hint && el("p", { class: "hint" }, local(hint)),
    note && el("p", { class: "note" }, local(note)),
    messages.length > 0 && el("div", { id: "traces" }, ...messages.flatMap(({ heading, start, lines }) => [
      el("p", {}, el("b", {}, local(heading)), " · ", local(start)),
      el("pre", { class: "trace", tabindex: 0 }, lines.map((text) => local(text)).join("\n")),
    ])),
    steps.length > 0 && el("ol", {}, ...steps.map(({ action, remark }) =>
      el("li", {}, el("code", {}, local(action)), remark && el("span", {}, local(remark))))),
  ];
}

/**
 * Mark the step that the picture is showing, and scroll to it. The end of the run returns to the verdict.
 * @param {HTMLElement} view
 * @param {number} current Its index.
 * @param {boolean} atEnd
 */
export function markStep(view, current, atEnd) {
  const items = view.querySelectorAll("li");
  items.forEach((item, index) => item.setAttribute("aria-current", String(index === current)));
  const shown = atEnd ? "end" : String(current);
  if (view.dataset.shown === shown) return; // the reader may have scrolled since
  view.dataset.shown = shown;
  if (atEnd) view.scrollTop = 0;
  else if (items[current]) scrollWithin(view, items[current]);
}
