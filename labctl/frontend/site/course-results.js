// What the course's commands did, so that a card looks the same when the reader returns to it.
/** @import {Lab} from "./lab.js" */
import { el } from "../core/dom.js";
import { COMMAND } from "./explanations.js";

/** Ticks are saved with the lab. Printouts last until the page is closed. */
export class CourseResults {
  /** @type {Map<string, HTMLElement>} */
  #printouts = new Map();
  #chapter = 0;
  /** The number of this card's first command, counted from the start of the chapter. */
  #first = 0;

  /** @param {Lab} lab */
  constructor(lab) {
    this.lab = lab;
  }

  /**
   * Give each command of a card a key that is the same in both languages.
   * @param {HTMLElement} card
   * @param {number} chapter
   * @param {string} earlierHtml Of the chapter's cards before this one.
   */
  addKeys(card, chapter, earlierHtml) {
    const earlier = el("template");
    earlier.innerHTML = earlierHtml;
    this.#chapter = chapter;
    this.#first = earlier.content.querySelectorAll(COMMAND).length;
    card.querySelectorAll(COMMAND).forEach((command, index) => command.setAttribute("data-key", `course ${chapter} ${this.#first + index}`));
  }

  /** @param {HTMLElement} card */
  draw(card) {
    for (const command of card.querySelectorAll(COMMAND)) {
      const key = command.getAttribute("data-key") ?? "";
      const outcome = this.lab.place.outcomes[key];
      const printout = this.#printouts.get(key);
      if (outcome) command.setAttribute("data-outcome", outcome);
      else command.removeAttribute("data-outcome");
      if (outcome && printout) command.after(printout);
      else printout?.remove();
    }
  }

  /**
   * @param {HTMLElement} command
   * @param {string} outcome
   */
  setOutcome(command, outcome) {
    const { key } = command.dataset;
    command.dataset.outcome = outcome;
    if (!key) return;
    this.lab.place.outcomes[key] = outcome;
    this.#printouts.delete(key);
  }

  /**
   * @param {HTMLElement} command
   * @param {HTMLElement} printout
   */
  setPrintout(command, printout) {
    if (command.dataset.key) this.#printouts.set(command.dataset.key, printout);
  }

  /**
   * The lab starts again, so the rest of the chapter has not run.
   * @param {HTMLElement} card
   * @param {HTMLElement} [from] One of its commands; by default the first.
   */
  forget(card, from) {
    const { outcomes } = this.lab.place;
    const first = this.#first + (from ? [...card.querySelectorAll(COMMAND)].indexOf(from) : 0);
    for (const key of Object.keys(outcomes)) {
      const [kind, chapter, number] = key.split(" ");
      if (kind === "course" && Number(chapter) === this.#chapter && Number(number) >= first) delete outcomes[key];
    }
    this.draw(card);
  }
}
