// The Levels screen: the course of one attempt. Python plays the moves and judges the goal.
/** @import {Translated} from "../core/types.js" */
/** @import {Moves} from "../stage/moves.js" */
/** @import {App} from "./app.js" */
/** @import {Status} from "./level-moves.js" */
/** @import {Level} from "./level-progress.js" */
import { el, fill, keepingFocus } from "../core/dom.js";
import { local, onLanguageChange, t } from "../core/i18n.js";
import { download } from "./files.js";
import { mapView } from "./level-map.js";
import { hasMoves, levelMoves } from "./level-moves.js";
import { LevelPanel } from "./level-panel.js";
import { Progress, isImpossible, newAttempt, resumedAttempt, solutionForfeitsGoal } from "./level-progress.js";
import { shareLink } from "./share.js";
import { onSettingChange, readSetting, writeSetting } from "./storage.js";
import { onStudentChange, signatureOf } from "./student.js";
import { withName } from "./student-view.js";

/** @param {Status} status */
const triesIn = ({ played, refusals }) => played.length + refusals;

export class LevelsScreen {
  name = "levels";
  panel = el("div", { class: "levels", tabindex: -1 });
  /** The premise, the goal, Undo and the limited moves, above the picture on a phone, where the panel is below it. */
  tools = el("div", { id: "level-brief", tabindex: -1 });
  /** @type {Level | undefined} Undefined on the map. */
  level;
  /** @type {Status | null} Null until Python has set the level up. */
  status = null;
  progress = new Progress();
  /** A new object at every visit. */
  attempt = newAttempt();
  choosingReason = false;
  playingSolution = false;
  /** The number of moves once the level is solved and its last move has played; else 0. */
  result = 0;
  /** The number of moves to beat, from a challenge link. */
  challenge = 0;
  /** What the last click on Save submission has done. */
  handInOutcome = "";

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    /** @type {{title: Translated, levels: Level[]}[]} */
    this.chapters = app.data.chapters;
    this.levels = this.chapters.flatMap((chapter) => chapter.levels);
    app.stage.player.addEventListener("change", () => {
      this.#noteElection();
      this.#finishIfSolved();
    });
    onLanguageChange(() => this.#draw());
    onStudentChange(() => {
      this.handInOutcome = ""; // the saved file has the former names
      this.#draw();
    });
    onSettingChange((name) => name === "levels" && this.#draw());
  }

  /** @param {URLSearchParams} route */
  matches(route) {
    return route.has("levels") || route.has("level");
  }

  get lastClaim() {
    return this.level?.reasons[this.attempt.claims.at(-1) ?? -1];
  }

  /** @param {URLSearchParams} route */
  open(route) {
    const level = this.levels.find(({ id }) => id === route.get("level"));
    this.level = level;
    // In older links to an impossible level, `beat` counts claims. Nobody has beaten par.
    const beat = parseInt(route.get("beat") ?? "", 10);
    this.challenge = level && !isImpossible(level) && beat >= level.par ? beat : 0;
    this.status = null;
    this.handInOutcome = "";
    this.result = 0;
    this.playingSolution = false;
    if (level) {
      // A finished attempt is only in the history: it survives a reload, but the map starts a new one.
      this.attempt = resumedAttempt(this.progress.attemptAt(level) ?? history.state?.progress);
      this.attempt.hints = Math.max(this.attempt.hints, this.progress.hintsSeen(level));
      this.app.remember(`level=${level.id}`);
      this.app.stage.configure({
        board: true,
        start: level.recording.before,
        idleCaption: () => t(this.attempt.played.length ? "level.restoring" : "level.loading"),
      });
      this.app.stage.load(level.recording);
      this.request({ id: level.id, played: this.attempt.played });
    } else {
      this.app.setLayout("panel");
    }
    this.#draw();
    this.panel.scrollTop = 0;
  }

  close() {
    this.attempt = newAttempt();
    this.status = null;
    this.app.stage.player.hurries = false;
  }

  /** An election that was played on any screen need not be explained again. */
  #noteElection() {
    const { player } = this.app.stage;
    if (player.playing && player.caption?.routine) writeSetting("election seen", true);
  }

  #keepAttempt() {
    if (this.level && !this.status?.solved) this.progress.keepAttempt(this.level, this.attempt);
    this.app.setAddress(location.hash.slice(1), { progress: this.attempt });
  }

  /** @param {{id: string, played?: string[]} | {args: string[]}} body */
  request(body) {
    const { level, attempt, app: { session, stage } } = this;
    this.choosingReason = false;
    stage.player.hurries = Boolean(readSetting("election seen"));
    return session.queue(async (job) => {
      if (!job.isCurrent()) return;
      /** @type {Status} */
      const status = await job.request("level", body);
      // The player may leave before the winning move has played.
      if (level && status.solved) this.progress.finish(level, status.played.length, { ...attempt, played: status.played });
      await job.show();
      if (!job.isCurrent()) return;
      if (this.status && triesIn(status) > triesIn(this.status)) this.attempt.tried++;
      this.status = status;
      this.attempt.played = status.played;
      this.#keepAttempt();
      this.#configureStage(status.solved || this.playingSolution ? undefined : levelMoves(status));
      stage.showRefusal(status.refusal);
      stage.notify(this.#notice(status));
      this.#draw();
      if ("args" in body) stage.reveal();
      this.#finishIfSolved();
    });
  }

  /** @param {Status} status */
  #notice(status) {
    if (status.solved) return status.error;
    if (status.deadEnd) return t("level.dead-end");
    const isStuck = !hasMoves(status, this.app.stage.player.timeline.latest);
    return status.error || (isStuck ? t("level.no-moves") : "");
  }

  /** @param {Moves} [moves] None once the level is over. */
  #configureStage(moves) {
    this.app.stage.configure({
      moves,
      board: true,
      onMove: ({ args }) => this.request({ args }),
      transport: true,
      live: true,
      start: this.level?.recording.before,
      idleCaption: () => (moves ? t("level.your-move") : ""),
    });
  }

  #finishIfSolved() {
    const { screen, stage } = this.app;
    if (screen !== this || !this.status || this.result || this.playingSolution) return;
    if (this.lastClaim?.correct) this.#finish(this.attempt.claims.length);
    else if (this.status.solved && !stage.player.playing) this.#finish(this.status.played.length);
  }

  /** @param {number} moves */
  #finish(moves) {
    if (!this.level) return;
    this.result = moves;
    this.#configureStage();
    this.progress.finish(this.level, moves, this.attempt);
    this.#draw();
    // On a phone, the panel is below the picture, which shows what the player has just achieved.
    const isBeside = this.panel.getBoundingClientRect().left > this.app.stage.element.getBoundingClientRect().left + 1;
    if (isBeside || !this.status?.solved) this.scrollToResult();
    /** @type {HTMLElement | null} */ (this.panel.querySelector("#level-next"))?.focus({ preventScroll: true });
  }

  scrollToResult() {
    this.#scrollToLast(".actions");
    this.#scrollToLast(".success h3");
  }

  toggleReasons() {
    this.choosingReason = !this.choosingReason;
    this.#draw();
    this.#scrollToLast(".reasons");
  }

  /** @param {number} index Of the reason why the goal is impossible. */
  claim(index) {
    this.attempt.claims.push(index);
    this.#keepAttempt();
    this.#draw();
    this.#scrollToLast(".reasons");
    this.#finishIfSolved();
  }

  showHint() {
    this.attempt.hints++;
    this.#keepAttempt();
    this.#draw();
    this.#scrollToLast(":scope > .hint");
  }

  /** Start over and play each move of the solution, or give the reason why there is none. */
  async playSolution() {
    const { level, attempt } = this;
    if (!level) return;
    const costsPoints = solutionForfeitsGoal(attempt) && !this.progress.sawSolution(level);
    if (costsPoints && !confirm(t("level.solution.sure"))) return;
    this.progress.noteSolution(level);
    if (isImpossible(level)) {
      this.claim(level.reasons.findIndex(({ correct }) => correct));
      return;
    }
    this.playingSolution = true;
    this.#configureStage();
    this.#draw();
    for (const body of [{ id: level.id }, ...level.solution.map((args) => ({ args }))]) {
      await this.request(body);
      await this.app.stage.player.reachedEnd();
      if (this.attempt !== attempt) return; // the player has left
    }
    this.playingSolution = false;
    this.#draw();
    this.#finishIfSolved();
  }

  playAgain() {
    this.app.setAddress(location.hash.slice(1));
    this.app.navigate(`level=${this.level?.id}`);
  }

  share() {
    const toBeat = this.status?.solved ? `&beat=${this.result}` : ""; // a claim has no moves to beat
    shareLink(`level=${this.level?.id}${toBeat}`, t("level.share.why"));
  }

  /** Download the best attempt for `labctl grade`, with the help that was taken in any attempt. */
  handIn() {
    const { level, progress } = this;
    if (!level) return;
    withName(level, () => {
      const help = { hints: progress.hintsSeen(level), sawSolution: progress.sawSolution(level) };
      const body = { ...signatureOf(level), ...progress.bestAttempt(level), ...help };
      this.app.session.queue(async (job) => {
        const { name, content, error } = await job.request("submit-level", body);
        if (!error) download(name, content);
        if (!job.isCurrent()) return;
        this.handInOutcome = error ?? t("level.handed-in", { name });
        this.#draw();
        this.#scrollToLast("#level-saved");
      });
    });
  }

  #draw() {
    if (this.app.screen !== this) return;
    const { level, panel, tools } = this;
    const levelPanel = level && new LevelPanel(this, level);
    document.title = `${level ? local(level.title) : t("level.dare")} · quorumlab`;
    panel.classList.toggle("map", !level);
    keepingFocus(tools, () => fill(tools, ...(levelPanel?.briefView() ?? [])));
    keepingFocus(panel, () => fill(panel, ...(levelPanel?.view() ?? mapView(this.chapters, this.progress))));
  }

  /** @param {string} selector */
  #scrollToLast(selector) {
    [...this.panel.querySelectorAll(selector)].at(-1)?.scrollIntoView({ block: "nearest" });
  }
}
