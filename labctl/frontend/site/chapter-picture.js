// The large pane beside a chapter: the stage with one of the chapter's labs, or a figure.
/** @import {FigurePicture, LabPicture, Picture} from "./chapter-types.js" */
/** @import {Workbench} from "./workbench.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { Timeline } from "../core/timeline.js";
import { ChapterRuns } from "./chapter-runs.js";
import { commandsOf } from "./workbench.js";

/** @param {FigurePicture} picture */
export const figureImage = ({ url, alt, width, height }) => el("img", { src: url, alt, width, height });

export class ChapterPicture {
  #figure = el("div", { id: "figure" });
  /** @type {Picture | null} */
  #wanted = null;
  /** The link of the lab on the stage. */
  #link = "";

  /** @param {Workbench} bench */
  constructor(bench) {
    this.bench = bench;
    this.stage = bench.stage;
    this.runs = new ChapterRuns(bench.lab.app.session);
  }

  /** Take over the stage, without moves. */
  enter() {
    this.stage.configure({
      transport: true,
      details: true,
      live: true,
      fetchView: (name) => this.#fetchView(name),
      idleCaption: () => t("course.follows"),
    });
    this.stage.setSubject("servers");
    this.stage.load(this.bench.openings[0].recording);
  }

  leave() {
    this.#want(null);
  }

  /**
   * @param {Picture} picture
   * @param {Picture} [next] It is prepared meanwhile.
   */
  async show(picture, next) {
    if (picture === this.#wanted) return;
    this.#want(picture);
    const isWanted = () => this.#wanted === picture;
    if (picture.kind === "lab") {
      const timeline = await this.#timeline(picture, isWanted);
      if (timeline && isWanted()) this.#load(picture, timeline);
    }
    if (next?.kind === "lab") this.runs.recording(next.link, isWanted);
  }

  /**
   * Play what happens between two pictures. Resolves at the end, or when the reader has moved on.
   * @param {LabPicture} before
   * @param {LabPicture} after
   * @param {() => boolean} isSkipped Asked when both are ready.
   */
  async play(before, after, isSkipped) {
    const { player } = this.stage;
    this.#want(after);
    const isWanted = () => this.#wanted === after;
    const [start, timeline] = await Promise.all([before, after].map((picture) => this.#timeline(picture, isWanted)));
    if (!start || !timeline || !isWanted()) return;
    this.#load(after, timeline, isSkipped() ? timeline.last : start.last);
    if (!player.atEnd) player.play();
    await player.reachedEnd();
  }

  /** @param {string} name */
  async #fetchView(name) {
    const { element } = this.stage;
    element.setAttribute("aria-busy", "true");
    const view = await this.runs.view(this.#link, name);
    element.removeAttribute("aria-busy");
    return view;
  }

  /** @param {Picture | null} picture */
  #want(picture) {
    const { stage } = this;
    if (stage.player.playing) stage.player.end();
    this.#wanted = picture;
    stage.overlay.replaceChildren();
    stage.element.hidden = picture?.kind === "figure";
    if (picture?.kind === "figure") {
      this.#figure.replaceChildren(figureImage(picture));
      stage.element.after(this.#figure);
    } else {
      this.#figure.remove();
    }
  }

  /**
   * @param {LabPicture} picture
   * @param {() => boolean} isWanted
   */
  async #timeline({ link, started }, isWanted) {
    if (!this.runs.has(link)) this.bench.drawLoading(t("course.loading"));
    const recording = await this.runs.recording(link, isWanted);
    return recording && new Timeline(started ? recording : { ...recording, entries: [] });
  }

  /**
   * @param {LabPicture} picture
   * @param {Timeline} timeline
   */
  #load({ link, subject }, timeline, position = timeline.last) {
    const hasOnlyStarted = commandsOf(link).length === 1 && position === timeline.last;
    this.stage.player.start = hasOnlyStarted ? position : -1; // the text is not about the last server's arrival
    this.stage.suggestSubject(subject, "course");
    this.#link = link;
    this.stage.overlay.replaceChildren();
    this.stage.player.load(timeline, position);
  }
}
