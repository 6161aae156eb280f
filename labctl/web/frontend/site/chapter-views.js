// Draws each kind of block in a chapter.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {Block, Chapter, Figure, FigurePicture, Outcome, Place, Prediction} from "./chapter-types.js" */
import { button, el, singleClick } from "../core/dom.js";
import { figureImage } from "./chapter-picture.js";
import { StepView } from "./chapter-step.js";

/** @typedef {{block: Block, element: HTMLElement, draw?: () => void}} BlockView `draw` shows the reader's progress. */

/** @param {Place} place */
export const addressOf = ({ chapter, section }) => `course=${chapter}${section && `&section=${section}`}`;

/**
 * @param {Block} block
 * @param {ChapterPage} page
 * @returns {BlockView}
 */
export function viewOf(block, page) {
  switch (block.kind) {
    case "heading": {
      const href = `#${addressOf({ chapter: page.chapter.id, section: block.section })}`;
      return { block, element: el("h3", {}, el("a", { href }, block.text)) };
    }
    case "figure": return figureView(block, page);
    case "prediction": return predictionView(block, page);
    case "outcome": return outcomeView(block, page);
    case "step": return new StepView(block, page);
    default: return { block, element: withHtml(el("div"), block.html) };
  }
}

/**
 * @param {HTMLElement} element
 * @param {string} html Our own, rendered when the site was built.
 */
const withHtml = (element, html) => Object.assign(element, { innerHTML: html });

/** @param {Chapter} chapter Its headings and paragraphs, to look things up in. */
export function textOf({ title, blocks }) {
  const text = blocks.filter((block) => block.kind === "heading" || block.kind === "prose");
  return [el("h2", {}, title), ...text.map((block) => (block.kind === "heading" ? el("h3", {}, block.text) : withHtml(el("div"), block.html)))];
}

/**
 * @param {Figure} block
 * @param {ChapterPage} page
 */
function figureView(block, page) {
  const picture = /** @type {FigurePicture} */ (page.chapter.pictures[block.picture]);
  const thumbnail = button({}, () => page.attendTo(block), figureImage(picture));
  return { block, element: el("figure", {}, thumbnail, withHtml(el("figcaption"), block.caption)) };
}

/**
 * @param {Prediction} block
 * @param {ChapterPage} page
 */
function predictionView(block, page) {
  const buttons = block.choices.map((label, choice) => button({}, singleClick(() => page.predict(block, choice)), label));
  const draw = () => {
    const chosen = page.progress.predictions[block.key];
    buttons.forEach((choice, index) => {
      choice.disabled = chosen !== undefined;
      choice.setAttribute("aria-pressed", String(index === chosen));
    });
  };
  return { block, draw, element: el("div", { class: "prediction", role: "group", "aria-label": block.question }, ...buttons) };
}

/**
 * @param {Outcome} block
 * @param {ChapterPage} page
 */
function outcomeView(block, page) {
  const { question } = page.predictions[block.prediction];
  const verdict = el("b");
  const element = el("p", { class: "outcome" }, el("small", {}, question), " ", verdict);
  const draw = () => {
    const { result, text } = page.verdictOn(block.prediction);
    for (const name of ["right", "wrong"]) element.classList.toggle(name, name === result);
    verdict.textContent = text;
  };
  return { block, draw, element };
}
