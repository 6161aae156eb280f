// The Code screen: write a part of the server or a recipe, check it, and watch the run that breaks it.
// The code stays in this browser's storage; the address names only the track.
/** @import {Translated} from "../core/types.js" */
/** @import {App} from "./app.js" */
/** @import {Chapter} from "./chapter-types.js" */
/** @import {Step} from "./code-exercise.js" */
/** @import {Lesson} from "./code-lesson.js" */
/** @import {Job, Span} from "./session.js" */
import { commandLine } from "../core/commands.js";
import { button, el, fill, fillKeepingFocus, openDialog } from "../core/dom.js";
import { language, local, onLanguageChange, t, translate } from "../core/i18n.js";
import { standardMoves } from "../stage/moves.js";
import { textOf } from "./chapter-views.js";
import { CodeEditor } from "./code-editor.js";
import { fileOf, stepView } from "./code-exercise.js";
import { lessonView, markStep } from "./code-lesson.js";
import { RecipeReplay, RulesReplay } from "./code-replay.js";
import { base64Of, download } from "./files.js";
import { onSettingChange, readSetting, requestPersistence, writeSetting } from "./storage.js";
import { namesForPython, onStudentChange } from "./student.js";
import { startForm, studentLine } from "./student-view.js";

/** @param {Span[]} spans */
const plainText = (spans) => spans.map(([text]) => text).join("").trimEnd();
const storedAttempts = () => JSON.stringify(readSetting("code attempts") ?? {});
const OUTPUT_COLUMNS = 80;
/** @type {Record<string, string>} The chapters of the server's tracks; every other track is a recipe. */
const SERVER_CHAPTERS = { "rules": "write-the-rules", "server-election": "write-the-election", "server-replication": "write-zab" };
const STUB = /^\s+\.\.\.\s*$/m;
const STACK_OVERFLOW = /call stack|too much recursion/i; // as the browsers word it

export class CodeScreen {
  name = "code";
  /** @type {Record<string, Translated>} Empty until Python has started. */
  starters = {};
  /** @type {Lesson | null} */
  lesson = null;
  /** @type {Step | null} Null unless the track's exercise has been started. */
  step = null;
  exercise = "";
  /** @type {{started: boolean} | null} The check that is queued or running. */
  checking = null;
  /** Why the last request failed. */
  error = "";
  /** The name of the submission file, from its download until the next check or step. */
  #submission = "";
  #hasLibrary = false;
  /** The stored attempts as this tab last saw them. */
  #attempts = "";
  /** @type {string | null} The stored code as the editor last read or wrote it. */
  #editedVersion = null;
  /** @type {RecipeReplay | RulesReplay | null} The failing run on the stage. */
  #replay = null;
  editor = new CodeEditor({
    change: (value) => this.#save(value),
    submit: () => this.check(),
    leave: () => this.#checkButton.focus(),
  });
  tools = el("select", { id: "tracks", "data-label": "code.tracks", onchange: (event) => this.app.navigate(`code=${event.target.value}`) });
  #chapter = el("article", { id: "code-chapter", class: "prose" });
  #checkButton = button({ id: "code-check", class: "primary" }, () => (this.checking ? this.#stop() : this.check()));
  #progress = el("progress", { "data-label": "code.checking" });
  #lesson = el("div", { id: "lesson", "aria-live": "polite" });
  #runButtons = el("div", { class: "buttons run-buttons" },
    button({ id: "code-why", "data-text": "code.why" }, () => this.#run(["why"])),
    button({ id: "code-undo", "data-text": "undo" }, () => this.#run(["undo"])));
  /** On a phone the result is below the picture. */
  #verdict = el("p", { id: "code-verdict", "aria-hidden": true });
  #error = el("p", { id: "code-error", role: "alert" });
  #exerciseTitle = el("summary");
  #exerciseBody = el("div");
  #exercise = el("details", { id: "code-exercise" }, this.#exerciseTitle, this.#exerciseBody);
  #student = el("div", { id: "code-working" });
  panel = el("div", { class: "code" },
    this.#student,
    this.#exercise,
    this.editor.element,
    el("div", { class: "code-bar" },
      this.#checkButton,
      this.#progress,
      el("small", { id: "editor-keys", "data-text": "code.keys" }),
      button({ id: "code-download", class: "plain", "data-text": "code.download" }, () => this.#download()),
      button({ id: "code-reset", class: "plain", "data-text": "code.reset" }, () => this.#reset())));
  drawer = el("section", { class: "code-result reading", tabindex: 0, "data-label": "code.result" }, this.#error, this.#lesson, this.#chapter);

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    /** @type {string[]} */
    this.tracks = app.data.tracks;
    this.track = this.tracks[0];
    app.stage.player.addEventListener("change", () => this.#drawReplay());
    onSettingChange((name) => {
      if (app.screen === this && name === `code ${this.track}`) this.#followOtherTab();
    });
    onStudentChange(() => {
      this.#submission = ""; // the saved file has the former names
      this.#draw();
    });
    document.addEventListener("visibilitychange", () => {
      if (app.screen !== this || document.hidden) return;
      this.#followOtherTab();
      if (this.#isBehindAnotherTab) this.#refreshStep();
    });
    onLanguageChange(() => {
      if (app.screen !== this) return;
      if (this.#saved === null) this.#openEditor();
      this.#drawChapter();
      this.#draw();
    });
  }

  /** @returns {Translated | undefined} */
  get starter() {
    return this.starters[this.track];
  }

  /** @returns {string | null} Null while the starter file is unchanged. */
  get #saved() {
    return readSetting(`code ${this.track}`);
  }

  home() {
    return `code=${this.track}`;
  }

  /** @param {URLSearchParams} route */
  matches(route) {
    return route.has("code");
  }

  /** @param {URLSearchParams} route */
  open(route) {
    this.track = this.tracks.find((name) => name === route.get("code")) ?? this.tracks[0];
    this.step = null;
    this.exercise = this.error = this.#submission = "";
    this.#exercise.open = route.has("as");
    this.app.setAddress(this.home());
    this.app.remember(this.home());
    this.#openEditor();
    this.#drawChapter();
    this.#draw();
    this.#queue(async (job) => {
      await this.#request(job, "open");
      if (job.isCurrent() && this.#saved === null && !this.editor.value) this.#openEditor();
      await this.#loadLibrary(job);
    });
  }

  close() {
    if (this.checking) this.#stop();
    this.#clearLesson();
  }

  check() {
    if (this.checking || this.editor.textarea.disabled) return;
    const { session } = this.app;
    const source = this.editor.value;
    const check = { started: false };
    this.checking = check;
    this.#clearLesson();
    this.error = this.#submission = "";
    this.#progress.removeAttribute("value");
    session.python.onProgress = (share) => (this.#progress.value = share);
    this.#draw();
    this.#queue(async (job) => {
      if (this.checking !== check) return;
      check.started = true;
      const { lesson } = await this.#request(job, "check", { source });
      if (lesson?.hasRun) await job.show();
      if (!lesson || !job.isCurrent()) return;
      this.lesson = lesson;
      if (lesson.stageCount) writeSetting(`code stages ${this.track}`, lesson.stageCount);
      if (lesson.status === "passed") {
        writeSetting(`code passed ${this.track}`, source);
        writeSetting(`code written ${this.track}`, { written: lesson.written.length, all: lesson.functions.length });
      }
    }).then(() => this.checking === check && this.#finishCheck(source));
  }

  /** @param {string} source The code that was checked. */
  #finishCheck(source) {
    const { lesson, app: { stage } } = this;
    this.checking = null;
    if (lesson?.frames?.length) {
      this.#replay = new RecipeReplay(stage, this.editor, lesson, source);
    } else if (lesson?.hasRun) {
      this.#replay = new RulesReplay(stage, lesson);
      stage.configure({ transport: true, live: true, moves: standardMoves, onMove: ({ args }) => this.#run(args) });
      stage.element.querySelector(".stage-bar")?.append(this.#runButtons);
      translate(this.#runButtons);
    }
    if (lesson?.messages?.length) this.#exercise.open = false; // a trace needs the room, and its lesson names the stage
    if (this.#replay) stage.element.prepend(this.#verdict);
    this.#replay?.start();
    this.#draw();
    if (lesson && !lesson.frames?.length && this.editor.value === source) this.editor.markLine(lesson.line ?? 0); // the editor has its height by now
    this.drawer.scrollTo(0, 0);
    (this.#replay ? stage.element : this.drawer).scrollIntoView({ block: "nearest" });
  }

  #clearLesson() {
    this.app.stage.player.pause();
    this.#replay?.stop();
    this.lesson = this.#replay = null;
    this.#runButtons.remove();
    this.#verdict.remove();
    this.editor.markLine(0);
  }

  #drawReplay() {
    if (this.#replay) markStep(this.drawer, this.#replay.draw(), this.app.stage.player.atEnd);
  }

  /** @param {string} track */
  #hasPassed(track) {
    const passed = readSetting(`code passed ${track}`);
    return passed !== null && passed === readSetting(`code ${track}`);
  }

  /**
   * A tick once every function has passed; until then, how many have, or how many stages the last check passed.
   * @param {string} track
   */
  #badge(track) {
    const stages = readSetting(`code stages ${track}`);
    if (stages?.passed && stages.passed < stages.all) return ` ✓ ${stages.passed}/${stages.all}`;
    if (!this.#hasPassed(track)) return "";
    const count = readSetting(`code written ${track}`);
    if (!count) return STUB.test(readSetting(`code ${track}`)) ? "" : " ✓"; // released sites did not count
    return count.written < count.all ? ` ${count.written}/${count.all}` : " ✓";
  }

  /** Python cannot be interrupted, so it is ended; the next job starts it again. */
  #stop() {
    if (this.checking?.started) this.app.session.python.stop(t("code.stopped"));
    this.checking = null;
    this.#draw();
    this.#queue(() => {});
  }

  /**
   * Queue a job, before which Python gets the exercise attempts if another screen has used it.
   * @param {(job: Job) => unknown} work
   */
  #queue(work) {
    return this.app.session.queue(async (job) => {
      if (job.fresh) await this.#restoreAttempts(job);
      if (job.isCurrent()) await work(job);
    }, { onError: (message) => (this.error = STACK_OVERFLOW.test(message) ? t("code.overflow") : message) }).then(() => this.#draw());
  }

  /**
   * Give Python the stored attempts, in place of all its files.
   * @param {Job} job
   */
  async #restoreAttempts(job) {
    if (this.lesson?.hasRun) this.#clearLesson();
    this.#attempts = storedAttempts();
    await job.request("restore", { seed: 1, files: JSON.parse(this.#attempts) });
  }

  get #isBehindAnotherTab() {
    return this.#attempts !== storedAttempts();
  }

  /**
   * @param {Job} job
   * @param {"open" | "check" | "save"} action "save" follows a command. "open" stores nothing, so it cannot undo another tab's work.
   */
  async #request(job, action, body = {}) {
    const request = { action, track: this.track, ...body };
    let answer;
    do {
      if (this.#isBehindAnotherTab) await this.#restoreAttempts(job);
      answer = await job.request("code", request);
    } while (this.#isBehindAnotherTab); // saving now would erase what that tab did meanwhile
    this.starters = answer.starters ?? this.starters;
    if (answer.attempts && action !== "open") writeSetting("code attempts", answer.attempts);
    this.#attempts = storedAttempts();
    if (!job.isCurrent()) return answer;
    if (answer.spans) {
      this.error = plainText(answer.spans);
    } else {
      this.exercise = answer.exercise;
      if (answer.step && !this.step) this.#exercise.open = true;
      this.step = answer.step;
    }
    return answer;
  }

  #refreshStep() {
    this.#submission = "";
    this.#queue((job) => this.#request(job, "open"));
  }

  /** @param {Job} job */
  async #loadLibrary(job) {
    if (this.#hasLibrary) return;
    const library = await job.request("code", { action: "editor" });
    this.#hasLibrary = true;
    if (library) await this.editor.upgrade(library);
  }

  /** @param {string[]} args A command for the failing run. */
  #run(args) {
    this.#queue(async (job) => {
      const line = commandLine(args);
      this.app.stage.player.end();
      const before = this.app.stage.player.timeline.latest;
      const { spans, code, refusal } = await job.request("do", { line, columns: OUTPUT_COLUMNS });
      await job.show();
      if (!job.isCurrent()) return;
      this.app.stage.showRefusal(refusal, before);
      if (args[0] === "why") openDialog(line, el("pre", { id: "code-output", tabindex: 0 }, plainText(spans)));
      else this.app.stage.notify(code ? plainText(spans) : "");
    });
  }

  /** @param {string[]} args The arguments of `labctl ex`. */
  #runExercise(args) {
    const shownStep = this.step?.step;
    this.#queue(async (job) => {
      if (this.#isBehindAnotherTab) {
        await this.#request(job, "open");
        if (this.step?.step !== shownStep) { // the click was meant for another step
          this.error = t("ex.elsewhere");
          return;
        }
      }
      const request = { line: commandLine(["ex", ...args]), columns: OUTPUT_COLUMNS, names: namesForPython(this.exercise) };
      const { spans, code, files } = await job.request("do", request);
      this.error = code ? plainText(spans) : "";
      if (this.#isBehindAnotherTab) this.error = t("ex.elsewhere");
      for (const [name, content] of Object.entries(files ?? {})) download(name, content);
      this.#submission = Object.keys(files ?? {})[0] ?? "";
      await this.#request(job, "save");
      if (!job.isCurrent() || !["start", "next"].includes(args[0])) return;
      if (this.lesson?.status === "passed") this.#clearLesson();
      if (this.step && this.step.track !== this.track) this.app.navigate(`code=${this.step.track}`);
    });
  }

  #showReference() {
    this.#queue(async (job) => {
      const { source } = await job.request("code", { action: "reference" });
      if (job.isCurrent()) openDialog("node/rules.py", el("pre", { id: "code-output", tabindex: 0 }, source));
    });
  }

  #openEditor() {
    this.#editedVersion = this.#saved;
    const source = this.#editedVersion ?? local(this.starter);
    this.editor.open(source, fileOf(this.track));
    this.editor.textarea.disabled = this.#saved === null && !this.starter;
  }

  /** @returns {boolean} Whether another tab has changed the code, which the editor now shows. */
  #followOtherTab() {
    if (this.#saved === this.#editedVersion) return false;
    this.#clearLesson();
    this.#openEditor();
    this.#draw();
    return true;
  }

  /** @param {string} source */
  #save(source) {
    if (this.#followOtherTab()) { // a frozen tab gets no events
      this.error = t("code.elsewhere");
      this.#draw();
      return;
    }
    writeSetting(`code ${this.track}`, source);
    this.#editedVersion = this.#saved;
    requestPersistence();
    if (this.#saved !== source) this.error = t("code.unsaved");
    if (!this.#replay || this.error) this.#draw();
  }

  #reset() {
    if (!this.starter || !confirm(t("code.reset.sure", { file: fileOf(this.track) }))) return;
    writeSetting(`code ${this.track}`, null);
    writeSetting(`code stages ${this.track}`, null);
    this.#clearLesson();
    this.#openEditor();
    this.#draw();
  }

  async #download() {
    download(fileOf(this.track), await base64Of(new Blob([this.editor.value])));
  }

  #draw() {
    if (this.app.screen !== this) return;
    const { lesson, step, track } = this;
    document.title = `${t(`code.track.${track}`)} · quorumlab`;
    this.app.setLayout(this.#replay ? "split" : "panel");
    fill(this.tools, ...this.tracks.map((name) => el("option", { value: name }, t(`code.track.${name}`), this.#badge(name))));
    this.tools.value = track;
    this.#checkButton.textContent = t(this.checking ? "stop" : "do.ex.check");
    this.#progress.hidden = !this.checking && Boolean(this.starter);
    this.#lesson.dataset.status = lesson?.status ?? "";
    fill(this.#lesson, ...(lesson ? lessonView(lesson, (line) => this.editor.goToLine(line)) : this.#introduction()));
    this.#drawReplay();
    this.#verdict.textContent = `✕ ${local(lesson?.summary)}`;
    this.#error.textContent = this.error;
    this.#exerciseTitle.textContent = step ? t("ex.step", step) : t("code.exercise");
    this.#exercise.hidden = !this.exercise;
    const work = { id: this.exercise, student: step?.student, partners: step?.partners };
    fill(this.#student, studentLine(work));
    fillKeepingFocus(this.#exerciseBody, ...(step
      ? stepView(step, {
        track,
        hasFailed: lesson?.status === "failed" || lesson?.status === "error",
        submission: this.#submission,
        run: (...args) => this.#runExercise(args),
        showReference: () => this.#showReference(),
      })
      : [startForm({ field: "code-student", button: "code-start", why: t("code.exercise.why") }, work, (student) => this.#runExercise(["start", this.exercise, `--student=${student}`]))]));
  }

  #introduction() {
    if (this.checking) return [el("h2", {}, t("code.checking")), el("p", { class: "note" }, t("code.checking.long"))];
    const kind = this.track in SERVER_CHAPTERS ? this.track : "recipe";
    let state = t(`code.${kind}.starter`);
    const isStepOpen = this.step?.track === this.track && this.step.marks.some(([passed]) => !passed);
    if (this.#saved !== null) state = t("code.edited");
    if (this.#hasPassed(this.track)) state = isStepOpen ? t("code.step-open") : `✓ ${t("code.has-passed")}`;
    return [el("p", {}, el("b", {}, state)), el("p", { class: "note" }, t(this.starter ? "code.local" : "link.loading"))];
  }

  #drawChapter() {
    /** @type {Chapter[]} */
    const chapters = this.app.data.contents[language()].chapters;
    const chapter = chapters.find(({ id }) => id === (SERVER_CHAPTERS[this.track] ?? "write-recipes"));
    this.#chapter.replaceChildren(...(chapter ? textOf(chapter) : []));
  }
}
