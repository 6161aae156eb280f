// What the Course and Lab screens have in common: a lab on the stage, its terminal, and its list of events.
/** @import {Recording} from "../core/types.js" */
/** @import {Lab} from "./lab.js" */
import { commandLine } from "../core/commands.js";
import { button, el, fill } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { EventList } from "../stage/event-list.js";
import { standardMoves } from "../stage/moves.js";
import { shareLink } from "./share.js";

/** @typedef {{link: string, recording: Recording}} Opening A link whose picture is known without Python. */

/** @param {string} link */
export const commandsOf = (link) => new URLSearchParams(link).getAll("do");

/**
 * A button for the header.
 * @param {string} id Also its phrase.
 * @param {() => unknown} action
 */
export const tool = (id, action) => button({ id, class: "plain", "data-text": id }, action);

export class Workbench {
  /** @type {HTMLElement | null} Shown in place of the picture. */
  cover = null;

  /**
   * @param {Lab} lab
   * @param {HTMLElement} [pane] The screen's own; the events are folded below it.
   */
  constructor(lab, pane) {
    this.lab = lab;
    this.stage = lab.app.stage;
    this.events = el("details", { id: "events" }, el("summary", { "data-text": "story" }), new EventList(this.stage).element);
    this.panel = el("div", { class: "panes" }, pane, this.events);
    this.tools = el("div", { class: "buttons" },
      tool("undo", () => lab.run("labctl undo", { quiet: true })),
      tool("copy", () => this.#copyLink()),
      tool("export", () => lab.run("labctl export --format html -o story.html", { download: true, quiet: true })));
    lab.addEventListener("change", () => lab.isOnStage && this.drawEmpty());
  }

  /** @returns {Opening[]} The first is a new lab. */
  get openings() {
    return this.lab.app.data.openings;
  }

  /**
   * Take over the stage. Until Python has the lab, it shows the recorded picture that is closest to a link.
   * @param {string} link
   * @returns {Opening}
   */
  enter(link) {
    const { lab, stage } = this;
    stage.configure({
      transport: true,
      details: true,
      live: true,
      fixedMoves: true,
      moves: standardMoves,
      onMove: (move) => lab.run(commandLine(move.args), { quiet: true }),
      fetchView: (view) => lab.app.session.fetchView(view),
    });
    this.cover = null;
    lab.planned = [];
    const commands = commandsOf(link);
    const prefixes = this.openings.filter((opening) => commandsOf(opening.link).every((command, index) => command === commands[index]));
    const closest = prefixes.sort((a, b) => b.link.length - a.link.length)[0] ?? this.openings[0];
    stage.load(closest.recording);
    stage.suggestSubject("servers", lab.owner); // until a chapter or an exercise chooses
    this.drawLoading(t("link.loading"));
    return closest;
  }

  /**
   * Put the selected lab on the stage.
   * @param {() => void} onShown Not called if the reader has gone elsewhere.
   * @param {number} [from] Play from this position, instead of showing the present.
   */
  async show(onShown, from) {
    const { lab, stage } = this;
    if (lab.saved?.preview) stage.load(lab.saved.preview);
    if (lab.saved) this.drawLoading(t("loading.saved"), lab.saved.history.slice(-1));
    const loading = stage.overlay.firstElementChild;
    await lab.queue(async (job) => {
      await lab.show(job, from);
      if (!job.isCurrent()) return;
      this.drawEmpty();
      onShown();
    });
    loading?.remove();
  }

  /**
   * @param {string} title
   * @param {string[]} commands
   */
  drawLoading(title, commands = []) {
    this.stage.overlay.replaceChildren(el("div", { id: "loading", role: "status" },
      el("b", {}, title), el("code", {}, commands.join(" · ")), el("progress", { "aria-label": t("link.loading") })));
  }

  drawEmpty() {
    const start = button({ id: "up", class: "primary", "data-text": "empty.up" }, () => this.lab.run("labctl up"), t("empty.up"));
    const empty = el("div", { class: "cover" }, el("p", { "data-text": "empty" }, t("empty")), !this.lab.exercise && start); // an exercise says how many to start
    fill(this.stage.overlay, this.cover ?? (!this.stage.player.timeline.sids.length && empty));
  }

  /** @param {boolean} isOffered */
  offerMoves(isOffered) {
    this.stage.options.moves = isOffered ? standardMoves : undefined;
    this.stage.draw();
  }

  #copyLink() {
    const { lab } = this;
    lab.queue(async (job) => {
      const { link, spans } = await job.request("link", { columns: lab.terminal.columnsIn() });
      if (link) {
        await shareLink(link, t("copy.why"));
      } else {
        lab.terminal.print(spans);
        lab.terminal.unfold();
      }
    });
  }
}
