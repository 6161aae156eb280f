// The class's votes: those of its phones, and hands that the lecturer types in. labctl keeps both, if it serves the slides.
/** @import {Slide} from "./types.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { OTHER, marked } from "./words.js";

const UNSENT_KEY = `unsent hands ${location.pathname}`;

/** @param {string} typed Null if it is no number. */
function handsIn(typed = "") {
  const digits = typed.normalize("NFKC").trim();
  return /^\d{0,4}$/.test(digits) ? Number(digits) : null;
}

/** @type {(poll: string, answer: string) => string} Each class has its own path, which a restart keeps. */
const keyOf = (poll, answer) => `${location.pathname} ${poll} ${answer}`;

/**
 * A student with another case may have given an answer that is none of the choices.
 * @param {Slide} slide
 * @returns {Slide["choices"]}
 */
const rowsOf = ({ choices }) => (choices.some(([answer]) => answer === OTHER) ? choices : [...choices, [OTHER, [t("slides.other")]]]);

export class Votes {
  /** @type {Record<string, Record<string, number>>} By poll and answer. */
  #phones = {};
  /** @type {"" | "offline" | "expired"} */
  #trouble = "";
  /** @type {Record<string, string>} As typed, by poll and answer. */
  hands = {};
  /** @type {Map<string, [poll: string, answer: string, typed: string]>} Hands that labctl has yet to get, by key. */
  #unsent = new Map();
  #isServed = location.protocol !== "file:";
  /** What labctl last heard of this window. */
  #reported = { poll: "", isOpen: false };

  /** @param {() => void} onChange */
  constructor(onChange) {
    try {
      this.hands = sessionStorage; // outlives a reload, but not the tab
      this.#unsent = new Map(JSON.parse(localStorage.getItem(UNSENT_KEY) ?? "[]"));
      for (const [key, [, , typed]] of this.#unsent) this.hands[key] = typed;
    } catch { /* the browser keeps nothing */ }
    this.onChange = onChange;
  }

  /** Hands that were typed while labctl was stopped must outlive this tab. */
  #storeUnsent() {
    try {
      if (this.#unsent.size) localStorage.setItem(UNSENT_KEY, JSON.stringify([...this.#unsent]));
      else localStorage.removeItem(UNSENT_KEY);
    } catch { /* the browser keeps nothing */ }
  }

  /**
   * Get the votes of the poll on the screen. labctl is told only of changes, so that a second window undoes nothing.
   * @param {string} poll
   * @param {boolean} isOpen
   */
  async refresh(poll, isOpen) {
    const body = new URLSearchParams({ poll });
    const before = this.#reported;
    if (poll !== before.poll || isOpen !== before.isOpen || this.#trouble) { // it may have been restarted
      body.set("kind", isOpen ? "ask" : "count");
      if (before.isOpen) body.set("left", before.poll);
    }
    const sent = new Map(this.#unsent);
    if (sent.size) body.set("hands", JSON.stringify([...sent.values()]));
    try {
      const response = await fetch(location.pathname, { method: "POST", body });
      if (response.status === 404) {
        this.#trouble = "expired";
        this.onChange();
        return;
      }
      const { votes, hands } = await response.json();
      this.#reported = { poll, isOpen };
      this.#phones[poll] = votes;
      for (const [key, entry] of sent) {
        if (this.#unsent.get(key) === entry) this.#unsent.delete(key);
      }
      if (sent.size) this.#storeUnsent();
      for (const [answer, typed] of Object.entries(hands)) {
        if (!this.#unsent.has(keyOf(poll, answer))) this.hands[keyOf(poll, answer)] = typed;
      }
      this.#trouble = "";
    } catch {
      this.#trouble = "offline";
    }
    this.onChange();
  }

  /** @param {Slide} slide */
  #countsOf(slide) {
    const { poll } = slide;
    return rowsOf(slide).map(([answer]) => (handsIn(this.hands[keyOf(poll, answer)]) ?? 0) + (this.#phones[poll]?.[answer] ?? 0));
  }

  /** @param {Slide} slide */
  histogram(slide) {
    const { poll } = slide;
    const rows = rowsOf(slide).map(([answer, label]) => {
      const key = keyOf(poll, answer);
      /** @param {{target: HTMLInputElement}} event */
      const oninput = ({ target }) => {
        this.hands[key] = target.value;
        this.#unsent.set(key, [poll, answer, target.value]);
        if (this.#isServed) this.#storeUnsent();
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
      const [, count] = row.children;
      const input = /** @type {HTMLInputElement} */ (row.lastChild);
      const typed = this.hands[keyOf(slide.poll, rowsOf(slide)[index][0])] ?? "";
      if (input.value !== typed) input.value = typed; // in another window, or before a restart
      row.hidden = index >= slide.choices.length && !counts[index];
      row.style.setProperty("--share", `${(100 * counts[index]) / Math.max(1, ...counts)}%`);
      count.textContent = String(counts[index]);
      input.ariaInvalid = String(handsIn(typed) === null);
    });
  }

  /**
   * One line about the votes. Before the answer, it does not tell who is right.
   * @param {Slide} slide
   * @param {boolean} isCounting
   */
  summary(slide, isCounting) {
    if (this.#trouble === "expired") return t("slides.expired");
    const counts = this.#countsOf(slide);
    const total = counts.reduce((sum, count) => sum + count, 0);
    if (slide.kind === "answer") {
      const right = counts.reduce((sum, count, index) => sum + (slide.right.includes(rowsOf(slide)[index][0]) ? count : 0), 0);
      return total && slide.right.length ? t("slides.right", { right, total }) : "";
    }
    const typed = slide.choices.map(([answer]) => this.hands[keyOf(slide.poll, answer)]).find((hands) => handsIn(hands) === null);
    if (isCounting) return typed ? t("slides.no-count", { typed }) : t("slides.hands");
    return this.#trouble ? t("slides.offline") : t("slides.answers", { total });
  }
}
