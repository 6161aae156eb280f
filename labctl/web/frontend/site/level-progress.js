// What the browser keeps about each level: the best result and its moves, the hints seen, and an unfinished attempt.
/** @import {Recording, Translated} from "../core/types.js" */
import { readSetting, writeSetting } from "./storage.js";

/** @typedef {{text: Translated, reply: Translated, correct: boolean}} Reason */
/**
 * @typedef {Record<"title" | "setting" | "explanation", Translated> & Record<"goals" | "hints", Translated[]> & {
 *   id: string, moves: string[], limits: Record<string, number>, par: number, goalPoints: number, hintCosts: number[], solution: string[][], reasons: Reason[],
 *   bug: {correct: string, planted: string} | null, recording: Recording}} Level
 */

/**
 * @typedef {object} Attempt
 * @property {string[]} played
 * @property {number[]} claims Indexes into the level's reasons.
 * @property {number} hints
 * @property {number} tried The number of moves made, including those taken back or refused.
 * @property {number} scale On which it is marked, as in labctl/classroom/exercises/scale.py.
 */

const FILE_SCALE = 1;
const THINKING_SCALE = 2;
const PAR_POINTS = 1;

/** @returns {Attempt} */
export const newAttempt = () => ({ played: [], claims: [], hints: 0, tried: 0, scale: THINKING_SCALE });

/**
 * An attempt that an earlier release stored has no scale, and finishes on the one that it began with.
 * @param {Partial<Attempt> | null | undefined} stored
 * @returns {Attempt}
 */
export const resumedAttempt = (stored) => (stored ? { ...newAttempt(), scale: FILE_SCALE, ...stored } : newAttempt());

/** @param {Attempt} attempt */
export const solutionForfeitsGoal = ({ scale }) => scale === THINKING_SCALE;

/** @param {Level} level */
export const isImpossible = (level) => level.reasons.some(({ correct }) => correct);

/** It also works, until a reload, in a browser that stores nothing. */
export class Progress {
  /** @type {Record<string, Record<string, any>>} By setting, then by level. */
  #settings = {};

  /** @param {string} name */
  #read(name) {
    return { ...this.#settings[name], ...readSetting(name) };
  }

  /** @type {(name: string, level: Level, value: unknown) => void} */
  #write(name, { id }, value) {
    this.#settings[name] = { ...this.#read(name), [id]: value };
    writeSetting(name, this.#settings[name]);
  }

  /** @type {(level: Level) => Attempt | null | undefined} */
  attemptAt({ id }) {
    return this.#read("level attempts")[id];
  }

  /** @type {(level: Level, attempt: Attempt | null) => void} */
  keepAttempt(level, attempt) {
    this.#write("level attempts", level, attempt);
    if (attempt && attempt.hints > this.hintsSeen(level)) this.#write("hints seen", level, attempt.hints);
  }

  /** @type {(level: Level) => number} Over all attempts. */
  hintsSeen({ id }) {
    return this.#read("hints seen")[id] ?? 0;
  }

  /** @type {(level: Level) => Attempt & {moves: number} | undefined} Earlier releases kept none. */
  bestAttempt({ id }) {
    return this.#read("best attempts")[id];
  }

  /** @param {Level} level */
  sawSolution({ id }) {
    return Boolean(this.#read("solutions seen")[id]);
  }

  /** @param {Level} level */
  noteSolution(level) {
    this.#write("solutions seen", level, true);
  }

  /** @param {Level} level */
  isSolved({ id }) {
    return Boolean(this.#read("levels")[id]);
  }

  /** @param {Level} level */
  hasStar(level) {
    return this.#read("levels")[level.id] <= level.par && !this.sawSolution(level);
  }

  /** @param {Level} level A solved one. These are the points that its submission gets. */
  pointsOf(level) {
    const isForfeited = this.sawSolution(level) && solutionForfeitsGoal(resumedAttempt(this.bestAttempt(level)));
    const earned = (isForfeited ? 0 : level.goalPoints) + (this.hasStar(level) ? PAR_POINTS : 0);
    const costs = level.hintCosts.slice(0, this.hintsSeen(level)).reduce((sum, cost) => sum + cost, 0);
    return { score: Math.max(0, earned - costs), most: level.goalPoints + PAR_POINTS };
  }

  /**
   * Keep the fewest moves. After the solution they count as over par.
   * @param {Level} level
   * @param {number} moves
   * @param {Attempt} attempt
   */
  finish(level, moves, attempt) {
    const counted = this.sawSolution(level) ? Math.max(moves, level.par + 1) : moves;
    this.#write("levels", level, Math.min(counted, this.#read("levels")[level.id] ?? Infinity));
    const isBest = counted < (this.bestAttempt(level)?.moves ?? Infinity);
    if (isBest) this.#write("best attempts", level, { ...attempt, moves: counted });
    this.keepAttempt(level, null);
  }
}
