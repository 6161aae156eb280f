// What the reader has done in the course. It only ever grows, so that two tabs can share it.
/** @import {Block, Chapter} from "./chapter-types.js" */
import { readSetting, writeSetting } from "./storage.js";

export class CourseProgress {
  /** @type {Set<string>} The chapters that were read to their end. */
  finished = new Set();
  /** @type {Record<string, number>} The reader's choice for each prediction. */
  predictions = {};
  /** @type {Set<string>} The predictions at which a chapter no longer stops. */
  skipped = new Set();
  /** @type {Set<string>} The steps that have been played. */
  played = new Set();

  constructor() {
    this.load();
  }

  /** Take in what any tab has saved. The first answer to a prediction stands. */
  load() {
    this.predictions = { ...this.predictions, ...readSetting("predictions") };
    for (const [name, keys] of this.#sets) {
      for (const key of readSetting(name) ?? []) keys.add(key);
    }
  }

  save() {
    this.load();
    writeSetting("predictions", this.predictions);
    for (const [name, keys] of this.#sets) writeSetting(name, [...keys]);
  }

  /**
   * The block after which the text would give an answer away: an open prediction, or a step that decides it.
   * @param {Chapter} chapter
   * @param {Block[]} passed A link has led past these, which counts only for this visit.
   */
  stopIn(chapter, passed = []) {
    if (this.finished.has(chapter.id)) return undefined;
    const ignored = ["", ...passed.map((block) => this.#predictionAwaitedAt(block))];
    return chapter.blocks.find((block) => !ignored.includes(this.#predictionAwaitedAt(block)));
  }

  /** @param {Block[]} blocks The chapter will not stop at any of these. */
  skip(blocks) {
    for (const block of blocks) {
      const prediction = this.#predictionAwaitedAt(block);
      if (prediction) this.skipped.add(prediction);
    }
    this.save();
  }

  /** @param {Block} block */
  #predictionAwaitedAt(block) {
    let key = "";
    if (block.kind === "prediction" && !(block.key in this.predictions)) key = block.key;
    if (block.kind === "step" && !this.played.has(block.key)) key = block.prediction;
    return this.skipped.has(key) ? "" : key;
  }

  /** Each with the name of its setting. */
  get #sets() {
    return Object.entries({ "chapters finished": this.finished, "predictions skipped": this.skipped, "steps played": this.played });
  }
}
