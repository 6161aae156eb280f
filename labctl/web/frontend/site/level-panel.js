// The panel beside a level: its premise, the moves so far, hints, claims and the result.
/** @import {Level} from "./level-progress.js" */
/** @import {LevelsScreen} from "./levels.js" */
import { button, el, singleClick } from "../core/dom.js";
import { local, t } from "../core/i18n.js";
import { isImpossible, solutionForfeitsGoal } from "./level-progress.js";
import { studentName } from "./student.js";
import { namesIn, studentLine } from "./student-view.js";

const TRIED_MIN = 2; // moves before a claim that the goal is impossible
const INTRODUCTORY_LEVELS = 2; // these say how to play

export class LevelPanel {
  /**
   * @param {LevelsScreen} screen
   * @param {Level} level
   */
  constructor(screen, level) {
    this.screen = screen;
    this.level = level;
    this.number = screen.levels.indexOf(level) + 1;
  }

  view() {
    const { screen, level } = this;
    const isForfeited = solutionForfeitsGoal(screen.attempt) && screen.progress.sawSolution(level);
    const wasSolved = !screen.result && Boolean(screen.progress.bestAttempt(level));
    return [
      el("p", { class: "position" }, el("a", { href: "#levels" }, t("level.map")), ` · ${this.number} / ${screen.levels.length}`),
      el("h2", {}, local(level.title)),
      studentLine(level),
      wasSolved && el("div", { class: "hand-in" },
        this.#points(), this.#action("hand-in", () => screen.handIn(), false, t("level.hand-in.earlier")), this.#handInOutcome()),
      ...this.#premise(),
      isForfeited && el("p", { class: "forfeited" }, el("small", { class: "note" }, t("level.forfeited"))),
      ...(screen.result ? this.#successView() : this.#playingView()),
    ];
  }

  /** What a phone shows above the picture. */
  briefView() {
    const { screen, level } = this;
    if (screen.result) {
      return [...this.#premise(), button({ id: "level-brief-result", class: "primary" }, () => screen.scrollToResult(), `${t("level.solved")} ↓`)];
    }
    const limits = level.moves.filter((name) => level.limits[name]).map((name) => this.#describeMove(name));
    return [...this.#premise(), this.#undoButton("brief-undo"), limits.length > 0 && el("p", { class: "limits" }, limits.join(" · "))];
  }

  #premise() {
    const { setting, bug, goals } = this.level;
    return [
      el("p", { class: "setting" }, local(setting)),
      bug && el("pre", { class: "bug" }, el("del", {}, `- ${bug.correct}`), el("ins", {}, `+ ${bug.planted}`)),
      el("p", { class: "goal" }, el("b", {}, t("level.goal")), goals.map(local).join(" ")),
    ];
  }

  /** @param {string} name */
  #undoButton(name) {
    return this.#action(name, () => this.screen.request({ args: ["undo"] }), !this.screen.status?.played.length, t("level.undo"));
  }

  #playingView() {
    const { screen, level } = this;
    const played = screen.status?.played ?? [];
    const moves = level.moves.map((name) => this.#describeMove(name)).join(" · ");
    const hasAllHints = screen.attempt.hints >= level.hints.length;
    const hintLabel = hasAllHints ? t("level.hint") : t("ex.hint", { cost: level.hintCosts[screen.attempt.hints] });
    return [
      el("p", { class: "allowed" }, this.number <= INTRODUCTORY_LEVELS && `${t("level.how-to-play")} `, t("level.allowed", { moves })),
      el("ol", { class: "played" }, ...played.map((line) => el("li", {}, el("code", {}, `labctl ${line}`)))),
      el("div", { class: "pinned" },
        el("div", { class: "tally" }, el("p", { class: "count" }, this.#describeCount()), played.length > 0 && el("code", {}, played.at(-1))),
        el("div", { class: "actions" },
          this.#undoButton("undo"),
          this.#action("restart", () => screen.request({ id: level.id }), played.length === 0),
          this.#action("hint", () => screen.showHint(), hasAllHints, hintLabel),
          this.#action("impossible", () => screen.toggleReasons()),
          hasAllHints && this.#action("solution", () => screen.playSolution()))),
      ...level.hints.slice(0, screen.attempt.hints).map((hint) => el("p", { class: "hint", role: "status" }, local(hint))),
      screen.choosingReason && el("div", { class: "reasons" }, ...this.#reasons()),
    ];
  }

  #reasons() {
    const { screen, level } = this;
    const { tried, claims } = screen.attempt;
    if (tried < TRIED_MIN) return [el("p", { class: "hint", role: "status" }, t("level.try-first"))];
    return [
      el("h3", {}, t("level.why")),
      !claims.length && el("small", { class: "note" }, t("level.first-try")),
      ...level.reasons.map(({ text }, index) => this.#action(`reason-${index}`, () => screen.claim(index), claims.includes(index), local(text))),
      screen.lastClaim && el("p", { class: "hint", role: "status" }, local(screen.lastClaim.reply)),
    ];
  }

  #describeCount() {
    const { level, screen: { status, attempt, progress, challenge } } = this;
    if (!status && attempt.played.length) return t("level.restoring");
    // An impossible level has no par in moves, so showing it earlier would give those away.
    const hasPar = progress.isSolved(level) && !progress.sawSolution(level) && !isImpossible(level);
    const count = t(hasPar ? "level.count" : "level.count.no-par", { moves: attempt.played.length, par: level.par });
    return challenge ? `${count} · ${t("level.beat", { moves: challenge })}` : count;
  }

  /** @param {string} name */
  #describeMove(name) {
    const { level: { limits }, screen: { status } } = this;
    const move = t(`level.move.${name}`);
    if (status && !status.available.includes(name)) return t("level.used-up", { move });
    return limits[name] ? `${move} ×${limits[name] - (status?.used[name] ?? 0)}` : move;
  }

  #successView() {
    const { screen, level } = this;
    const sawSolution = screen.progress.sawSolution(level);
    const hasStar = screen.result <= level.par && !sawSolution;
    const claimed = screen.lastClaim?.correct;
    let headline = "level.solved";
    if (claimed) headline = sawSolution ? "level.cannot" : "level.right";
    return [
      el("div", { class: "success", role: "status" },
        el("h3", {}, `${hasStar ? "★" : "✓"} ${t(headline)}`),
        !claimed && el("p", { class: "count" }, t(sawSolution ? "level.count.solution" : "level.count", { moves: screen.result, par: level.par })),
        this.#points(),
        sawSolution && el("p", {}, claimed ? local(screen.lastClaim?.text) : el("code", {}, screen.attempt.played.join(" · "))),
        el("p", {}, local(level.explanation))),
      el("div", { class: "actions" },
        this.#nextButton(),
        this.#action("again", () => screen.playAgain()),
        this.#action("share", () => screen.share()),
        this.#action("hand-in", () => screen.handIn(), false, t("do.ex.submit"))),
      this.#handInOutcome(),
    ];
  }

  #points() {
    const { screen, level } = this;
    return el("p", { id: "level-points" }, t("level.points", screen.progress.pointsOf(level)),
      studentName() && el("small", {}, t("ex.signed", { names: namesIn(level) })));
  }

  #handInOutcome() {
    return el("p", { id: "level-saved", role: "status" }, this.screen.handInOutcome);
  }

  #nextButton() {
    const { app, levels, progress } = this.screen;
    const isOver = levels.every((level) => progress.isSolved(level));
    const next = levels[this.number];
    if (next && !isOver) return this.#action("next", () => app.navigate(`level=${next.id}`));
    return this.#action("next", () => app.navigate("levels"), false, t(isOver ? "level.to-ending" : "level.map"));
  }

  /**
   * @param {string} name
   * @param {() => unknown} onClick
   */
  #action(name, onClick, disabled = false, label = t(`level.${name}`)) {
    // `fill` keeps a button that looks the same, so the level's id must be part of it.
    const attributes = { id: `level-${name}`, class: name === "next" && "primary", "data-level": this.level.id };
    return button({ ...attributes, disabled: disabled || this.screen.playingSolution }, singleClick(onClick), label);
  }
}
