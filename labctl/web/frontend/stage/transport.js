// The playback controls under the picture.
/** @import {Pace, Player} from "../core/player.js" */
import { button, el, fill, icon } from "../core/dom.js";
import { local, t } from "../core/i18n.js";

/** @type {Pace[]} */
export const PACE_NAMES = ["slow", "normal", "fast"];

export class Transport {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** @type {number[]} The position for each value of the slider. */
    this.positions = [];
    this.playButton = button({ id: "play" }, () => player.toggle());
    this.slider = el("input", {
      id: "seek", type: "range", min: 0, "data-label": "seek",
      oninput: (event) => player.seek(this.positions[event.target.valueAsNumber]),
    });
    this.pace = el("select", {
      id: "pace", "data-label": "speed",
      onchange: (event) => player.setPace(event.target.value),
    }, ...PACE_NAMES.map((name) => el("option", { value: name, "data-text": `pace.${name}` })));
    this.element = el("nav", { class: "transport", "data-label": "transport" },
      button({ id: "back", "data-label": "back" }, () => player.back(), icon("back")),
      this.playButton,
      button({ id: "forward", "data-label": "forward" }, () => player.forward(), icon("forward")),
      this.slider,
      button({ id: "last", "data-label": "last" }, () => player.end(), icon("end")),
      this.pace);
  }

  draw() {
    const { timeline, depth, position, playing, pace, caption } = this.player;
    // The last stop stands for the end: nothing after it is worth a step.
    this.positions = [timeline.first, ...timeline.stops(depth)];
    const value = this.positions.findLastIndex((stop) => stop <= position);
    this.positions[this.positions.length - 1] = timeline.last;
    this.slider.max = String(this.positions.length - 1);
    this.slider.value = String(value);
    this.slider.setAttribute("aria-valuetext", local(caption?.what) || t("begin"));
    this.pace.value = pace;
    this.playButton.setAttribute("aria-label", t(playing ? "pause" : "play"));
    fill(this.playButton, icon(playing ? "pause" : "play"));
  }
}
