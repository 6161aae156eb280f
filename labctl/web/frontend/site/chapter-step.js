// A step of a chapter: one button, and the book's transcript if the text discusses it.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {Command, Step} from "./chapter-types.js" */
import { button, el, singleClick } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { printout, spanElement } from "./terminal.js";

/**
 * The book's lines are wider than the page, so each wraps within its last column.
 * @param {string} line Indented columns are a table's, unless they narrate. A result has no columns.
 */
function outputLine(line) {
  const [, columns = "", lastColumn] = /^ {0,2}((?![✓✗!]).*\S {2,})?(.*)$/.exec(line) ?? [];
  const isTableRow = columns && /^ {2}(?!t\+)\S/.test(line);
  return el("div", { class: isTableRow ? "line row" : "line" }, spanElement([columns, "columns"]), el("span", {}, lastColumn));
}

/** @param {Command} command */
const commandWithOutput = ({ line, shown }) => [el("div", { class: "command" }, `labctl ${line}`), ...shown.map(outputLine)];

/** @param {HTMLElement[]} lines */
const transcript = (lines) => el("div", { class: "transcript", tabindex: 0 }, ...lines);

export class StepView {
  isPlaying = false;
  #prediction = el("span");
  #tick = el("span", { class: "tick", "aria-hidden": true });
  /** On a phone, the stage stands here. */
  slot = el("div", { class: "slot" });

  /**
   * @param {Step} block
   * @param {ChapterPage} page
   */
  constructor(block, page) {
    const [decisive, ...others] = block.commands;
    const hasOutput = block.commands.some(({ shown }) => shown.length); // or else the picture is the evidence
    const onButton = hasOutput ? [decisive] : block.commands;
    this.block = block;
    this.page = page;
    const isFolded = this.hasEvents && !block.is_discussed;
    const more = isFolded && onButton.length < block.commands.length ? "; …" : "";
    this.button = button({ class: "action" }, singleClick(() => page.play(this)),
      this.#tick, el("b", {}, block.label), " ", ...onButton.map(({ line }) => el("code", {}, `labctl ${line}${more}`)));
    this.skip = button({ class: "plain skip" }, () => page.skipPlayback(this), t("skip-playback"));
    this.evidence = el("div", { class: "evidence", tabindex: -1 },
      hasOutput && transcript([...decisive.shown.map(outputLine), ...others.flatMap(commandWithOutput)]), this.#wholeOutput());
    this.element = el("div", { class: "step", "data-folded": isFolded },
      block.question && el("p", { class: "asked" }, el("b", {}, block.question), " ", this.#prediction),
      block.setup.length > 0 && el("div", { class: "setup" },
        el("small", {}, t("course.setup")), transcript(block.setup.flatMap(commandWithOutput))),
      this.button, this.slot, this.skip, this.evidence);
  }

  /** Commands such as `status` only look at the lab. */
  get hasEvents() {
    return this.block.result !== null && this.block.result !== this.block.picture;
  }

  draw() {
    const { block, page } = this;
    const isIdle = !this.hasEvents && page.stop !== block; // it has nothing to play or to uncover
    const wasPlayed = isIdle || page.progress.played.has(block.key);
    const answer = page.answerTo(block.prediction);
    this.#prediction.textContent = answer ? t("course.predicted", { answer }) : "";
    this.#tick.hidden = isIdle;
    this.#tick.textContent = wasPlayed ? "✓" : "▶";
    this.button.classList.toggle("played", wasPlayed);
    this.button.disabled = isIdle;
    this.evidence.classList.toggle("withheld", page.stop === block);
    this.skip.hidden = !(this.isPlaying && page.stop === block);
  }

  /** A command without a lab may run for minutes, and the terminal can stop it. */
  #wholeOutput() {
    const { block, page: { chapter, screen } } = this;
    if (!block.link) {
      const lines = block.commands.map(({ line }) => `labctl ${line}`);
      return button({ class: "plain skip" }, () => screen.startExperiment(lines), t("course.run-aside"));
    }
    const output = el("div");
    const fold = el("details", {}, el("summary", {}, t("course.whole-output")), output);
    fold.addEventListener("toggle", async () => {
      const recording = await screen.recordings.load(chapter.id);
      output.replaceChildren(recording ? printout(recording.outputs[block.key][language()]) : t("course.unavailable"));
    });
    return fold;
  }
}
