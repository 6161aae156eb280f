// The exercises: a list, and the current step of one. Every button runs a command.
/** @import {Lab} from "./lab.js" */
/** @import {Span} from "./session.js" */
import { commandLine } from "../core/commands.js";
import { button, el, singleClick } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { partnerOptions, partnersField } from "./partners.js";
import { storageNotice } from "./storage.js";
import { printout } from "./terminal.js";

/** @typedef {{ask: string, words: string[], options: string[], choices: string[], answer: string}} Question */
/** @typedef {[passed: boolean, title: string, score: number, most: number, details: string, reply: string, isWrong: boolean]} Mark */
/**
 * As labctl/site/card.py describes a step.
 * @typedef {object} Card
 * @property {string} id
 * @property {number} attempt
 * @property {string} student
 * @property {string} title
 * @property {number} step
 * @property {number} steps
 * @property {string} text
 * @property {string[]} first Commands to run before the questions.
 * @property {Question[]} questions
 * @property {string[]} commands
 * @property {[string, string][]} files Their names, and the commands that edit them.
 * @property {string[]} hints
 * @property {number | null} cost Of the next hint.
 * @property {Mark[]} marks
 * @property {Mark[]} previous The verdicts of the step before, while this one is untouched.
 */

const EXIT_PARTLY = 7; // from `call`: some servers did not reply, as a step with a fault intends

/** @param {string} text Its `backticks` mark code. */
const prose = (text) => text.split(/`([^`]+)`/).map((part, index) => (index % 2 ? el("code", {}, part) : part));

/** @param {Mark} mark */
function markView([passed, title, score, most, details, reply, isWrong]) {
  const unpassed = isWrong ? "✕" : "○"; // a check can still be met
  return el("p", { class: "score", "data-right": String(passed), "data-wrong": isWrong },
    el("b", {}, passed ? "✓" : unpassed, most > 0 && ` ${score}/${most}`),
    el("span", {}, ...prose(title), details && el("small", {}, details), reply && el("small", {}, ...prose(reply))));
}

/** @param {string} line It can be read while the student predicts, and run afterwards. */
const lockedCommand = (line) => el("button", { type: "button", class: "run", disabled: true }, line);

export class ExercisesPane {
  #student = el("input", { id: "student", type: "text", autocomplete: "name", required: true });
  #studentLabel = el("label", {}, el("span", { "data-text": "ex.student" }), this.#student);
  #card = el("div", { id: "card", class: "prose" });
  element = el("div", { class: "reading", tabindex: 0 }, this.#studentLabel, this.#card);
  #listing = false;
  /** The exercise that waits for the student's name. */
  #chosen = "";
  #drawnStep = "";
  #nextRefused = false;
  /** The key of a button that has printed text since the card was drawn. */
  #newPrintout = "";
  #drawnVerdicts = 0;

  /**
   * @param {Lab} lab
   * @param {() => void} reveal Opens this pane.
   */
  constructor(lab, reveal) {
    this.lab = lab;
    this.reveal = reveal;
    this.#student.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && !event.isComposing && this.#chosen) this.start(this.#chosen);
    });
    lab.addEventListener("change", () => this.element.offsetParent && this.refresh());
  }

  refresh() {
    const { exercise } = this.lab.place;
    if (exercise && !this.#listing && !this.#card.children.length) {
      this.#studentLabel.hidden = true;
      this.#card.append(el("h2", {}, exercise, el("small", {}, t("loading.saved"))));
    } else if (this.#listing || !this.#card.children.length) {
      this.#draw(null);
    }
    this.lab.queue(async (job) => this.#draw(this.#listing ? null : await job.request("exercise")));
  }

  /**
   * The name decides the student's own variant, so an exercise does not start without one.
   * @param {string} idOrName
   */
  start(idOrName) {
    const { lab } = this;
    const listed = this.#exercises.find(({ id, name }) => id === idOrName || name === idOrName);
    const { id, name, title } = listed ?? { id: idOrName, name: idOrName, title: idOrName };
    const field = this.#student;
    lab.queue(async (job) => {
      const current = await job.request("exercise");
      field.value = field.value.trim() || (current?.student ?? "");
      this.#listing = !field.value;
      this.#chosen = field.value ? "" : id;
      if (field.value) {
        if (!current) lab.fork(); // the exercise replaces the reader's own servers
        lab.place.exercise = title;
        await lab.execute(job, commandLine(["ex", "start", name, "--student", field.value]), { quiet: true });
        const card = await job.request("exercise");
        const running = lab.app.stage.player.timeline.sids.length > 0;
        if (card?.id === id && card.untouched && running) await lab.execute(job, "labctl down --yes", { quiet: true });
      }
      this.reveal();
      if (!field.value) field.reportValidity();
    });
  }

  /** @param {Card | null} card */
  #draw(card) {
    const box = this.#card;
    const focused = box.contains(document.activeElement) && document.activeElement?.textContent;
    const isTyping = document.activeElement?.id === "ex-partners";
    const step = `${card?.id} ${card?.step}`;
    this.#studentLabel.hidden = Boolean(card?.title);
    this.#student.value ||= card?.student ?? "";
    box.replaceChildren(...(card?.title ? this.#stepOf(card) : this.#list()));
    if (step === this.#drawnStep) this.#scrollToNews();
    else this.#scrollToStart();
    this.#drawnStep = step;
    this.#drawnVerdicts = this.#verdicts.length;
    if (focused === false) return;
    const same = isTyping
      ? document.getElementById("ex-partners")
      : [...box.querySelectorAll("button")].find(({ textContent }) => textContent === focused);
    (same ?? this.element).focus({ preventScroll: true });
  }

  #scrollToStart() {
    this.element.scrollTop = 0;
    if (this.#drawnStep) this.#card.querySelector("h2")?.scrollIntoView({ block: "nearest" }); // on a phone, the page scrolls
  }

  get #verdicts() {
    return [...this.#card.querySelectorAll(":scope > .score:is([data-right=true], [data-wrong])")];
  }

  /** Bring new text or a new verdict into view. On a phone, that would take the picture away while it plays. */
  #scrollToNews() {
    const text = [...this.#card.querySelectorAll(".printout")].find((one) => one.getAttribute("data-key") === this.#newPrintout);
    const hasOwnScrollBar = this.element.scrollHeight > this.element.clientHeight;
    this.#newPrintout = "";
    if (text) text.scrollIntoView({ block: "nearest" });
    else if (hasOwnScrollBar && this.#verdicts.length > this.#drawnVerdicts) this.#verdicts[0].scrollIntoView({ block: "start" });
  }

  /**
   * The options with which a button's text appears on the card. Earlier steps' texts are dropped.
   * @param {Card} card
   * @param {string} key
   */
  #printBelow(card, key) {
    /** @param {Span[]} spans */
    const onText = (spans) => {
      const { printouts } = this.lab.place;
      for (const other of Object.keys(printouts)) {
        if (!other.startsWith("course ") && !other.startsWith(`${card.attempt} ${card.step} `)) delete printouts[other];
      }
      printouts[key] = spans;
      this.#newPrintout = key;
    };
    return { onText, beside: this.#card };
  }

  /** @param {string} key */
  #printoutOf(key) {
    const spans = this.lab.place.printouts[key];
    if (!spans) return "";
    const element = printout(spans);
    element.dataset.key = key;
    return element;
  }

  /** @returns {{id: string, name: string, title: string, minutes: number}[]} */
  get #exercises() {
    return this.lab.app.data.contents[language()].exercises;
  }

  #showList() {
    this.#listing = true;
    this.#chosen = "";
    this.refresh();
  }

  #list() {
    const chosen = this.#exercises.find(({ id }) => id === this.#chosen);
    if (chosen) {
      return [
        el("h2", {}, chosen.title, el("small", {}, t("ex.minutes", chosen))),
        el("div", { class: "buttons" },
          button({ id: "ex-begin", class: "primary" }, singleClick(() => this.start(chosen.id)), t("ex.begin")),
          button({ id: "ex-all" }, () => this.#showList(), t("ex.all"))),
      ];
    }
    return this.#exercises.map(({ id, name, title, minutes }) => button({ class: "exercise", "data-id": id }, () => this.start(id),
      el("span", {}, el("b", {}, title), el("code", {}, name)), el("small", {}, t("ex.minutes", { minutes }))));
  }

  /** @param {Card} card */
  #stepOf(card) {
    const { lab } = this;
    const checkKey = `${card.attempt} ${card.step} check`;
    const submitKey = `${card.attempt} ${card.step} submit`;
    /** @type {(name: string, label?: string) => HTMLElement} */
    const action = (name, label = t(`do.ex.${name}`)) => {
      /** @param {number} code */
      const onExit = (code) => {
        this.#nextRefused = name === "next" && code !== 0;
        if (name === "check" && code === 0) lab.place.outcomes[checkKey] = "done";
      };
      const textKey = { check: checkKey, submit: submitKey }[name];
      const options = { quiet: true, download: name === "submit", onExit, ...(textKey && this.#printBelow(card, textKey)) };
      const line = () => commandLine(["ex", name, ...(name === "submit" ? partnerOptions(card.id) : [])]);
      return button({ id: `ex-${name}` }, singleClick(() => lab.run(line(), options)), label);
    };
    /** @type {(line: string, index: number) => (HTMLElement | string)[]} */
    const command = (line, index) => {
      const key = `${card.attempt} ${card.step} ${index} ${line}`;
      /** @param {number} code */
      const onExit = (code) => {
        lab.place.exercise = card.title; // the course may have used the lab in between
        const isDone = code === 0 || (code === EXIT_PARTLY && line.startsWith("labctl call "));
        lab.place.outcomes[key] = isDone ? "done" : "failed";
        this.#nextRefused = false;
        delete lab.place.printouts[key];
        const { stage } = lab.app;
        if (stage.player.playing) stage.reveal();
      };
      const run = () => lab.run(line, { onExit, ...this.#printBelow(card, key) });
      return [button({ class: "run", "data-outcome": lab.place.outcomes[key] ?? "" }, run, line), this.#printoutOf(key)];
    };
    const hasUnseenVerdicts = card.previous.length > 0 && !lab.place.outcomes[`${card.attempt} ${card.step - 1} check`];
    const hasPredicted = card.questions.every(({ answer }) => answer);
    const lastCommand = lab.terminal.history.at(-1) ?? ""; // any later command outdates the text of Check or Save
    const isChecked = lastCommand === "labctl ex check";
    const files = card.files.map(([name, line]) => button({}, () => lab.run(line), name));
    return [
      el("div", { class: "title-row" },
        el("h2", {}, card.title, el("small", {}, t("ex.step", card))),
        button({ id: "ex-all" }, () => this.#showList(), t("ex.all"))),
      hasUnseenVerdicts ? el("section", { class: "previous" }, el("h3", {}, t("ex.previous")), ...card.previous.map(markView)) : "",
      el("p", {}, ...prose(card.text)),
      ...card.first.flatMap(command),
      ...card.questions.map((question) => this.#questionForm(question)),
      ...(hasPredicted ? card.commands.flatMap(command) : card.commands.map(lockedCommand)),
      !hasPredicted && card.commands.length ? el("p", { class: "note" }, t("ex.predict-first")) : "",
      files.length ? el("details", {}, el("summary", {}, t("ex.files")), el("div", { class: "buttons" }, ...files)) : "",
      ...card.hints.map((hint) => el("blockquote", {}, ...prose(hint))),
      ...card.marks.map(markView),
      isChecked ? this.#printoutOf(checkKey) : "",
      lastCommand.startsWith("labctl ex submit") ? this.#printoutOf(submitKey) : "",
      (isChecked || this.#nextRefused) && this.#keysOf(card).some((key) => key !== checkKey) ? this.#retryButton(card) : "",
      el("div", { class: "buttons pinned-actions" },
        this.#nextRefused && el("blockquote", { role: "status" }, t("ex.unfinished")),
        action("check"), card.cost !== null && action("hint", t("ex.hint", card)),
        card.step < card.steps && action("next"), action("submit")),
      partnersField("ex-partners", card.id),
      storageNotice(),
    ];
  }

  /**
   * The keys of the step's buttons that have been used.
   * @param {Card} card
   */
  #keysOf(card) {
    return Object.keys(this.lab.place.outcomes).filter((key) => key.startsWith(`${card.attempt} ${card.step} `));
  }

  /** @param {Card} card */
  #retryButton(card) {
    const { lab } = this;
    /** @param {number} code */
    const onExit = (code) => {
      if (code !== 0) return;
      this.#nextRefused = false;
      for (const key of this.#keysOf(card)) {
        delete lab.place.outcomes[key];
        delete lab.place.printouts[key];
      }
    };
    return button({ id: "ex-retry" }, singleClick(() => lab.run("labctl ex retry --yes", { quiet: true, onExit })), t("ex.retry"));
  }

  /** @param {Question} question */
  #questionForm({ ask, words, options, choices, answer }) {
    /** @param {string} value */
    const predict = (value) => this.lab.run(commandLine([...words, value]), { quiet: true });
    const field = el("input", { type: "text", "aria-label": t("hands.answer"), autocomplete: "off", required: true });
    /** @param {Event} event */
    const onsubmit = (event) => {
      event.preventDefault();
      predict(field.value);
    };
    const form = el("form", { class: "question", "aria-label": ask, onsubmit }, el("b", {}, ...prose(ask)));
    if (answer) {
      form.append(t("predicted", { answer }));
    } else if (choices.length) {
      form.append(...choices.map((value, index) => button({ value }, singleClick(() => predict(value)), options[index] ?? value)));
    } else {
      form.append(el("ol", {}, ...options.map((option) => el("li", {}, option))), field, el("button", {}, t("do.ex.predict")));
    }
    return form;
  }
}
