// The position in a timeline, and playback. It fires "change" whenever either changes,
// and "pace" when the reader chooses one.
/** @import {Entry, Subject} from "./types.js" */
/** @import {Flight} from "./flights.js" */
import { flightsBetween, legsOf } from "./flights.js";
import { language, local } from "./i18n.js";
import { STORY, Timeline } from "./timeline.js";

/** @typedef {"slow" | "normal" | "fast"} Pace */

/** How long a message travels one leg, and a step stays: a base, plus reading time. */
const PACES = {
  slow: { legMs: 650, stayMs: 1100, reading: 1 },
  normal: { legMs: 380, stayMs: 520, reading: 0.2 },
  fast: { legMs: 90, stayMs: 90, reading: 0 },
};
/** @type {Record<string, number>} */
const READING_MS_PER_CHARACTER = { en: 26, zh: 75 };
const SILENCE_LEGS = 4; // a timer runs out in the time of so many legs
const BACKLOG_MAX = { servers: 40, clients: 100 }; // stops; a busier lab is shown as it is now

/**
 * @typedef {object} Step How the player came to its position.
 * @property {number} from The position before.
 * @property {boolean} animated
 * @property {Flight[]} flights
 * @property {number} legMs
 * @property {number} arrivalMs When the last message has arrived, or a timer has run out.
 */

export class Player extends EventTarget {
  timeline = new Timeline({ voters: [], observers: [] });
  position = 0;
  depth = STORY;
  /** @type {Pace} */
  pace = "normal";
  playing = false;
  /** Play the routine steps of an election fast, unless the reader has chosen a pace. */
  hurries = false;
  /** How many times faster than its pace it plays. */
  haste = 1;
  /** The reader joins at this position, so the caption from before it no longer applies. */
  start = -1;
  /** @type {Step} */
  step = { from: 0, animated: false, flights: [], legMs: 0, arrivalMs: 0 };
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #held = false;
  #paceChosen = false;

  get scene() {
    return this.timeline.sceneAt(this.position);
  }

  get atEnd() {
    return this.position >= this.timeline.last;
  }

  /** The caption of the last turning point. */
  get caption() {
    return this.captionAt(this.position);
  }

  /** @param {number} position */
  captionAt(position) {
    const stop = this.timeline.stopAt(position, STORY);
    if (stop <= this.start && this.start <= position) return undefined;
    return this.timeline.entry(stop)?.caption;
  }

  /** Have everything drawn again, because the picture has caught up with the position. */
  announceArrival() {
    this.#changed();
  }

  /** @param {Timeline} timeline */
  load(timeline, position = timeline.last) {
    timeline.subject = this.timeline.subject;
    this.timeline = timeline;
    this.seek(position);
  }

  /**
   * Add entries. They play at once, unless the reader has gone back.
   * @param {Entry[]} entries
   */
  append(entries) {
    const following = this.atEnd || this.playing;
    this.timeline.append(entries);
    if (following && this.timeline.stops(STORY, this.position).length > BACKLOG_MAX[this.timeline.subject]) this.end();
    else if (following && !this.playing && !this.atEnd) this.play();
    else this.#changed();
  }

  /** @param {number} position */
  seek(position) {
    this.#stop();
    this.#go(position, false);
  }

  end() {
    this.seek(this.timeline.last);
  }

  forward(depth = this.depth) {
    this.#stop();
    this.#go(this.timeline.nextStop(this.position, depth), !this.atEnd);
  }

  back(depth = this.depth) {
    const current = this.timeline.stopAt(this.position, depth);
    this.seek(this.timeline.stopAt(current - 1, depth));
  }

  /** Play to the end; from the start if it is there already. */
  play() {
    if (this.atEnd) this.position = this.timeline.first;
    this.#stop();
    this.playing = true;
    this.#advance();
  }

  pause() {
    this.#stop();
    this.#changed();
  }

  toggle() {
    if (this.playing) this.pause();
    else this.play();
  }

  /** @param {number} depth */
  setDepth(depth) {
    this.depth = depth;
    this.#go(this.position, false);
  }

  /** @param {Subject} subject */
  setSubject(subject) {
    this.timeline.subject = subject;
    this.#go(this.position, false);
  }

  /** @param {Pace} pace */
  setPace(pace) {
    this.pace = pace;
    this.#paceChosen = true;
    this.dispatchEvent(new Event("pace"));
    this.#changed();
  }

  /** @param {Pace} pace Used until the reader chooses one. */
  setDefaultPace(pace) {
    if (!this.#paceChosen) this.pace = pace;
    this.#changed();
  }

  /** Resolves when playback has ended; a pause does not count. */
  async reachedEnd() {
    while (this.playing || !this.atEnd) {
      await new Promise((resolve) => this.addEventListener("change", resolve, { once: true }));
    }
  }

  /**
   * Let playback wait for `work`, which would otherwise make its animation stutter.
   * @param {() => Promise<unknown>} work
   */
  async holdDuring(work) {
    this.#held = true;
    await work().finally(() => {
      this.#held = false;
      clearTimeout(this.#timer);
      if (this.playing) this.#advance();
    });
  }

  #advance() {
    if (this.#held) return;
    if (this.atEnd) {
      this.pause();
      return;
    }
    this.#go(this.timeline.nextStop(this.position, this.depth), true);
    if (this.playing) this.#timer = setTimeout(() => this.#advance(), this.step.arrivalMs + this.#stayMs() / this.haste);
  }

  /** @param {number} position */
  #paceAt(position) {
    const isRoutine = this.hurries && !this.#paceChosen && this.timeline.entry(position)?.caption?.routine;
    return PACES[isRoutine ? "fast" : this.pace];
  }

  #stayMs() {
    const { stayMs, reading } = this.#paceAt(this.position);
    const entry = this.timeline.entry(this.position);
    const text = entry?.caption ?? (this.depth === STORY ? null : entry?.line);
    if (!text) return 0;
    const characters = local(text.what).length + local(text.why).length;
    return stayMs + reading * characters * READING_MS_PER_CHARACTER[language()];
  }

  #stop() {
    clearTimeout(this.#timer);
    this.playing = false;
  }

  /**
   * @param {number} position
   * @param {boolean} animated
   */
  #go(position, animated) {
    const { timeline, depth } = this;
    const to = Math.max(timeline.first, Math.min(position, timeline.last));
    // At rest, the protocol depths also show what arrived with the last step.
    const atRest = depth === STORY ? to : timeline.stopAt(to - 1, depth);
    const from = animated ? this.position : atRest;
    const flights = timeline.subject === "servers" ? flightsBetween(timeline, from, to, depth) : [];
    const legMs = this.#paceAt(to).legMs / this.haste;
    const legs = Math.max(legsOf(flights), timeline.entry(to)?.caption?.silence ? SILENCE_LEGS : 0);
    this.position = to;
    this.step = { from, animated, flights, legMs, arrivalMs: animated ? legs * legMs : 0 };
    this.#changed();
  }

  #changed() {
    this.dispatchEvent(new Event("change"));
  }
}
