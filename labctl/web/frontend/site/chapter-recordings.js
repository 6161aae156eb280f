// Loads the runs of a chapter, which were recorded when the site was built.
/** @import {ChapterRecording} from "./chapter-types.js" */
import { blobOf, decompress } from "../core/bytes.js";

export class ChapterRecordings {
  /** @type {Map<string, Promise<ChapterRecording | null>>} By chapter. */
  #requests = new Map();

  /** @param {{bundle: string, recordings: Record<string, string>}} data A site in one file has no bundle's name, and holds the recordings. */
  constructor(data) {
    this.data = data;
  }

  /** Settles when no download is under way. */
  get idle() {
    return Promise.all(this.#requests.values());
  }

  /**
   * Null if the chapter has no runs, or if the download fails; then the next call tries again.
   * @param {string} chapter
   */
  load(chapter) {
    const request = this.#requests.get(chapter) ?? this.#read(chapter).catch((error) => {
      console.info(error);
      this.#requests.delete(chapter);
      return null;
    });
    this.#requests.set(chapter, request);
    return request;
  }

  /**
   * @param {string} chapter
   * @returns {Promise<ChapterRecording | null>}
   */
  async #read(chapter) {
    const source = this.data.recordings[chapter];
    if (!source) return null;
    if (!this.data.bundle) return decompress(blobOf(source), "gzip").json();
    const response = await fetch(source);
    if (!response.ok) throw new Error(`${source}: ${response.status}`);
    return decompress(await response.blob(), "gzip").json();
  }
}
