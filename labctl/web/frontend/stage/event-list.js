// The list of steps beside the picture. A click goes to that step.
/** @import {Stage} from "./stage.js" */
import { button, el } from "../core/dom.js";
import { language, local, onLanguageChange, t } from "../core/i18n.js";
import { SOURCE, STORY } from "../core/timeline.js";

const PAGE = 100; // steps; the list holds the current page, its two neighbours, and the landmarks

export class EventList {
  element = el("ol", { class: "events" });
  /** @type {Map<number, HTMLElement>} By position. */
  #items = new Map();
  /** @type {unknown[]} */
  #source = [];
  /** @type {HTMLElement | undefined} */
  #current;
  /** @type {WeakMap<object, number>} By timeline: the furthest position that the picture has shown. */
  #seen = new WeakMap();

  /** @param {Stage} stage */
  constructor(stage) {
    this.stage = stage;
    this.player = stage.player;
    this.player.addEventListener("change", () => this.draw());
    onLanguageChange(() => this.draw());
    new ResizeObserver(() => this.draw()).observe(this.element);
  }

  draw() {
    const { timeline, depth } = this.player;
    const { position } = this.stage.picture;
    const seen = Math.max(position, this.#seen.get(timeline) ?? 0);
    this.#seen.set(timeline, seen);
    if (!this.element.offsetParent) return;
    const source = [timeline, timeline.subject, depth, language()];
    if (source.some((part, index) => part !== this.#source[index])) {
      this.#source = source;
      this.#items.clear();
      this.element.replaceChildren();
    }
    const stops = timeline.stops(depth).filter((stop) => stop <= seen || !this.stage.options.live); // no spoilers
    const index = stops.findLastIndex((stop) => stop <= position);
    const page = Math.floor(Math.max(0, index) / PAGE);
    /** @type {(stop: number, at: number) => boolean} */
    const isLandmark = (stop, at) => at === 0 || at === stops.length - 1 || timeline.entry(stop)?.caption?.purpose === "fault";
    const shown = stops.filter((stop, at) => Math.abs(Math.floor(at / PAGE) - page) <= 1 || isLandmark(stop, at));
    if (shown.length !== this.#items.size || shown.some((stop) => !this.#items.has(stop))) {
      this.#items = new Map(shown.map((stop) => [stop, this.#items.get(stop) ?? this.#item(stop)]));
      this.element.replaceChildren(...this.#rows(stops));
    }
    for (const [stop, item] of this.#items) item.classList.toggle("later", stop > position);
    this.#current?.removeAttribute("aria-current");
    this.#current = this.#items.get(stops[index]);
    this.#current?.setAttribute("aria-current", "step");
    this.#scrollToCurrent();
  }

  /**
   * The items, with a row for each run of steps that is not listed.
   * @param {number[]} stops
   */
  *#rows(stops) {
    /** @type {number[]} */
    let skipped = [];
    for (const stop of stops) {
      const item = this.#items.get(stop);
      if (!item) {
        skipped.push(stop);
        continue;
      }
      if (skipped.length) {
        const middle = skipped[Math.floor(skipped.length / 2)];
        yield el("li", { class: "skipped" }, button({}, () => this.player.seek(middle), t("skipped", { count: skipped.length })));
        skipped = [];
      }
      yield item;
    }
  }

  /** @param {number} position */
  #item(position) {
    const { timeline, depth } = this.player;
    const { caption, changes, line, ms = 0 } = timeline.entry(position) ?? {};
    const text = depth === STORY ? caption : line ?? caption;
    const node = depth !== STORY && line && line.node !== null ? `n${line.node} ` : "";
    return el("li", { "data-purpose": text?.purpose }, button({}, () => this.player.seek(position),
      depth !== STORY && el("span", { class: "time" }, depth === SOURCE ? `e${position}` : (ms / 1000).toFixed(2)),
      el("span", {},
        el("b", {}, node + local(text?.what)),
        el("span", { class: "why" }, local(text?.why)),
        changes?.alarm && el("span", { class: "why alarm" }, local(changes.alarm.what)),
        depth === SOURCE && el("code", {}, line?.src))));
  }

  #scrollToCurrent() {
    const list = this.element;
    const top = this.#current?.offsetTop ?? 0;
    const bottom = top + (this.#current?.offsetHeight ?? 0);
    if (top < list.scrollTop || bottom > list.scrollTop + list.clientHeight) list.scrollTop = top - list.clientHeight / 3;
  }
}
