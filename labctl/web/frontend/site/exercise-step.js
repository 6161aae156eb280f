// The card of an exercise's current step. It offers one thing to do, and every button runs a command.
/** @import {ExercisesPane} from "./exercises.js" */
/** @import {Span} from "./session.js" */
import { commandLine } from "../core/commands.js";
import { button, el, singleClick } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { storageNotice } from "./storage.js";
import { namesIn, studentLine } from "./student-view.js";
import { printout } from "./terminal.js";

/** @typedef {{id: string, kind: string, ask: string, options: string[], choices: string[]}} Question */
/** @typedef {{passed: boolean, title: string, score: number, most: number, details: string, reply: string}} Mark */
/**
 * As labctl/site/card.py describes a step.
 * @typedef {object} Card
 * @property {string} id
 * @property {number} attempt
 * @property {string} student With `partners`, as the attempt has them; `namesIn` gives those that count.
 * @property {string} partners
 * @property {string} title
 * @property {import("../core/types.js").Subject} subject
 * @property {number[]} planned The servers that the step has yet to start.
 * @property {boolean} needsClearing Servers of earlier work are still running.
 * @property {boolean} hasLab False for a finished exercise whose servers have made way for another's.
 * @property {Span[] | null} exhibit Shown in place of the picture.
 * @property {number} step
 * @property {number} steps
 * @property {string} text
 * @property {[string, string][]} predictions The questions so far, with their answers.
 * @property {Question | null} question The one to answer now.
 * @property {string} command The one to run now.
 * @property {string[]} commands
 * @property {string[]} goal In place of commands: lines that begin with a label, such as "goal" or "move".
 * @property {[string, string][]} files Their names, and the commands that edit them.
 * @property {string[]} hints
 * @property {number | null} cost Of the next hint.
 * @property {Mark[]} marks
 * @property {number} score
 * @property {number} most
 * @property {boolean} isSolved
 * @property {boolean} isChecked `ex check` has found it solved.
 * @property {string} explanation
 * @property {string} obstacle What has gone wrong; `command` repairs it, if anything can.
 * @property {string} submission The name of its file.
 * @property {boolean} wasSubmitted
 */

const KINDS_WITH_FORMAT = ["number", "nodes", "order"];

/** @param {string} text Its `backticks` mark code. */
export const prose = (text) => text.split(/`([^`]+)`/).map((part, index) => (index % 2 ? el("code", {}, part) : part));

/** @param {Card | null} card */
export const isFinished = (card) => Boolean(card?.isSolved && card.step === card.steps);

/** @param {Mark} mark */
function markView({ passed, title, score, most, details, reply }) {
  return el("p", { class: "score", "data-right": String(passed), "data-wrong": !passed },
    el("b", {}, passed ? "✓" : "✕", most > 0 && ` ${score}/${most}`),
    el("span", {}, ...prose(title), details && el("small", {}, details), reply && el("small", {}, ...prose(reply))));
}

/** @param {string} line */
function goalView(line) {
  const [, label, words] = line.match(/^(\S+) +(.*)$/) ?? [];
  return el("p", { class: "goal" }, el("b", {}, label), " ", ...prose(words));
}

export class ExerciseStep {
  /**
   * @param {ExercisesPane} pane
   * @param {Card} card
   */
  constructor(pane, card) {
    this.pane = pane;
    this.card = card;
  }

  view() {
    const { card, pane } = this;
    const { isOver } = pane.lab.playback;
    const hint = button({ id: "ex-hint", class: "plain" }, this.#runs(["hint"]), t(card.cost ? "ex.hint" : "ex.hint.free", card));
    return [
      pane.heading(card.title, t("ex.step", card)),
      studentLine(card),
      ...(card.isSolved ? [] : this.#task()),
      ...card.marks.map(markView),
      card.explanation && el("p", { id: "ex-explanation" }, ...prose(card.explanation)),
      isOver && pane.output && printout(pane.output),
      el("div", { id: "ex-action" }, ...(isOver ? this.#action() : [this.#primary("skip", () => pane.lab.playback.skip(), t("skip-playback"))])),
      pane.hasSavedFile && el("blockquote", { id: "ex-saved", role: "status" }, t(isFinished(card) ? "ex.saved" : "ex.saved.unfinished", { file: card.submission, names: namesIn(card) })),
      isFinished(card) ? storageNotice() : el("div", { id: "ex-more" }, card.cost !== null && hint, this.#menu()),
    ];
  }

  #task() {
    const { text, predictions, question, goal, files, hints } = this.card;
    return [
      el("p", {}, ...prose(text)),
      ...predictions.map(([ask, answer]) => el("p", { class: "predicted" }, ...prose(ask), " ", el("b", {}, t("predicted", { answer })))),
      question && this.#questionForm(question),
      question && this.pane.answerError && el("blockquote", { id: "ex-invalid", role: "alert" }, this.pane.answerError),
      ...goal.map(goalView),
      files.length > 0 && el("div", { id: "ex-files", class: "buttons" }, el("b", {}, t("ex.files")),
        ...files.map(([name, line]) => button({}, () => this.pane.run(line), name))),
      ...hints.map((hint) => el("blockquote", { class: "hint" }, ...prose(hint))),
    ];
  }

  /** The thing to do next, unless that is a question or a goal. */
  #action() {
    const { card, pane } = this;
    if (isFinished(card)) return this.#ending();
    if (card.isSolved) return [this.#primary("next", () => pane.enterStep(["next"]), t("do.ex.next"))];
    return [
      card.obstacle && el("blockquote", { id: "ex-obstacle", role: "status" }, ...prose(t("ex.obstacle", { why: card.obstacle }))),
      card.command && this.#primary("run", () => pane.runOnCard(card.command), t("ex.run"), el("code", {}, card.command)),
      card.obstacle && !card.command && this.#primary("retry", () => pane.enterStep(["retry", "--yes"]), t("ex.retry")),
    ];
  }

  #ending() {
    const { card } = this;
    const { label, address } = this.pane.onward;
    return [
      el("p", { id: "ex-result", class: "finished", role: "status" }, t("ex.finished", card), el("small", {}, t("ex.signed", { names: namesIn(card) }))),
      this.#handIn(!card.wasSubmitted),
      button({ id: "ex-onward", class: card.wasSubmitted ? "primary" : "plain" }, singleClick(() => this.pane.lab.app.navigate(address)), label),
    ];
  }

  #menu() {
    const { commands } = this.card;
    return el("details", { id: "ex-menu" }, el("summary", {}, t("ex.more")),
      commands.length > 0 && el("pre", {}, commands.join("\n")),
      button({ id: "ex-again" }, singleClick(() => this.pane.enterStep(["retry", "--yes"])), t("ex.retry")),
      this.#handIn(false),
      storageNotice());
  }

  /** @param {boolean} isPrimary */
  #handIn(isPrimary) {
    const { pane } = this;
    const submit = () => pane.run("labctl ex submit", { download: true, onExit: (code) => (pane.hasSavedFile = !code) });
    return button({ id: "ex-submit", class: isPrimary && "primary" }, singleClick(submit), t("do.ex.submit"));
  }

  /**
   * @param {string} name
   * @param {() => unknown} action
   * @param {(Node | string)[]} label
   */
  #primary(name, action, ...label) {
    return button({ id: `ex-${name}`, class: "primary" }, singleClick(action), ...label);
  }

  /** @param {string[]} words Of `labctl ex`. */
  #runs(words) {
    return singleClick(() => this.pane.run(commandLine(["ex", ...words])));
  }

  /** @param {Question} question */
  #questionForm({ id, kind, ask, options, choices }) {
    const words = ["predict", "--question", id];
    const field = el("input", { type: "text", "aria-label": t("hands.answer"), autocomplete: "off", required: true });
    /** @param {string} message */
    const onError = (message) => {
      this.pane.answerError = KINDS_WITH_FORMAT.includes(kind) ? t(`ex.format.${kind}`) : message;
    };
    /** @param {Event} event */
    const onsubmit = (event) => {
      event.preventDefault();
      const answer = field.value.startsWith("-") ? ["--", field.value] : [field.value];
      this.pane.run(commandLine(["ex", ...words, ...answer]), { onError });
    };
    const buttons = choices.map((value, index) => button({ value }, this.#runs([...words, value]), options[index] ?? value));
    const typed = [el("ol", {}, ...options.map((option) => el("li", {}, option))), field, el("button", {}, t("do.ex.predict"))];
    return el("form", { class: "question prediction", "data-id": id, "aria-label": ask, onsubmit },
      el("b", {}, ...prose(ask)), ...(buttons.length ? buttons : typed));
  }
}
