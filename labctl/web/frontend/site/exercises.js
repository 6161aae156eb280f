// The exercises: their list, the introduction of one, or its current step.
/** @import {Chapter} from "./chapter-types.js" */
/** @import {Listed, Progress} from "./exercise-list.js" */
/** @import {Card} from "./exercise-step.js" */
/** @import {RunOptions} from "./lab.js" */
/** @import {Job, Span} from "./session.js" */
/** @import {Workbench} from "./workbench.js" */
import { commandLine } from "../core/commands.js";
import { el, fill } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { filesOfAllAttempts } from "./attempts.js";
import { addressOf, chapterTitle, listView } from "./exercise-list.js";
import { ExerciseStep, isFinished, prose } from "./exercise-step.js";
import { onStudentChange, studentName } from "./student.js";
import { startForm, studentLine } from "./student-view.js";
import { printout } from "./terminal.js";

const LIST = "exercises=all";

export class ExercisesPane {
  #box = el("div", { id: "card", class: "prose" });
  element = el("div", { id: "exercises", class: "reading", tabindex: 0 }, this.#box);
  /** @type {Listed | null} The exercise in the address, until it is the current one. */
  chosen = null;
  /** The exercise that a chapter has sent the student to. */
  fromCourse = "";
  /** @type {Span[] | null} What the last button has printed, if the picture does not say it all. */
  output = null;
  /** The last button has saved the submission. */
  hasSavedFile = false;
  /** Why the answer that was just typed was refused. */
  answerError = "";
  /** @type {Card | null} The step as it is now. */
  #latest = null;
  /** @type {Card | null} The step as it was when the picture had last played to its end. */
  #settled = null;
  /** @type {Progress | null} */
  #progress = null;
  #isListing = false;
  /** A name in the address that no exercise has. */
  #unknown = "";
  #drawnPlace = "";

  /** @param {Workbench} bench */
  constructor(bench) {
    this.bench = bench;
    this.lab = bench.lab;
    this.lab.addEventListener("select", () => (this.#latest = this.#settled = null));
    this.lab.addEventListener("change", () => {
      if (!this.#box.ariaBusy) this.#forgetOutput(); // the command was typed
      if (this.#isShown) this.lab.queue((job) => this.#update(job, true));
    });
    this.lab.addEventListener("follow", () => {
      this.#forgetOutput();
      if (this.#isShown) this.refresh();
    });
    onStudentChange(() => {
      this.#forgetOutput(); // the saved file has the former names
      if (this.#isShown) this.draw();
    });
    this.lab.playback.addEventListener("end", () => this.#isShown && this.draw());
  }

  get #isShown() {
    return this.lab.isOnStage && !this.element.hidden;
  }

  /** @returns {{exercises: Listed[], chapters: Chapter[]}} */
  get #contents() {
    return this.lab.app.data.contents[language()];
  }

  /** @param {unknown} wanted An id or a name. */
  find(wanted) {
    return this.#contents.exercises.find(({ id, name }) => wanted === id || wanted === name) ?? null;
  }

  /** @param {URLSearchParams} route */
  open(route) {
    const name = route.get("exercise") ?? "";
    this.chosen = this.find(name.toLowerCase());
    this.#unknown = this.chosen ? "" : name;
    this.#forgetOutput();
    this.#isListing = Boolean(this.#unknown || route.get("exercises"));
  }

  /** Show what the address asks for. An attempt is resumed; only the student's click begins one. */
  refresh() {
    const { lab } = this;
    this.draw();
    lab.queue(async (job) => {
      const attempt = lab.saved?.attempt;
      const isPaused = attempt && !this.#isListing && !(await job.request("exercise"));
      if (isPaused && job.isCurrent()) await this.#enterStep(job, ["start", this.find(attempt)?.name ?? attempt, "--yes"], { isAutomatic: true });
      await this.#update(job, false);
    });
  }

  /**
   * Ask Python for the current step, and draw it. This saves nothing, since every tab that follows does it too.
   * @param {Job} job
   * @param {boolean} followsCommand It may have begun another exercise.
   */
  async #update(job, followsCommand) {
    const { lab } = this;
    const request = { last: lab.terminal.history.at(-1), columns: lab.terminal.columnsIn(this.#settled ? this.bench.stage.overlay : undefined) };
    /** @type {Card | null} */
    let card = await job.request("exercise", request);
    if (card?.isSolved && !card.isChecked) { // as a release may have left it
      await job.request("check-if-solved", request);
      card = await job.request("exercise", request);
    }
    if (!job.isCurrent()) return;
    const hasSwitched = followsCommand && card?.attempt !== this.#latest?.attempt;
    if (hasSwitched || card?.id === this.chosen?.id) this.chosen = null;
    if (hasSwitched) this.#isListing = false;
    this.#latest = card;
    const isListing = !this.chosen && (this.#isListing || !card);
    this.#isListing = isListing;
    if (isListing || isFinished(card)) {
      this.#progress = await job.request("exercises", { after: isListing ? "" : card?.id, attempts: await filesOfAllAttempts() });
    }
    if (!job.isCurrent()) return;
    const shown = this.chosen ?? this.find(card?.id);
    const address = shown && !shown.track ? addressOf(shown) : "exercises";
    lab.app.setAddress(isListing ? LIST : address);
    this.draw();
  }

  /**
   * Run a button's command. Until the card has changed, a second click would run it again, and so does nothing.
   * @param {(job: Job) => unknown} work
   */
  async #act(work) {
    if (this.#box.ariaBusy) return;
    this.#box.ariaBusy = "true";
    this.#forgetOutput();
    await this.lab.queue(work);
    await this.lab.idle;
    this.#box.ariaBusy = null;
  }

  #forgetOutput() {
    this.output = null;
    this.hasSavedFile = false;
    this.answerError = "";
  }

  /**
   * @param {string} line
   * @param {RunOptions} options
   */
  run(line, options = {}) {
    this.#act((job) => this.lab.execute(job, line, { quiet: true, ...options }));
  }

  /** @param {string} line */
  runOnCard(line) {
    const onExit = () => this.lab.playback.isOver || this.bench.stage.reveal();
    this.run(line, { beside: this.#box, onExit, onText: (spans) => (this.output = spans) });
  }

  /** @param {string[]} words Of a `labctl ex` command that leads to a step. */
  enterStep(words) {
    this.#act((job) => this.#enterStep(job, words));
  }

  /**
   * @param {Job} job
   * @param {string[]} words
   * @param {RunOptions} options
   */
  async #enterStep(job, words, options = {}) {
    /** @param {string} line */
    const execute = (line) => this.lab.execute(job, line, { quiet: true, ...options });
    if (!(await execute(commandLine(["ex", ...words])))) return;
    if ((await job.request("exercise"))?.needsClearing) await execute("labctl down --yes");
    if (job.isCurrent()) this.lab.playback.skip(); // a lab that was rebuilt has been seen before
  }

  /** What a student does after an exercise: read on, or take the next one. */
  get onward() {
    if (this.#latest?.id === this.fromCourse) return { label: t("ex.to-course"), address: "course" };
    const next = this.find(this.#progress?.next);
    return next ? { label: t("ex.onward", next), address: addressOf(next) } : { label: t("ex.all"), address: LIST };
  }

  /**
   * @param {string} title
   * @param {string} details
   */
  heading(title, details) {
    return el("div", { class: "title-row" }, el("h2", {}, title, el("small", {}, details)), el("a", { id: "ex-all", href: `#${LIST}` }, t("ex.all")));
  }

  draw() {
    const { lab } = this;
    const chosen = this.find(this.chosen?.id);
    if (lab.playback.isOver || this.#settled?.attempt !== this.#latest?.attempt) this.#settled = this.#latest;
    const card = this.#settled;
    const loading = el("p", { id: "ex-loading", role: "status" }, t("ex.loading"), lab.app.session.python.download);
    if (chosen && lab.saved?.attempt !== chosen.id && (lab.isSelected || !studentName())) {
      this.#show(`about ${chosen.id}`, "panel", [...this.#introduction(chosen), loading]);
      performance.mark("exercise"); // for bench/site.py
    } else if (!chosen && (this.#isListing || !(card || lab.saved?.attempt))) {
      const progress = this.#progress ?? { standings: {}, next: studentName() ? null : this.#contents.exercises[0].id };
      const notice = this.#unknown && el("blockquote", { role: "alert" }, t("ex.unknown", { name: this.#unknown }));
      this.#show("list", "panel", [el("div", { class: "title-row" }, el("h2", {}, t("screen.exercises")), studentLine()), notice, listView(this.#contents, progress), loading]);
    } else if (!card || (chosen && chosen.id !== card.id)) {
      this.#show("waiting", "split", [this.heading((chosen ?? this.find(lab.exercise))?.title ?? lab.exercise, t("loading.saved")), loading]);
      this.bench.offerMoves(false);
    } else {
      this.#show(`${card.attempt} ${card.step} ${card.isSolved}`, card.hasLab ? "split" : "panel", new ExerciseStep(this, card).view());
      if (lab.playback.isOver) this.#setStage(card);
    }
  }

  /**
   * The name decides the student's own case, so an exercise does not start without one.
   * @param {Listed} exercise
   */
  #introduction({ id, name, title, chapter, duration, introduction }) {
    /** @param {string} student */
    const start = (student) => this.enterStep(["start", name, "--student", student, "--yes"]);
    return [
      this.heading(title, `${chapterTitle(this.#contents.chapters, chapter)} · ${duration}`),
      studentLine({ id }),
      el("p", {}, ...prose(introduction)),
      startForm({ field: "student", button: "ex-begin", why: t("ex.student") }, { id }, start),
    ];
  }

  /**
   * Only a goal calls for moves of one's own, and the picture must not answer a question.
   * @param {Card} card
   */
  #setStage(card) {
    const { bench } = this;
    bench.stage.picture.secrets = card.question ? ["frozen", "outcome"] : [];
    bench.offerMoves(isFinished(card) || card.goal.length > 0);
    bench.cover = card.exhibit && printout(card.exhibit);
    this.lab.plan(card.planned);
    bench.stage.suggestSubject(card.subject, card.id);
    bench.drawEmpty();
  }

  /**
   * Show a new place from its start, and otherwise bring what is new into view.
   * @param {string} place
   * @param {"split" | "panel"} layout
   * @param {import("../core/dom.js").Child[]} parts
   */
  #show(place, layout, parts) {
    const box = this.#box;
    const hadFocus = this.element.contains(document.activeElement);
    const isNew = place !== this.#drawnPlace;
    this.#drawnPlace = place;
    this.lab.app.setLayout(layout);
    if (isNew) box.replaceChildren();
    const before = new Set(box.children);
    fill(box, ...parts);
    const news = [...box.querySelectorAll(":scope > :is(.question, .printout, .hint, #ex-saved, #ex-invalid)")].findLast((part) => !before.has(part));
    (isNew ? box.firstElementChild : news)?.scrollIntoView({ block: isNew ? "end" : "nearest" });
    if (hadFocus && !box.contains(document.activeElement)) {
      /** @type {HTMLElement} */ (box.querySelector(".primary") ?? this.element).focus({ preventScroll: true });
    }
  }
}
