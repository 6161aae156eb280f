// The lab of one screen: runs commands, shows their output and saves the result, from the first command on.
// It fires "change" after every command, "select" when it becomes another lab, and "follow" when it has taken over another tab's work.
/** @import {App} from "./app.js" */
/** @import {Job, Span} from "./session.js" */
/** @import {SavedLab} from "./saved-labs.js" */
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { STORY } from "../core/timeline.js";
import { asAttempt, exercisesIn, filesOfAllAttempts, personalFiles, saveAttempt, savedAttempt } from "./attempts.js";
import { base64Of, download } from "./files.js";
import { Playback } from "./playback.js";
import { keyOf, saveLab } from "./saved-labs.js";
import { requestPersistence, setUnsavedCommand, takeUnsavedCommand } from "./storage.js";
import { adoptTypedNames, namesForPython } from "./student.js";
import { Terminal } from "./terminal.js";

/**
 * @typedef {object} RunOptions
 * @property {(string | null)[]} [input] The answers to its questions so far; null ends the input.
 * @property {HTMLPreElement} [output]
 * @property {(code: number) => void} [onExit]
 * @property {(message: string) => void} [onError] Shows its error, in place of the stage.
 * @property {boolean} [isAutomatic] The student did not ask for it, so it is saved only with the next command.
 * @property {boolean} [download] Download the files that it writes.
 * @property {boolean} [quiet] Its result is shown elsewhere, so the terminal stays folded.
 * @property {Element} [beside] The button that runs it. `onText` gets text of this width, without advice for a terminal.
 * @property {(spans: Span[]) => void} [onText] Shows the output, if the picture does not say it all.
 */

const FILE_BYTES_MAX = 20e6;
const HISTORY_MAX = 200;
export const EXERCISE_COMMAND = /^(\$ +)?(labctl +)?ex\b/;

/** @param {Span[]} spans */
const plainText = (spans) => spans.map(([text]) => text).join("");

/** @type {(one: SavedLab | null, other: SavedLab | null) => boolean} */
const isSameSave = (one, other) => one?.id === other?.id && one?.savedAt === other?.savedAt;

export class Lab extends EventTarget {
  /** @type {SavedLab | null} */
  saved = null;
  /** The same in every save of the selected lab; 0 until one is selected. */
  key = 0;
  /** The link that makes the lab as it is now. */
  link = "";
  linkLimitMs = 60_000;
  /** The id of the exercise that is done in this lab, or is about to be started in it. */
  exercise = "";
  /** @type {number[]} Servers to draw as not started while the lab has none. */
  planned = [];
  /** @type {{line: string, options: RunOptions} | null} The command that waits for input. */
  waiting = null;
  /** Settles when this lab's jobs have ended. */
  idle = Promise.resolve();
  /** @type {(line: string) => boolean} Lets the owner take a typed command elsewhere. */
  divert = () => false;
  #isLoaded = false;
  /** The running job was asked for while this tab still showed an earlier state of the attempt. */
  #isJobOutdated = false;
  /** How often this tab has shown another tab's work. */
  #followCount = 0;

  /**
   * @param {App} app
   * @param {string} owner The name of its screen.
   * @param {{isExperiment?: boolean}} options An experiment begins with a chapter's commands, and is not stored.
   */
  constructor(app, owner, { isExperiment = false } = {}) {
    super();
    this.app = app;
    this.owner = owner;
    this.isExperiment = isExperiment;
    this.playback = new Playback(app.stage);
    this.terminal = new Terminal(app.stage.player, {
      submit: (line) => this.#submit(line),
      complete: (line) => this.queue((job) => this.#complete(job, line)),
      endInput: () => this.waiting && this.queue((job) => this.#reply(job, null)),
      interrupt: () => this.#interrupt(),
      upload: (file) => this.upload(file.name, file),
    });
  }

  get isSelected() {
    return this.key !== 0;
  }

  get isOnStage() {
    return this.app.screen?.name === this.owner;
  }

  /**
   * Queue a job, before which Python gets this lab if it holds another, or if another tab has gone on with its attempt.
   * @param {(job: Job) => unknown} work
   */
  queue(work) {
    /** @param {string} message */
    const onError = (message) => this.terminal.print([[`✗ ${message}`, "red"]]);
    const followCount = this.#followCount;
    this.idle = this.app.session.queue(async (job) => {
      const isBehind = await this.#selectNewerAttempt();
      if (job.fresh || !this.#isLoaded) await this.#load(job);
      if (isBehind && job.isCurrent()) {
        await this.show(job);
        this.playback.skip();
        this.#followCount++;
        this.dispatchEvent(new Event("follow"));
      }
      this.#isJobOutdated = isBehind || followCount !== this.#followCount;
      await work(job);
    }, { owner: this.owner, onError });
    return this.idle;
  }

  /**
   * Switch to a saved lab, or to a link. No job of this lab may be running.
   * @param {SavedLab | null} saved
   * @param {string} link
   * @param {string} exercise
   */
  select(saved, link, exercise = saved?.attempt ?? "") {
    const isSame = saved ? isSameSave(saved, this.saved) : !this.saved && link === this.link;
    this.exercise = exercise;
    if (isSame && this.isSelected) return;
    this.saved = saved;
    this.link = link;
    this.key = saved ? keyOf(saved) : Date.now();
    this.#isLoaded = false;
    this.terminal.clear();
    this.dispatchEvent(new Event("select"));
    if (!saved) return;
    this.terminal.setHistory(saved.history);
    for (const spans of saved.screen) this.terminal.print(spans);
    requestPersistence();
  }

  /**
   * Become a link's lab, once the jobs so far have ended.
   * @param {string} link
   */
  restartFrom(link) {
    this.saved = null; // its preview would be shown meanwhile
    this.idle = this.app.session.queue(() => {
      this.key = 0;
      this.select(null, link);
    }, { owner: this.owner });
  }

  /**
   * Put the lab on the stage, if its screen is open.
   * @param {Job} job
   * @param {number} [from] As for `Job.show`.
   */
  async show(job, from) {
    this.link = await job.show({ from });
    if (job.isCurrent()) this.plan(this.planned);
  }

  /** @param {number[]} voters */
  plan(voters) {
    this.planned = voters;
    if (!this.app.stage.player.timeline.last) this.app.stage.load({ voters, observers: [] });
  }

  /**
   * @param {string} line
   * @param {RunOptions} options
   */
  run(line, options = {}) {
    return this.queue((job) => this.execute(job, line, options));
  }

  /**
   * Run a command, save the lab, then play its events.
   * If it asks a question, it is run again with the answer, into the same output.
   * @param {Job} job
   * @param {string} line
   * @param {RunOptions} options
   * @returns {Promise<boolean>} False if another tab's work has come first.
   */
  async execute(job, line, options = {}) {
    const { terminal } = this;
    const { stage } = this.app;
    if (this.#isJobOutdated && !options.isAutomatic) {
      openDialog(t("ex.conflict"), el("p", {}, t("ex.elsewhere")));
      return false;
    }
    const isAboutExercises = EXERCISE_COMMAND.test(line);
    if (isAboutExercises) await this.#enterAttempt(job, await job.request("started-by", { line }));
    const attempts = isAboutExercises && !options.quiet ? await filesOfAllAttempts() : {}; // for a typed `ex ls`
    const { input = [], output = terminal.echo(line) } = options;
    if (job.isCurrent()) {
      stage.player.end();
      stage.notify("");
    }
    const { last: before, latest: sceneBefore } = stage.player.timeline;
    setUnsavedCommand(line);
    const columns = terminal.columnsIn(options.beside);
    const names = namesForPython(this.exercise);
    const result = await job.request("do", { line, input, columns, attempts, names, forCard: Boolean(options.beside) });
    if (result.typedNames) adoptTypedNames(result.typedNames);
    let isKept = true;
    await stage.player.holdDuring(async () => {
      await this.show(job);
      if (job.isCurrent()) this.playback.begin();
      terminal.print([[`$ ${line}\n`, "echo"], ...result.spans], output);
      output.dataset.code = result.code;
      this.#waitFor(result.waits ? { line, options: { ...options, input, output } } : null);
      if (!result.waits) options.onExit?.(result.code);
      if (job.isCurrent()) {
        const refusal = stage.showRefusal(result.refusal, sceneBefore);
        this.#present({ ...result, error: refusal || result.error }, output, before, options);
      }
      if (options.isAutomatic) takeUnsavedCommand();
      else isKept = await this.save(job);
      this.dispatchEvent(new Event("change"));
    });
    return isKept;
  }

  /**
   * @param {string} name
   * @param {Blob} file
   */
  upload(name, file) {
    if (file.size > FILE_BYTES_MAX) {
      this.terminal.print([[t("file.large", { name }), "red"]]);
      return;
    }
    this.queue(async (job) => {
      if (this.waiting) await this.#reply(job, null);
      const { spans } = await job.request("write", { name, content: await base64Of(file) });
      this.terminal.print(spans);
      await this.save(job);
      this.dispatchEvent(new Event("change"));
    });
  }

  /**
   * A solved step is checked first, so that a tab that follows has nothing left to save.
   * @param {Job} job
   * @returns {Promise<boolean>} False if another tab has saved the attempt meanwhile.
   */
  async save(job, { hasWork = true } = {}) {
    if (this.exercise) await job.request("check-if-solved", { last: this.terminal.history.at(-1) });
    const previous = this.saved && keyOf(this.saved) === this.key ? this.saved : null;
    const { voters, observers, latest } = this.app.stage.player.timeline;
    const preview = job.isCurrent() ? { voters, observers, scene: latest } : undefined;
    /** @type {SavedLab} */
    const lab = {
      id: Date.now(),
      key: this.key,
      owner: this.owner,
      link: this.link,
      state: await job.request("save"),
      screen: this.terminal.outputs,
      history: this.terminal.history.slice(-HISTORY_MAX),
      preview,
    };
    [this.exercise = ""] = exercisesIn(lab);
    this.saved = this.exercise ? asAttempt(lab, this.exercise) : lab;
    if (job.isCurrent()) this.app.remember(this.owner);
    let hasLostRace = false;
    if (!this.isExperiment) {
      requestPersistence();
      try {
        if (this.exercise) hasLostRace = await saveAttempt(this.saved, previous, hasWork);
        else await saveLab(this.saved, previous);
      } catch {
        this.app.stage.notify(t("unsaved"));
      }
    }
    takeUnsavedCommand();
    if (hasLostRace) openDialog(t("ex.conflict"), el("p", {}, t("ex.conflict.kept")));
    return !hasLostRace;
  }

  /** @returns {Promise<boolean>} Whether another tab has begun, changed or deleted this lab's attempt. */
  async #selectNewerAttempt() {
    const stored = this.exercise ? await savedAttempt(this.exercise).catch(() => this.saved) : this.saved;
    if (isSameSave(stored, this.saved)) return false;
    this.select(stored, stored?.link ?? "", this.exercise);
    return true;
  }

  /**
   * Become the lab of the exercise that a command is about to start.
   * @param {Job} job
   * @param {string} exercise None if the command starts none.
   */
  async #enterAttempt(job, exercise) {
    if (!exercise || exercise === this.exercise || this.isExperiment) return;
    const files = this.saved ? personalFiles(this.saved) : {};
    const stored = await savedAttempt(exercise).catch(() => null);
    const { history } = this.terminal;
    this.select(stored, stored?.link ?? "", exercise);
    this.terminal.setHistory(history);
    await this.#load(job);
    await job.request("add-files", { files });
    await this.show(job);
  }

  /**
   * Show what a command has to say, where the picture cannot: on its card, in one sentence, or in the terminal.
   * @param {any} result
   * @param {HTMLElement} output
   * @param {number} before
   * @param {RunOptions} options
   */
  #present(result, output, before, options) {
    const { terminal } = this;
    const { stage } = this.app;
    const drawn = stage.player.timeline.stops(STORY, before).length > 0;
    if (drawn && !result.waits) terminal.revealWithPicture(output, before);
    const isText = !result.waits && !result.edit && !(drawn && result.narration);
    if (isText && !drawn) terminal.showFromStart(output);
    if (result.waits || (isText && !drawn && !options.quiet && !options.onText)) terminal.unfold();
    if (options.onText && isText) options.onText(result.spans);
    else if (result.error && options.onError) options.onError(result.error);
    else if (result.error && !drawn && (options.quiet || !terminal.element.open)) stage.notify(result.error);
    if (result.waits) terminal.input.focus();
    if (result.clear) terminal.clear();
    if (result.edit) this.#edit(result.edit[0], result.edit[1]);
    if (result.tour) this.app.navigate("story=crash");
    for (const [name, content] of Object.entries(result.files ?? {})) {
      output.append(button({ class: "file" }, () => download(name, content), `↓ ${name}`));
      if (options.download) download(name, content);
    }
  }

  /** @param {Job} job */
  async #load(job) {
    this.#isLoaded = true;
    this.#waitFor(null); // Python can no longer go back to before that command
    if (this.saved) {
      await this.#restore(job, this.saved);
    } else {
      await this.#followLink(job);
    }
    const line = takeUnsavedCommand();
    if (line) this.app.stage.notify(t("interrupted", { line }));
  }

  /**
   * Python restarts the servers of another release's lab, if its commands no longer replay.
   * @param {Job} job
   * @param {SavedLab} saved
   */
  async #restore(job, saved) {
    const { notice } = await job.request("restore", saved.state);
    if (!notice) return;
    await this.show(job);
    await this.save(job, { hasWork: false });
    openDialog(t("upgraded"), ...notice.split("\n").map((/** @type {string} */ line) => el("p", {}, line)));
  }

  /** @param {Job} job */
  async #followLink(job) {
    const { python } = this.app.session;
    const { link } = this;
    this.link = ""; // if it is stopped, it is not tried again
    const limit = setTimeout(() => python.stop(t("link.slow")), this.linkLimitMs);
    const following = job.request("follow", { link });
    const { code, spans, notice = "" } = await following.finally(() => clearTimeout(limit));
    this.link ||= link;
    this.terminal.clear();
    this.terminal.print([[t("welcome"), "dim"]]);
    this.terminal.print(spans);
    if (this.isOnStage) this.app.stage.notify(code ? plainText(spans).trim() : notice);
  }

  /** @param {Lab["waiting"]} command */
  #waitFor(command) {
    this.waiting = command;
    this.terminal.prompt.textContent = command ? ">" : "$";
  }

  /** @param {string} line As typed: a command, or the answer to one. */
  #submit(line) {
    if (!this.waiting && (!line || this.divert(line))) return;
    this.queue((job) => (this.waiting ? this.#reply(job, line) : this.execute(job, line)));
  }

  /**
   * @param {Job} job
   * @param {string | null} answer
   */
  async #reply(job, answer) {
    if (!this.waiting) return;
    const { line, options } = this.waiting;
    await this.execute(job, line, { ...options, input: [...(options.input ?? []), answer] });
  }

  #interrupt() {
    if (this.waiting) this.queue((job) => this.#reply(job, null));
    else if (document.body.dataset.busy !== "0") this.app.session.python.stop(t("stopped"));
  }

  /**
   * @param {Job} job
   * @param {string} typed
   */
  async #complete(job, typed) {
    const [line, choices] = await job.request("complete", { line: typed });
    if (this.terminal.input.value === typed) this.terminal.input.value = line;
    if (choices.length) this.terminal.print([[choices.join("  "), "dim"]]);
  }

  /**
   * @param {string} name
   * @param {string} content
   */
  #edit(name, content) {
    const editor = el("textarea", { "aria-label": name, rows: 16, cols: 70, spellcheck: "false" }, content);
    openDialog(name, editor, button({ class: "primary" }, () => {
      closeDialog();
      this.upload(name, new Blob([editor.value]));
    }, t("file.save")));
  }
}
