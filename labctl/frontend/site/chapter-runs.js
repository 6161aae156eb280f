// Runs a chapter's commands in Python, apart from every lab of the reader's.
/** @import {Recording} from "../core/types.js" */
/** @import {Step} from "./chapter-types.js" */
/** @import {Job, Session, Span} from "./session.js" */

const RECORDINGS_MAX = 24; // more than a chapter has

export class ChapterRuns {
  /** @type {Map<string, Recording>} By link. */
  #recordings = new Map();

  /** @param {Session} session */
  constructor(session) {
    this.session = session;
  }

  /** @param {string} link */
  has(link) {
    return this.#recordings.has(link);
  }

  /**
   * @param {string} link
   * @param {() => boolean} isWanted Asked when Python is free: the reader may have scrolled on.
   */
  async recording(link, isWanted) {
    if (this.has(link)) return this.#recordings.get(link);
    await this.#queue(async (job) => {
      if (this.has(link) || !isWanted()) return;
      const servers = await follow(job, link);
      this.#recordings.set(link, { ...servers, ...await job.request("window") });
      const [oldest] = this.#recordings.keys();
      if (this.#recordings.size > RECORDINGS_MAX) this.#recordings.delete(oldest);
    });
    return this.#recordings.get(link);
  }

  /**
   * For `StageOptions.fetchView`.
   * @param {string} link
   * @param {string} name
   */
  async view(link, name) {
    let view = null;
    await this.#queue(async (job) => {
      await follow(job, link);
      view = await job.request(name);
    });
    return view;
  }

  /**
   * All that a step's commands print.
   * @param {Step} step
   * @param {number} columns
   */
  async output(step, columns) {
    /** @type {Span[]} */
    const spans = [];
    await this.#queue(async (job) => {
      await follow(job, step.link);
      for (const { line } of [...step.setup, ...step.commands]) {
        const result = await job.request("do", { line, columns, forCard: true });
        spans.push([`$ labctl ${line}\n`, "bold blue"], ...result.spans);
      }
    });
    return spans;
  }

  /** @param {(job: Job) => unknown} work */
  #queue(work) {
    return this.session.queue(work, { owner: "chapter", onError: (message) => this.session.stage.notify(message) });
  }
}

/**
 * Make a link's lab and read its events.
 * @param {Job} job
 * @param {string} link
 */
async function follow(job, link) {
  await job.request("follow", { link, asTyped: true });
  const { voters, observers } = await job.request("events");
  return { voters, observers };
}
