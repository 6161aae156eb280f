// One chapter as a scrolling document. It knows which block is being read, and tells the screen.
/** @import {Block, Chapter, LabPicture, Prediction} from "./chapter-types.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { button, el, fill } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { StepView } from "./chapter-step.js";
import { addressOf, viewOf } from "./chapter-views.js";
import { studentLine } from "./student-view.js";

/** There the window scrolls instead of the chapter, and the stage stands in the text. */
export const phone = matchMedia("screen and (max-width: 860px)");
const READING_LINE = 0.4; // of the visible text's height, from its top
const SCROLL_SLACK_PX = 60;

export class ChapterPage {
  /** @type {Block | undefined} The last block that is shown, if it is not the chapter's last. */
  stop;
  /** @type {Record<string, Prediction>} */
  predictions = {};
  /** @type {number | null} Where the block that the reader chose stood then. It stays current until they scroll on. */
  #chosenTop = null;
  /** @type {Block[]} Those before the place at which the chapter was opened. */
  #passed = [];
  /** It was opened at a term, so reaching its end does not finish it. */
  #isLookUp = false;
  #stopReason = el("p", { class: "note" });
  #skipQuestion = button({ id: "skip-question", class: "plain skip" }, () => this.#skip(this.stop ? [this.stop] : []), t("course.skip.prediction"));
  #stopNotice = el("div", { id: "chapter-stop" }, this.#stopReason, this.#skipQuestion,
    button({ id: "show-chapter", class: "plain skip" }, () => this.#skip(this.chapter.blocks), t("course.show-all")));
  #score = el("p", { id: "chapter-finished", class: "finished" });
  #student = el("div", { id: "chapter-working" });
  #ending;

  /**
   * @param {Chapter} chapter
   * @param {Chapter | undefined} next
   * @param {CourseScreen} screen
   */
  constructor(chapter, next, screen) {
    this.chapter = chapter;
    this.screen = screen;
    this.progress = screen.progress;
    for (const block of chapter.blocks) {
      if (block.kind === "prediction") this.predictions[block.key] = block;
    }
    this.views = chapter.blocks.map((block) => viewOf(block, this));
    /** The block that is being read. */
    this.current = chapter.blocks[0];
    const onward = next ? addressOf({ chapter: next.id, section: "" }) : "levels";
    this.#ending = el("div", {}, this.#score, el("div", { class: "buttons" },
      button({ id: "next-chapter", class: "primary" }, () => screen.app.navigate(onward), t(next ? "course.next-chapter" : "course.to-levels")),
      button({}, () => window.print(), t("course.print"))));
    this.element = el("article", { id: "chapter", class: "prose", tabindex: 0, onscroll: () => this.onScroll(), onkeydown: (event) => this.#onTab(event) },
      el("h2", {}, chapter.title), this.#student, ...this.views.map(({ element }) => element), this.#stopNotice, this.#ending);
    this.draw();
  }

  /** The index of the picture that goes with the current block. */
  get picture() {
    return this.#pictureOf(this.current);
  }

  /** The last lab that the text has shown. */
  get lab() {
    const { blocks, pictures } = this.chapter;
    const read = blocks.slice(0, blocks.indexOf(this.current) + 1);
    return read.map((block) => pictures[this.#pictureOf(block) ?? -1]).findLast((picture) => picture?.kind === "lab");
  }

  /**
   * @param {string} key Of a prediction.
   * @returns {string | undefined}
   */
  answerTo(key) {
    return this.predictions[key]?.choices[this.progress.predictions[key]];
  }

  /** @param {string} key Of a prediction. If it was skipped, the verdict only gives the answer. */
  verdictOn(key) {
    const { choices, right } = this.predictions[key];
    const labels = { answer: this.answerTo(key), right: choices[right] };
    let result = "answer";
    if (labels.answer) result = labels.answer === labels.right ? "right" : "wrong";
    return { result, text: t(`course.${result}`, labels) };
  }

  draw() {
    this.stop = this.progress.stopIn(this.chapter, this.#passed);
    fill(this.#student, studentLine());
    const shown = this.#shownViews;
    for (const view of this.views) {
      view.element.classList.toggle("withheld", !shown.includes(view));
      view.draw?.();
    }
    this.#stopNotice.hidden = !this.stop;
    this.#skipQuestion.hidden = this.stop?.kind !== "prediction";
    if (this.stop) this.#stopReason.textContent = t(`course.stop.${this.stop.kind}`);
    const made = Object.values(this.predictions).filter(({ key }) => this.answerTo(key));
    const correct = made.filter(({ key, right }) => this.progress.predictions[key] === right);
    this.#ending.hidden = Boolean(this.stop);
    this.#score.textContent = t(made.length ? "course.finished.score" : "course.finished", { right: correct.length, made: made.length });
  }

  /**
   * Go to a term or else a section, past any prediction before it. An unknown section stands for the beginning.
   * @param {string} section
   * @param {string | null} term
   */
  openAt(section, term) {
    const { blocks } = this.chapter;
    const word = [...this.element.querySelectorAll("em, strong")].find(({ textContent }) => textContent === term);
    const index = Math.max(0, this.views.findIndex(({ block, element }) => (word ? element.contains(word) : block.section === section)));
    word?.classList.add("looked-up");
    this.#passed = blocks.slice(0, index);
    this.#isLookUp = Boolean(word);
    this.draw();
    if (index) this.views[index].element.scrollIntoView();
    else this.#scroller.scrollTo(0, 0);
    this.attendTo(blocks[index]);
  }

  /** @param {string} section Where the reader left off. Unlike a link, that leads past no prediction. */
  reopenAt(section) {
    const isShown = this.#shownViews.some(({ block }) => block.section === section);
    this.openAt(isShown ? section : this.stop?.section ?? "", null);
  }

  /** Return to the current block, after the page was out of sight. */
  resume() {
    this.draw();
    this.#viewOf(this.current).element.scrollIntoView({ block: "center" });
    this.attendTo(this.current);
  }

  /** @param {Block} block It becomes current, wherever it stands on the screen. */
  attendTo(block) {
    this.current = block;
    this.#chosenTop = this.#topOf(block);
    this.#noteFinish();
    this.screen.followReading();
  }

  /** @param {object} options For `focus`. */
  focusCurrent(options = {}) {
    const view = this.#viewOf(this.current);
    view.element.tabIndex = -1;
    (view instanceof StepView && !view.button.disabled ? view.button : view.element).focus({ preventScroll: true, ...options });
  }

  onScroll() {
    if (!this.element.offsetParent) return;
    this.#noteFinish();
    if (this.#chosenTop === null || Math.abs(this.#topOf(this.current) - this.#chosenTop) > SCROLL_SLACK_PX) {
      const line = this.#readingLine;
      this.#chosenTop = null;
      this.current = this.#shownViews.findLast(({ block }) => this.#topOf(block) <= line)?.block ?? this.chapter.blocks[0];
    }
    this.screen.followReading();
  }

  /**
   * @param {Prediction} prediction
   * @param {number} choice
   */
  predict(prediction, choice) {
    this.progress.predictions[prediction.key] = choice;
    this.progress.save();
    this.#continueAfter(prediction);
  }

  /** @param {StepView} view */
  async play(view) {
    const { block } = view;
    if (view.isPlaying) return;
    view.isPlaying = true;
    view.draw();
    if (!view.skip.hidden) view.skip.focus({ preventScroll: true });
    if (view.hasEvents) {
      const playing = this.screen.playStep(view);
      if (phone.matches) view.button.scrollIntoView();
      this.attendTo(block);
      await playing;
    }
    this.#showEvidence(view);
  }

  /** @param {StepView} view */
  skipPlayback(view) {
    this.screen.app.stage.player.end();
    this.#showEvidence(view);
  }

  /** @param {StepView} view */
  #showEvidence(view) {
    if (!view.isPlaying) return;
    const hasFocus = view.element.contains(document.activeElement);
    view.isPlaying = false;
    this.progress.played.add(view.block.key);
    this.progress.save();
    this.draw();
    if (hasFocus) view.evidence.focus({ preventScroll: true });
    if (this.current !== view.block || !this.element.offsetParent) return; // the reader has gone on
    if (phone.matches) {
      if (view.hasEvents) this.screen.app.stage.reveal();
      else view.evidence.scrollIntoView({ block: "nearest" });
    } else { // as much of the explanation and the verdict as fits below the step
      this.#viewOf(view.block, 2).element.scrollIntoView({ block: "nearest" });
      view.element.scrollIntoView({ block: "nearest" });
    }
    this.attendTo(view.block);
  }

  /**
   * Tab goes on from the text on the screen. Backwards it then leaves for the picture, which scrolling would change.
   * @param {KeyboardEvent} event The browser moves the focus afterwards, from wherever it is by then.
   */
  #onTab({ key, shiftKey, target }) {
    if (key !== "Tab" || phone.matches) return;
    const focused = /** @type {HTMLElement} */ (target);
    const { top, height } = this.#window;
    /** @param {Element} part */
    const isOnScreen = (part) => {
      const box = part.getBoundingClientRect();
      return box.height > 0 && box.bottom > top && box.top < top + height;
    };
    const stops = [...this.element.querySelectorAll("a[href], button:enabled, summary")].filter(isOnScreen);
    const hasEarlierStop = stops.some((stop) => stop.compareDocumentPosition(focused) & Node.DOCUMENT_POSITION_FOLLOWING);
    if (shiftKey && !(hasEarlierStop && isOnScreen(focused))) {
      this.element.focus({ preventScroll: true });
    } else if (!shiftKey && (focused === this.element || !isOnScreen(focused))) {
      const first = this.#shownViews.find(({ element }) => isOnScreen(element))?.element;
      first?.setAttribute("tabindex", "-1");
      first?.focus({ preventScroll: true });
    }
  }

  /** @param {Block[]} blocks */
  #skip(blocks) {
    const { stop = this.current } = this;
    this.progress.skip(blocks);
    this.#continueAfter(stop);
  }

  /** @param {Block} block */
  #continueAfter(block) {
    const next = this.#viewOf(block, 1);
    this.draw();
    next.element.scrollIntoView({ block: "center" });
    this.attendTo(next.block);
    this.focusCurrent();
  }

  #noteFinish() {
    const { id } = this.chapter;
    const { top, height } = this.#window;
    if (this.stop || this.#isLookUp || this.progress.finished.has(id)) return;
    if (this.#ending.getBoundingClientRect().top > top + height) return;
    this.progress.finished.add(id);
    this.progress.save();
  }

  /**
   * Once a step has been played or its output is being read, it shows its result.
   * So does the text that leads up to a section's first step. A diagram of messages is shown unplayed, unless it is an answer.
   * @param {Block} block
   */
  #pictureOf(block) {
    const steps = this.views.filter((view) => view instanceof StepView).filter((view) => view.block.section === block.section);
    const step = steps.find((view) => view.block === block) ?? steps[0];
    if (!step?.hasEvents || step.block.picture !== block.picture) return block.picture;
    const isOutputRead = step.block === block && block !== this.stop && step.evidence.getBoundingClientRect().top <= this.#readingLine;
    const isDiagram = /** @type {LabPicture} */ (this.chapter.pictures[Number(step.block.result)]).subject === "messages";
    return isOutputRead || (isDiagram && !step.block.prediction) || step.isPlaying || this.progress.played.has(step.block.key) ? step.block.result : block.picture;
  }

  /** @param {Block} block */
  #viewOf(block, offset = 0) {
    return this.views[this.chapter.blocks.indexOf(block) + offset];
  }

  /** @param {Block} block */
  #topOf(block) {
    return this.#viewOf(block).element.getBoundingClientRect().top;
  }

  get #readingLine() {
    const { top, height } = this.#window;
    return top + Math.min(height * READING_LINE, this.#scroller.scrollTop); // it begins at the title
  }

  get #shownViews() {
    return this.stop ? this.views.slice(0, this.chapter.blocks.indexOf(this.stop) + 1) : this.views;
  }

  get #scroller() {
    return phone.matches ? document.documentElement : this.element;
  }

  /** The part of the screen in which the text is visible. */
  get #window() {
    return phone.matches ? { top: 0, height: innerHeight } : this.element.getBoundingClientRect();
  }
}
