// Whether the reader has seen a command's events, so that no verdict comes before its picture.
// It fires "end" when the picture has shown them all.
/** @import {Stage} from "../stage/stage.js" */

export class Playback extends EventTarget {
  isOver = true;

  /** @param {Stage} stage */
  constructor(stage) {
    super();
    this.stage = stage;
    stage.player.addEventListener("change", () => {
      if (this.isOver || stage.player.playing || !stage.picture.showsPresent) return;
      this.isOver = true;
      this.dispatchEvent(new Event("end"));
    });
  }

  /** Call this when a command's events have been put on the stage. */
  begin() {
    this.isOver = this.stage.picture.showsPresent;
  }

  skip() {
    this.stage.player.end();
  }
}
