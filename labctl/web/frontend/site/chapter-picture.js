// The large pane beside a chapter: the stage with one of the chapter's labs, or a figure.
/** @import {ChapterRecording, FigurePicture, LabPicture, Picture} from "./chapter-types.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { el } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { STORY, Timeline } from "../core/timeline.js";
import { commandsOf } from "./workbench.js";

/** @param {FigurePicture} picture */
export const figureImage = ({ url, alt, width, height }) => el("img", { src: url, alt, width, height });

/**
 * The position at which a picture rests.
 * @param {LabPicture} picture
 * @param {ChapterRecording} recording
 */
function restingPosition({ link, started, step }, { labs, moments }) {
  if (!started) return 0;
  return step ? moments[step] : labs[link].end;
}

export class ChapterPicture {
  #figure = el("div", { id: "figure" });
  /** @type {Picture | null} */
  #wanted = null;
  #pauseNote = el("span", { id: "key-moment", hidden: true });
  /** @type {number | null} The position of the key moment, if its step goes on after it. */
  #pausedAt = null;

  /** @param {CourseScreen} screen */
  constructor(screen) {
    this.screen = screen;
    this.stage = screen.app.stage;
    this.stage.transport.element.append(this.#pauseNote);
    this.stage.player.addEventListener("change", () => this.#drawPauseNote());
  }

  /** Take over the stage. It is empty until a picture is shown, and a touch begins an experiment. */
  enter() {
    const experiment = () => this.screen.startExperiment([], this.#wanted?.kind === "lab" ? this.#wanted : undefined);
    this.stage.configure({
      invites: true,
      onTouch: ({ kind }) => (kind === "link" ? undefined : experiment),
      idleCaption: () => t("course.follows"),
    });
    this.stage.load({ voters: [], observers: [] });
  }

  leave() {
    this.#want(null);
  }

  /**
   * @param {string} chapter
   * @param {Picture} picture
   */
  async show(chapter, picture) {
    if (picture === this.#wanted) return;
    this.#want(picture);
    if (picture.kind !== "lab") return;
    const recording = await this.#recordingFor(chapter, picture);
    if (recording) this.#rest(picture, recording);
  }

  /**
   * Play a step up to its key moment. Resolves there, or when the reader has moved on.
   * @param {string} chapter
   * @param {LabPicture[]} pictures The step's start and its key moment.
   * @param {() => boolean} isSkipped Asked when the recording has arrived.
   */
  async play(chapter, [start, moment], isSkipped) {
    const { player } = this.stage;
    this.#want(moment);
    const recording = await this.#recordingFor(chapter, moment);
    if (!recording) return;
    this.#load(moment, recording, restingPosition(start, recording), restingPosition(moment, recording));
    const { timeline } = player;
    if (!isSkipped()) {
      player.play();
      await player.reachedEnd();
    }
    if (this.#wanted === moment && player.timeline === timeline) this.#rest(moment, recording);
  }

  /** @param {Picture | null} picture */
  #want(picture) {
    const { stage } = this;
    if (stage.player.playing) stage.player.end();
    this.#wanted = picture;
    this.#pausedAt = null;
    this.#drawPauseNote();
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
   * Null if the download has failed, or if the reader has moved on meanwhile.
   * @param {string} chapter
   * @param {LabPicture} picture
   */
  async #recordingFor(chapter, picture) {
    const recording = await this.screen.recordings.load(chapter);
    if (this.#wanted !== picture) return null;
    this.stage.notify(recording ? "" : t("course.unavailable"));
    return recording;
  }

  /**
   * Show a picture at rest. The controls reach the remainder of its step.
   * @param {LabPicture} picture
   * @param {ChapterRecording} recording
   */
  #rest(picture, recording) {
    const end = picture.started ? recording.labs[picture.link].end : 0;
    this.#load(picture, recording, restingPosition(picture, recording), end);
    const { timeline, position } = this.stage.player;
    this.#pausedAt = timeline.stops(STORY, position).length ? position : null;
    this.#drawPauseNote();
  }

  #drawPauseNote() {
    const { position, playing } = this.stage.player;
    if (playing || position !== this.#pausedAt) this.#pausedAt = null; // the reader has taken over
    this.#pauseNote.hidden = this.#pausedAt === null;
    this.#pauseNote.textContent = t("course.paused");
  }

  /**
   * @param {LabPicture} picture
   * @param {ChapterRecording} recording
   * @param {number} position
   * @param {number} end Of the timeline.
   */
  #load({ link, subject, step }, { labs, runs, diagrams }, position, end) {
    const { stage } = this;
    const { run, voters, observers } = labs[link];
    const hasOnlyStarted = !step && commandsOf(link).length === 1;
    stage.player.start = hasOnlyStarted ? position : -1; // the text is not about the last server's arrival
    stage.options.transport = Boolean(step); // any other picture only sets the scene
    stage.setSubject(subject === "clients" ? "clients" : "servers");
    stage.setDepth(STORY);
    stage.player.load(new Timeline({ voters, observers, entries: runs[run].slice(0, end) }), position);
    if (subject !== "messages") return;
    stage.openView("diagram");
    stage.diagram.setDiagram(diagrams[step][language()]);
  }
}
