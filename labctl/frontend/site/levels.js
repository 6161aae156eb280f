// The level map and the level screen. Python plays the moves and judges the goal.
/** @import {Recording, Translated} from "../core/types.js" */
/** @import {Moves} from "../stage/moves.js" */
/** @import {App} from "./app.js" */
/** @import {Status} from "./level-moves.js" */
import { button, el, fill, singleClick } from "../core/dom.js";
import { local, onLanguageChange, t } from "../core/i18n.js";
import { download } from "./files.js";
import { hasMoves, levelMoves } from "./level-moves.js";
import { partnersField, partnersOf } from "./partners.js";
import { shareLink } from "./share.js";
import { readSetting, writeSetting } from "./storage.js";

/** @typedef {{text: Translated, reply: Translated, correct: boolean}} Reason */
/**
 * @typedef {Record<"title" | "setting" | "explanation", Translated> & Record<"goals" | "hints", Translated[]> & {
 *   id: string, moves: string[], limits: Record<string, number>, par: number, finale: boolean, reasons: Reason[],
 *   bug: {correct: string, planted: string} | null, recording: Recording}} Level
 */

/** @typedef {{played: string[], claims: number[], hints: number, tried: number}} Progress Kept across a reload. */

const TRIED_MIN = 2; // moves before a claim that the goal is impossible

/** @param {Level} level */
const isImpossible = (level) => level.reasons.some(({ correct }) => correct);

/** @param {Status} status */
const attemptsIn = ({ played, refusals }) => played.length + refusals;

export class LevelsScreen {
  name = "levels";
  panel = el("div", { class: "levels" });
  /** The premise, the goal, Undo and the limited moves, above the picture on a phone, where the panel is below it. */
  tools = el("div", { id: "level-brief" });
  /** @type {Level | undefined} Undefined on the map. */
  level;
  /** @type {Status | null} Null until Python has set the level up. */
  status = null;
  /** @type {Record<string, number>} The fewest moves in which each level was solved. */
  best = readSetting("levels") ?? {};
  /** @type {Reason[]} */
  claims = [];
  /** The number of moves made, including those taken back or refused. */
  tried = 0;
  choosingReason = false;
  hintsShown = 0;
  /** The number of moves once the level is solved and its last move has played; else 0. */
  result = 0;
  /** The number of moves to beat, from a challenge link. */
  challenge = 0;
  /** The moves that Python is replaying after a reload. */
  #restoring = 0;
  /** This is the finale, or it was the last unsolved level. */
  #endsGame = false;
  /** @type {HTMLElement | null} The form that asks for the student's name. */
  #handIn = null;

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
  }

  home() {
    return "levels";
  }

  /** @param {URLSearchParams} route */
  matches(route) {
    return route.has("levels") || route.has("level");
  }

  /** @param {URLSearchParams} route */
  open(route) {
    this.level = this.levels.find(({ id }) => id === route.get("level"));
    /** @type {Progress} */
    const progress = history.state?.progress ?? { played: [], claims: [], hints: 0, tried: 0 };
    // In older links to an impossible level, `beat` counts claims. Nobody has beaten par.
    const beat = parseInt(route.get("beat") ?? "", 10);
    this.challenge = this.level && !isImpossible(this.level) && beat >= this.level.par ? beat : 0;
    this.status = null;
    this.claims = progress.claims.flatMap((index) => this.level?.reasons[index] ?? []);
    this.hintsShown = progress.hints;
    this.tried = progress.tried;
    this.result = 0;
    this.#restoring = progress.played.length;
    this.#handIn = null;
    if (this.level) {
      this.app.remember(`level=${this.level.id}`);
      this.app.stage.configure({
        start: this.level.recording.before,
        idleCaption: () => t(this.#restoring ? "level.restoring" : "level.loading"),
      });
      this.app.stage.load(this.level.recording);
      this.#request({ id: this.level.id, played: progress.played });
    } else {
      this.app.setLayout("panel");
    }
    this.#draw();
    this.panel.scrollTop = 0;
  }

  close() {
    this.app.stage.player.hurries = false;
  }

  /** An election that was played on any screen need not be explained again. */
  #noteElection() {
    const { player } = this.app.stage;
    if (player.playing && player.caption?.routine) writeSetting("election seen", true);
  }

  /** @param {Progress | null} progress */
  #keep(progress) {
    this.app.setAddress(location.hash.slice(1), { progress });
  }

  #keepProgress() {
    if (!this.status) return;
    this.#keep({ played: this.status.played, claims: this.#claimNumbers(), hints: this.hintsShown, tried: this.tried });
  }

  #claimNumbers() {
    return this.claims.map((claim) => this.level?.reasons.indexOf(claim) ?? -1);
  }

  /** @param {{id: string, played?: string[]} | {args: string[]}} body */
  #request(body) {
    const { session, stage } = this.app;
    this.choosingReason = false;
    stage.player.hurries = Boolean(readSetting("election seen"));
    session.queue(async (job) => {
      if (!job.isCurrent()) return;
      /** @type {Status} */
      const status = await job.request("level", body);
      await job.show();
      if (!job.isCurrent()) return;
      if (this.status && attemptsIn(status) > attemptsIn(this.status)) this.tried++;
      this.status = status;
      this.#keepProgress();
      this.#configureStage(status.solved ? undefined : levelMoves(status));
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
      onMove: ({ args }) => this.#request({ args }),
      transport: true,
      live: true,
      start: this.level?.recording.before,
      idleCaption: () => (moves ? t("level.your-move") : ""),
    });
  }

  #finishIfSolved() {
    const { screen, stage } = this.app;
    if (screen !== this || !this.status || this.result) return;
    if (this.claims.at(-1)?.correct) this.#finish(this.claims.length);
    else if (this.status.solved && !stage.player.playing) this.#finish(this.status.played.length);
  }

  /** @param {number} moves */
  #finish(moves) {
    if (!this.level) return;
    this.result = moves;
    this.#configureStage();
    this.best = { ...this.best, ...readSetting("levels") };
    const unsolved = this.levels.filter(({ id }) => !this.best[id]);
    this.#endsGame = this.level.finale || (unsolved.length === 1 && unsolved[0] === this.level);
    this.best[this.level.id] = Math.min(moves, this.best[this.level.id] ?? Infinity);
    writeSetting("levels", this.best);
    this.#draw();
    // On a phone, the panel is below the picture, which shows what the player has just achieved.
    const isBeside = this.panel.getBoundingClientRect().left > this.app.stage.element.getBoundingClientRect().left + 1;
    if (isBeside) this.#scrollToLast(".actions");
    else if (!this.status?.solved) this.#scrollToLast(".success");
    /** @type {HTMLElement | null} */ (this.panel.querySelector("#level-next"))?.focus({ preventScroll: true });
  }

  /** @param {Reason} reason */
  #claim(reason) {
    this.claims.push(reason);
    this.#keepProgress();
    this.#finishIfSolved();
  }

  #showHint() {
    this.hintsShown++;
    this.#keepProgress();
  }

  #playAgain() {
    this.#keep(null);
    this.app.navigate(`level=${this.level?.id}`);
  }

  #share() {
    const toBeat = this.status?.solved ? `&beat=${this.result}` : ""; // a claim has no moves to beat
    shareLink(`level=${this.level?.id}${toBeat}`, t("level.share.why"));
  }

  #openHandIn() {
    const id = this.level?.id ?? "";
    const attributes = { type: "text", autocomplete: "name", required: true, pattern: ".*\\S.*", maxlength: 60 };
    const field = el("input", { id: "level-student", ...attributes, value: readSetting("student") });
    const outcome = el("p", { role: "status" });
    /** @param {Event} event */
    const onsubmit = (event) => {
      event.preventDefault();
      const student = field.value.trim();
      const body = { student, partners: partnersOf(id) ?? "", claims: this.#claimNumbers(), hints: this.hintsShown };
      writeSetting("student", student);
      this.app.session.queue(async (job) => {
        const { name, content, error } = await job.request("submit-level", body);
        if (!error) download(name, content);
        outcome.textContent = error ?? t("level.handed-in", { name });
      });
    };
    this.#handIn = el("form", { class: "hand-in", onsubmit },
      el("label", {}, t("level.student"), field), partnersField("level-partners", id),
      el("button", { id: "level-submit" }, t("do.ex.submit")), outcome);
    this.#draw();
    field.focus();
  }

  #draw() {
    if (this.app.screen !== this) return;
    const { level } = this;
    document.title = `${level ? local(level.title) : t("level.dare")} · quorumlab`;
    fill(this.tools, ...(level ? this.#briefView(level) : []));
    this.panel.classList.toggle("map", !level);
    fill(this.panel, ...(level ? this.#levelView(level) : this.#mapView()));
  }

  #mapView() {
    const solved = this.levels.filter(({ id }) => this.best[id]).length;
    return [
      el("h2", {}, t("level.dare")),
      el("p", {}, t("level.intro", { solved, all: this.levels.length }), " ", el("a", { href: "#course" }, t("story.course"))),
      ...this.chapters.map(({ title, levels }) => el("section", {},
        el("h3", {}, local(title)),
        el("div", { class: "tiles" }, ...levels.map((level) => this.#tile(level))))),
    ];
  }

  /** @param {Level} level */
  #tile(level) {
    const best = this.best[level.id];
    const star = t(isImpossible(level) ? "level.right-reason" : "level.at-par");
    const badge = best <= level.par ? `★ ${star}` : `✓ ${t("level.done")}`;
    return el("a", { class: "tile", href: `#level=${level.id}`, "data-solved": Boolean(best) },
      el("b", {}, String(this.levels.indexOf(level) + 1)), local(level.title), Boolean(best) && el("small", {}, badge));
  }

  /** @param {Level} level */
  #levelView(level) {
    return [
      el("p", { class: "position" }, el("a", { href: "#levels" }, t("level.map")), ` · ${this.levels.indexOf(level) + 1} / ${this.levels.length}`),
      el("h2", {}, local(level.title)),
      ...this.#premise(level),
      ...(this.result ? this.#successView(level) : this.#playingView(level)),
    ];
  }

  /** @param {Level} level */
  #premise({ setting, bug, goals }) {
    return [
      el("p", { class: "setting" }, local(setting)),
      bug && el("pre", { class: "bug" }, el("del", {}, `- ${bug.correct}`), el("ins", {}, `+ ${bug.planted}`)),
      el("p", { class: "goal" }, el("b", {}, t("level.goal")), goals.map(local).join(" ")),
    ];
  }

  /** @param {Level} level */
  #briefView(level) {
    if (this.result) return [...this.#premise(level), this.#resultButton()];
    const limits = level.moves.filter((name) => level.limits[name]).map((name) => this.#describeMove(level, name));
    return [...this.#premise(level), this.#undoButton("brief-undo"), limits.length > 0 && el("p", { class: "limits" }, limits.join(" · "))];
  }

  #resultButton() {
    return button({ id: "level-brief-result", class: "primary" }, () => this.#scrollToLast(".actions"), `${t("level.solved")} ↓`);
  }

  /** @param {string} name */
  #undoButton(name) {
    return this.#action(name, () => this.#request({ args: ["undo"] }), !this.status?.played.length, t("level.undo"));
  }

  /** @param {Level} level */
  #playingView(level) {
    const played = this.status?.played ?? [];
    const moveNames = level.moves.map((name) => this.#describeMove(level, name));
    const mayClaim = this.tried >= TRIED_MIN;
    const lastClaim = this.claims.at(-1);
    return [
      el("p", { class: "allowed" }, t("level.allowed", { moves: moveNames.join(" · ") })),
      el("ol", { class: "played" }, ...played.map((line) => el("li", {}, el("code", {}, `labctl ${line}`)))),
      el("div", { class: "pinned" },
        el("div", { class: "tally" }, el("p", { class: "count" }, this.#describeCount(level)), played.length > 0 && el("code", {}, played.at(-1))),
        el("div", { class: "actions" },
          this.#undoButton("undo"),
          this.#action("restart", () => this.#request({ id: level.id }), played.length === 0),
          this.#action("hint", () => this.#showHint(), this.hintsShown >= level.hints.length),
          this.#action("impossible", () => (this.choosingReason = !this.choosingReason)))),
      ...level.hints.slice(0, this.hintsShown).map((hint) => el("p", { class: "hint", role: "status" }, local(hint))),
      this.choosingReason && !mayClaim && el("div", { class: "reasons" }, el("p", { class: "hint", role: "status" }, t("level.try-first"))),
      this.choosingReason && mayClaim && el("div", { class: "reasons" },
        el("h3", {}, t("level.why")),
        ...level.reasons.map((reason, index) => this.#action(`reason-${index}`, () => this.#claim(reason), this.claims.includes(reason), local(reason.text))),
        lastClaim && el("p", { class: "hint", role: "status" }, local(lastClaim.reply))),
    ];
  }

  /** @param {Level} level */
  #describeCount(level) {
    if (!this.status && this.#restoring) return t("level.restoring");
    // An impossible level has no par in moves, so showing it earlier would give those away.
    const hasPar = Boolean(this.best[level.id]) && !isImpossible(level);
    const count = t(hasPar ? "level.count" : "level.count.no-par", { moves: this.status?.played.length ?? 0, par: level.par });
    return this.challenge ? `${count} · ${t("level.beat", { moves: this.challenge })}` : count;
  }

  /**
   * @param {Level} level
   * @param {string} name
   */
  #describeMove({ limits }, name) {
    const move = t(`level.move.${name}`);
    if (this.status && !this.status.available.includes(name)) return t("level.used-up", { move });
    return limits[name] ? `${move} ×${limits[name] - (this.status?.used[name] ?? 0)}` : move;
  }

  /** @param {Level} level */
  #successView(level) {
    const next = this.levels[this.levels.indexOf(level) + 1];
    const atPar = this.result <= level.par;
    const claimed = this.claims.at(-1)?.correct;
    const headline = claimed ? "level.right" : "level.solved";
    return [
      el("div", { class: "success", role: "status" },
        el("h3", {}, `${atPar ? "★" : "✓"} ${t(headline)}`),
        !claimed && el("p", { class: "count" }, t("level.count", { moves: this.result, par: level.par })),
        el("p", {}, local(level.explanation))),
      this.#endsGame && this.#ending(),
      el("div", { class: "actions" },
        this.#endsGame
          ? this.#action("next", () => this.app.navigate("code"), false, t("level.to-code"))
          : this.#action("next", () => this.app.navigate(next ? `level=${next.id}` : "levels"), false, t(next ? "level.next" : "level.map")),
        this.#action("again", () => this.#playAgain()),
        this.#action("share", () => this.#share()),
        this.#action("hand-in", () => this.#handIn ?? this.#openHandIn())),
      this.#handIn ?? el("div"),
    ];
  }

  #ending() {
    const solved = this.levels.filter(({ id }) => this.best[id]);
    const stars = solved.filter(({ id, par }) => this.best[id] <= par).length;
    return el("div", { class: "ending" },
      el("h3", {}, t("level.ending")),
      el("p", {}, t("level.ending.why")),
      el("p", {}, el("a", { href: "#course" }, t("level.course"))),
      el("p", { class: "count" }, t("level.ending.score", { solved: solved.length, all: this.levels.length, stars })));
  }

  /** @param {string} selector */
  #scrollToLast(selector) {
    [...this.panel.querySelectorAll(selector)].at(-1)?.scrollIntoView({ block: "nearest" });
  }

  /**
   * @param {string} name
   * @param {() => unknown} onClick
   */
  #action(name, onClick, disabled = false, label = t(`level.${name}`)) {
    // `fill` keeps a button that looks the same, so the level's id must be part of it.
    const attributes = { id: `level-${name}`, class: name === "next" && "primary", "data-level": this.level?.id, disabled };
    return button(attributes, singleClick(() => {
      onClick();
      this.#draw();
      if (name === "hint") this.#scrollToLast(":scope > .hint");
      if (name === "impossible" || name.startsWith("reason-")) this.#scrollToLast(".reasons");
    }), label);
  }
}
