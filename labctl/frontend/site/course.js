// The course, one card at a time. labctl/site/chapters.py makes the cards from the Markdown.
/** @import {Subject} from "../core/types.js" */
/** @import {CardLab} from "./course-match.js" */
/** @import {Lab} from "./lab.js" */
/** @import {Job, Span} from "./session.js" */
import { button, el, openDialog } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { alreadyRun, commandsBefore, hasDiverged } from "./course-match.js";
import { drawPrediction, predictionsOf } from "./course-predictions.js";
import { CourseProgress } from "./course-progress.js";
import { CourseResults } from "./course-results.js";
import { COMMAND, hasSkippedCommand, holdBack, lastCommands, openAnswer } from "./explanations.js";
import { printout } from "./terminal.js";

/** @typedef {CardLab & {heading: string, html: string, subject: Subject}} Card */
/** @typedef {{id: string, title: string, cards: Card[]}} Chapter */

export class CoursePane {
  progress = new CourseProgress();
  #chapters = el("select", { id: "chapters", "data-label": "chapter", onchange: (event) => this.#turnTo(event.target.value, 0) });
  /** It is outside the card, so that it stays in view when the card scrolls. So is `#finish`. */
  #warning = el("div", { id: "lab-warning", class: "prose" });
  #card = el("div", { id: "chapter", class: "prose", tabindex: 0, onclick: (event) => this.#onClick(event) });
  #finish = el("p", { id: "chapter-finished", class: "finished", role: "status" });
  #count = el("span", { class: "note" });
  #previous = button({ id: "card-back", "data-text": "back" }, () => this.#turn(-1));
  #next = button({ id: "card-next", class: "primary" }, () => this.#turn(1));
  element = el("div", { class: "reading" },
    this.#chapters, this.#warning, this.#card, this.#finish, el("div", { class: "pager" }, this.#previous, this.#count, this.#next));
  #drawn = "";
  /** @type {Element[]} The commands on this card that an explanation follows. */
  #explainable = [];
  /** @type {Element | null} The command, or its paragraph, whose events are playing. */
  #playing = null;
  /** @type {Set<HTMLElement>} The commands that are running, perhaps on a card that has been redrawn since. */
  #running = new Set();
  #results;

  /**
   * @param {Lab} lab
   * @param {(id: string) => void} startExercise
   */
  constructor(lab, startExercise) {
    this.lab = lab;
    this.startExercise = startExercise;
    this.#results = new CourseResults(lab);
    lab.addEventListener("change", () => this.checkLab());
    lab.playback.addEventListener("progress", () => lab.playback.isOver && this.#showResult());
  }

  /** @returns {Chapter[]} */
  get chapters() {
    return this.lab.app.data.contents[language()].chapters;
  }

  get #chapter() {
    return this.chapters.find(({ id }) => id === this.progress.place.chapter) ?? this.chapters[0];
  }

  get #cardIndex() {
    return Math.min(this.progress.place.card, this.#chapter.cards.length - 1);
  }

  get #isLastCard() {
    return this.#cardIndex === this.#chapter.cards.length - 1;
  }

  get #predictions() {
    return predictionsOf(this.#chapter, this.#cardIndex, this.progress.predictions);
  }

  draw() {
    const { id, cards } = this.#chapter;
    const index = this.#cardIndex;
    if (this.lab.isOnStage) this.lab.app.stage.suggestSubject(cards[index].subject, id);
    const drawn = [id, index, language()].join();
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    this.#playing = null;
    this.#warning.replaceChildren();
    this.#card.innerHTML = cards[index].html; // our own, rendered when the site was built
    this.#card.prepend(cards[index].heading && el("h2", {}, cards[index].heading));
    drawPrediction(this.#card, this.#predictions.at(-1));
    this.#results.addKeys(this.#card, id, cards.slice(0, index).map(({ html }) => html).join(""));
    this.#explainable = lastCommands(this.#card);
    this.#results.draw(this.#card);
    this.#drawRunning();
    this.#drawExplanations();
    this.#card.scrollTop = 0;
    this.#drawNavigation();
  }

  #drawRunning() {
    const keys = [...this.#running].map(({ dataset }) => dataset.key);
    for (const command of /** @type {NodeListOf<HTMLElement>} */ (this.#card.querySelectorAll(".run"))) {
      const { key } = command.dataset;
      if (key ? keys.includes(key) : this.#running.has(command)) command.setAttribute("aria-busy", "true");
      else command.removeAttribute("aria-busy");
    }
  }

  #drawNavigation() {
    const { chapters } = this;
    const { finished } = this.progress;
    const chapter = this.#chapter;
    const position = chapters.indexOf(chapter);
    const made = this.#predictions.filter(({ chosen }) => chosen !== undefined);
    const score = { right: made.filter(({ isRight }) => isRight).length, made: made.length };
    const onward = chapters[position + 1] ? "course.next-chapter" : "course.to-levels";
    this.#chapters.replaceChildren(...chapters.map(({ id, title }) => el("option", { value: id }, title, finished.has(id) && " ✓")));
    this.#chapters.selectedIndex = position;
    this.#finish.hidden = !(this.#isLastCard && finished.has(chapter.id));
    this.#finish.textContent = t(made.length ? "course.finished.score" : "course.finished", score);
    this.#count.textContent = `${this.#cardIndex + 1} / ${chapter.cards.length}`;
    this.#previous.disabled = position === 0 && this.#cardIndex === 0;
    this.#next.textContent = t(this.#isLastCard ? onward : "next");
    this.#next.dataset.last = String(this.#isLastCard);
  }

  /** @param {1 | -1} by */
  #turn(by) {
    const { id, cards } = this.#chapter;
    const card = this.#cardIndex + by;
    const neighbour = this.chapters[this.chapters.indexOf(this.#chapter) + by];
    const isBack = by < 0;
    if (!isBack && card === cards.length - 1) this.progress.finished.add(id);
    if (cards[card]) this.#turnTo(id, card, { isBack });
    else if (neighbour) this.#turnTo(neighbour.id, isBack ? neighbour.cards.length - 1 : 0, { isBack });
    else this.lab.app.navigate("levels");
  }

  /**
   * Going back to reread a card leaves the lab alone.
   * @param {string} chapter
   * @param {number} card
   */
  #turnTo(chapter, card, { isBack = false } = {}) {
    this.progress.place = { chapter, card };
    this.progress.save();
    this.draw();
    this.#chapters.scrollIntoView({ block: "nearest" }); // on a phone, the page scrolls instead of the card
    if (isBack) this.checkLab();
    else this.prepareLab();
  }

  /** Show the lab with which the card begins, if it names one. */
  prepareLab() {
    const { lab } = this;
    const { stage } = lab.app;
    const start = this.#card.querySelector("[data-start]")?.getAttribute("data-start");
    if (!start) {
      this.checkLab();
      return;
    }
    this.#results.forget(this.#card);
    // Python may still be starting, and until then the old leader would answer "Who will lead?".
    stage.element.classList.toggle("clearing", start === "down");
    lab.queue(async (job) => {
      if (String(lab.commands) !== start) await this.#rebuildLab(job, start === "down" ? [] : [start]);
      if (job.isCurrent()) stage.player.end();
      lab.terminal.clear(); // the output of an earlier election would answer the question
      lab.terminal.fold();
    }).then(() => stage.element.classList.remove("clearing"));
  }

  /**
   * @param {Job} job
   * @param {string[]} commands Without `labctl`.
   */
  async #rebuildLab(job, commands) {
    const { lab } = this;
    const removal = lab.commands.length ? ["down --yes"] : [];
    for (const command of [...removal, ...commands]) await lab.execute(job, `labctl ${command}`, { quiet: true });
  }

  /** Once the lab is idle, tick the commands that it has run, and warn if it is not the lab that the card describes. */
  async checkLab() {
    const { lab } = this;
    await lab.idle;
    const card = this.#chapter.cards[this.#cardIndex];
    const done = lab.commands;
    const buttons = /** @type {HTMLElement[]} */ ([...this.#card.querySelectorAll(".run:not(.inline)")]);
    const hasRun = alreadyRun(card, done);
    const unticked = buttons.filter((command, index) => hasRun[index] && !command.dataset.outcome);
    for (const command of unticked) this.#results.setOutcome(command, "done");
    if (unticked.length) this.#awaitPicture(unticked[unticked.length - 1]);

    const [first, ...others] = card.needs.slice(done.length);
    this.#warning.replaceChildren();
    if (hasDiverged(card, done, buttons.map(({ dataset }) => dataset.outcome === "done"))) {
      const describesLab = this.#card.querySelector(`${COMMAND}, .outcome`);
      if (describesLab) this.#warn([t("course.ahead")], t("course.rewind"));
    } else if (first) {
      this.#warn([`${t("course.skipped")} `, el("code", {}, others.length ? `${first} …` : first)], t("course.catch-up"));
    }
  }

  /**
   * @param {(string | Element)[]} message
   * @param {string} action
   */
  #warn(message, action) {
    this.#warning.append(el("blockquote", { class: "skipped" }, el("span", {}, ...message), button({}, () => this.#catchUp(), action)));
  }

  /** Make the card's lab. This starts afresh, because the order of the commands matters. */
  #catchUp() {
    const commands = commandsBefore(this.#chapter.cards[this.#cardIndex]);
    this.#warning.replaceChildren();
    this.#results.forget(this.#card);
    this.lab.queue((job) => this.#rebuildLab(job, commands));
    this.lab.app.stage.reveal();
  }

  /** Hide what follows the command that is playing, or else the first one that has not been explained. */
  #drawExplanations() {
    const { explained } = this.progress;
    const unexplained = this.#explainable.find((command) => !explained.has(command.getAttribute("data-key") ?? ""));
    const playing = this.#playing;
    const skipping = playing ? "skip-playback" : "course.skip";
    for (const text of this.#card.querySelectorAll(".printout")) text.toggleAttribute("hidden", text.previousElementSibling === playing);
    holdBack(this.#card, unexplained, t(skipping), () => {
      if (playing) this.lab.playback.skip();
      else this.#explain(this.#explainable);
      this.#next.focus({ preventScroll: true });
    });
    if (!playing) openAnswer(this.#card);
  }

  /** @param {Element[]} commands */
  #explain(commands) {
    for (const command of commands) this.progress.explained.add(command.getAttribute("data-key") ?? "");
    this.progress.save();
    this.#drawExplanations();
  }

  /**
   * Show a command's result once its events have played.
   * @param {Element} command
   */
  #awaitPicture(command) {
    const { playback, app } = this.lab;
    this.#playing = command;
    if (playback.isOver) {
      this.#showResult();
      return;
    }
    this.#drawExplanations();
    if (this.#isOnPhone) app.stage.reveal(); // it shows either the card or the picture
  }

  /** Show what follows the command that has played, and the verdict on a prediction if that uncovers it. */
  #showResult() {
    const command = this.#playing;
    if (!command) return;
    const card = this.#card;
    const verdict = () => card.querySelector(":scope > .outcome:not(.held, :empty), details[open] > .outcome");
    const hadVerdict = Boolean(verdict());
    this.#playing = null;
    this.#explain(this.#explainable.filter((last) => last.matches("[data-outcome]") && !hasSkippedCommand(last)));
    if (!this.#isOnPhone) {
      card.scrollTop += command.getBoundingClientRect().top - card.getBoundingClientRect().top;
      if (!hadVerdict) verdict()?.scrollIntoView({ block: "nearest" });
    } else if (command.nextElementSibling?.matches(".printout") && this.lab.isOnStage) {
      command.nextElementSibling.scrollIntoView({ block: "nearest" });
    }
  }

  /** There the page scrolls, instead of the card. */
  get #isOnPhone() {
    return !matchMedia("(min-width: 861px)").matches;
  }

  /** @param {MouseEvent} event */
  #onClick(event) {
    const target = /** @type {HTMLElement} */ (event.target).closest("a, button");
    if (!(target instanceof HTMLElement)) return;
    if (target.dataset.chapter) {
      event.preventDefault();
      this.#turnTo(target.dataset.chapter, 0);
    } else if (target.dataset.exercise) {
      this.startExercise(target.dataset.exercise);
    } else if (target.matches(".enlarge")) {
      const picture = /** @type {HTMLImageElement} */ (target.querySelector("img"));
      openDialog(target.nextElementSibling?.textContent ?? "", el("img", { class: "enlarged", src: picture.src, alt: picture.alt }));
    } else if (target.matches(".run")) {
      this.#run(target);
    } else if (target.matches(".prediction button") && event.detail < 2) {
      this.#predict(target);
    }
  }

  /** @param {HTMLElement} command */
  #run(command) {
    const { lab } = this;
    const line = command.textContent ?? "";
    if (lab.divert(line)) return;
    const replacesLab = "afresh" in command.dataset;
    const block = command.closest("#chapter > *") ?? command; // an inline command's paragraph
    /** @param {number} code Some commands are meant to fail. */
    const onExit = (code) => this.#results.setOutcome(command, code === Number(command.dataset.code ?? 0) ? "done" : "failed");
    /** @param {Span[]} spans */
    const onText = (spans) => {
      const text = printout(spans);
      text.hidden = true;
      block.after(text);
      this.#results.setPrintout(command, spans);
    };
    if (replacesLab) this.#results.forget(this.#card, command);
    this.#running.add(command);
    this.#drawRunning();
    lab.queue(async (job) => {
      if (replacesLab) await this.#rebuildLab(job, []);
      if (block.nextElementSibling?.matches(".printout")) block.nextElementSibling.remove();
      await lab.execute(job, line, { onExit, onText, beside: block, withNarration: "narrates" in command.dataset });
      if (this.#card.contains(block)) {
        this.#awaitPicture(block);
      } else { // the reader has turned the page, and perhaps turned it back
        this.#results.draw(this.#card);
        this.#explain([command]);
      }
    }).then(() => {
      this.#running.delete(command);
      this.#drawRunning();
    });
  }

  /**
   * Lock a prediction. The chapter goes on to show whether it was right.
   * @param {HTMLElement} choice
   */
  #predict(choice) {
    const buttons = [...choice.parentElement?.children ?? []];
    this.progress.predictions[this.#predictions.at(-1)?.key ?? ""] = buttons.indexOf(choice);
    this.progress.save();
    drawPrediction(this.#card, this.#predictions.at(-1));
    /** @type {HTMLElement} */ (this.#card.querySelector(".prediction ~ .run") ?? this.#next).focus();
  }
}
