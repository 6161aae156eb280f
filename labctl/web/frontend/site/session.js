// The one simulated lab in this tab's Python, and its connection to the stage.
// Screens take turns using it; everything they ask of Python goes through `queue`.
/** @import {Stage} from "../stage/stage.js" */
/** @import {Python} from "./python.js" */
import { byId } from "../core/dom.js";
import { onLanguageChange, t } from "../core/i18n.js";
import { Timeline } from "../core/timeline.js";

/** @typedef {[string, string]} Span Text, and the names of its styles. */

/**
 * @typedef {object} Job What a job can do.
 * @property {boolean} fresh Python does not hold this screen's lab: another screen has used it, or it has restarted.
 * @property {() => boolean} isCurrent False once the reader has gone to another address.
 * @property {(target: string, body?: object) => Promise<any>} request Call a handler of `Tab`.
 * @property {(options?: {from?: number}) => Promise<string>} show Put the lab on the stage, and return its link. New
 *   events play; after a reset or an undo it shows the present, or plays from position `from`.
 */

export class Session {
  /** Settles when all queued jobs have ended. */
  idle = Promise.resolve();
  #jobs = 0;
  #screen = "";
  #owner = "";
  #visit = 0;
  /** Identifies the numbering of the entries on the stage. */
  #boot = "";

  /**
   * @param {Python} python
   * @param {Stage} stage
   */
  constructor(python, stage) {
    this.python = python;
    this.stage = stage;
    onLanguageChange(() => this.#setStatus(document.body.dataset.status ?? "loading"));
  }

  /**
   * The router calls this: earlier jobs may finish, but no longer draw.
   * @param {string} screen
   */
  enter(screen) {
    this.#screen = screen;
    this.#visit++;
    this.#boot = "";
  }

  /**
   * Run a job after the earlier ones. An error is shown on the stage, and to `onError`.
   * @param {(job: Job) => unknown} work
   * @param {{owner?: string, onError?: (message: string) => void}} options `owner`: the screen whose lab it needs.
   */
  queue(work, { owner = this.#screen, onError } = {}) {
    const visit = this.#visit;
    const isCurrent = () => visit === this.#visit && owner === this.#screen;
    document.body.dataset.busy = String(++this.#jobs);
    this.idle = this.idle.then(async () => {
      if (!this.python.running) {
        this.#owner = "";
        await this.python.start();
        await this.python.request("rows");
        this.#setStatus("ready");
      }
      const fresh = this.#owner !== owner;
      this.#owner = owner;
      await work({
        fresh,
        isCurrent,
        request: (target, body) => this.python.request(target, body),
        show: (options) => this.#show(isCurrent, options?.from),
      });
    }).catch((error) => {
      const message = error.message.trim().split("\n").pop();
      if (document.body.dataset.status !== "ready") this.#setStatus("failed");
      if (isCurrent()) this.stage.notify(message);
      onError?.(message);
    }).finally(() => {
      document.body.dataset.busy = String(--this.#jobs);
    });
    return this.idle;
  }

  /**
   * For `StageOptions.fetchView`.
   * @param {string} view
   */
  async fetchView(view) {
    await this.idle;
    return this.python.running ? this.python.request(view) : null;
  }

  /** While nothing else is asked, let Python load the commands that the start did not need. */
  async warmUp() {
    do {
      while (this.#jobs) await this.idle;
    } while (this.python.running && (await this.python.request("prepare")));
  }

  /**
   * @param {() => boolean} isCurrent
   * @param {number | undefined} from
   */
  async #show(isCurrent, from) {
    const { player } = this.stage;
    const seen = player.timeline.last;
    const continues = Boolean(this.#boot);
    const news = await this.python.request(`events?after=${this.#boot}-${seen}`);
    const recent = news.entries ? null : await this.python.request("window");
    if (!isCurrent()) return news.link;
    if (recent) {
      // After `up` or `add` the numbering is new, and what the reader has not seen plays.
      const shown = from ?? (continues ? seen : Infinity);
      const known = Math.max(0, shown - recent.before);
      if (!continues) performance.mark("live"); // for bench/site.py
      this.#boot = recent.boot;
      player.load(new Timeline({ ...recent, entries: recent.entries.slice(0, known) }));
      news.entries = recent.entries.slice(known);
    }
    this.stage.setStepping(news.waiting);
    player.append(news.entries);
    player.timeline.nowMs = news.nowMs;
    this.stage.draw();
    return news.link;
  }

  /** @param {string} status loading, ready or failed */
  #setStatus(status) {
    document.body.dataset.status = status;
    byId("status").textContent = t(`link.${status}`);
  }
}
