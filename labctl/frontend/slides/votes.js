// The class's votes: those of its phones, which labctl counts, and hands that the lecturer types in.
/** @import {Slide} from "./types.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { marked } from "./words.js";

/** @param {string} typed Null if it is no number. */
function handsIn(typed = "") {
  const digits = typed.normalize("NFKC").trim();
  return /^\d{0,4}$/.test(digits) ? Number(digits) : null;
}

/** @type {(poll: string, answer: string) => string} Each run of `ex present` has its own path. */
const keyOf = (poll, answer) => `${location.pathname} ${poll} ${answer}`;

export class Votes {
  /** @type {Record<string, Record<string, number>>} By poll and answer. */
  #phones = {};
  #isOffline = false;
  /** @type {Record<string, string>} As typed, by poll and answer. */
  hands = {};

  /** @param {() => void} onChange */
  constructor(onChange) {
    try {
      this.hands = sessionStorage; // outlives a reload, but not the tab
    } catch { /* the browser keeps nothing */ }
    this.onChange = onChange;
  }

  /**
   * Tell labctl which poll is on the screen, and get its votes.
   * @param {string} poll
   * @param {boolean} isOpen
   */
  async refresh(poll, isOpen) {
    const body = new URLSearchParams({ poll, kind: isOpen ? "ask" : "count" });
    try {
      this.#phones[poll] = await (await fetch(location.pathname, { method: "POST", body })).json();
      this.#isOffline = false;
    } catch {
      this.#isOffline = true;
    }
    this.onChange();
  }

  /** @param {Slide} slide */
  #countsOf({ poll, choices }) {
    return choices.map(([answer]) => (handsIn(this.hands[keyOf(poll, answer)]) ?? 0) + (this.#phones[poll]?.[answer] ?? 0));
  }

  /** @param {Slide} slide */
  histogram({ poll, choices }) {
    const rows = choices.map(([answer, label]) => {
      const key = keyOf(poll, answer);
      /** @param {{target: HTMLInputElement}} event */
      const oninput = ({ target }) => {
        this.hands[key] = target.value;
        this.onChange();
      };
      return el("label", {}, el("span", {}, ...marked(label)), el("b"), el("input", { inputmode: "numeric", placeholder: "+", value: this.hands[key], oninput }));
    });
    return el("div", { class: "choices bars" }, ...rows);
  }

  /**
   * Update the bars in place, so that typing is not disturbed.
   * @param {Slide} slide
   * @param {Element} container
   */
  drawBars(slide, container) {
    const counts = this.#countsOf(slide);
    container.querySelectorAll("label").forEach((row, index) => {
      const [, count, input] = row.children;
      row.style.setProperty("--share", `${(100 * counts[index]) / Math.max(1, ...counts)}%`);
      count.textContent = String(counts[index]);
      input.ariaInvalid = String(handsIn(/** @type {HTMLInputElement} */ (input).value) === null);
    });
  }

  /**
   * One line about the votes. Before the answer, it does not tell who is right.
   * @param {Slide} slide
   * @param {boolean} isCounting
   */
  summary(slide, isCounting) {
    const counts = this.#countsOf(slide);
    const total = counts.reduce((sum, count) => sum + count, 0);
    if (slide.kind === "answer") {
      const right = counts.reduce((sum, count, index) => sum + (slide.right.includes(slide.choices[index][0]) ? count : 0), 0);
      return total && slide.right.length ? t("slides.right", { right, total }) : "";
    }
    const typed = slide.choices.map(([answer]) => this.hands[keyOf(slide.poll, answer)]).find((hands) => handsIn(hands) === null);
    if (isCounting) return typed ? t("slides.no-count", { typed }) : t("slides.hands");
    return this.#isOffline ? t("slides.offline") : t("slides.answers", { total });
  }
}
