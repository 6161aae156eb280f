// The list of exercises, by chapter.
/** @import {Chapter} from "./chapter-types.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";

/**
 * As labctl/site/exercise_list.py describes them.
 * @typedef {{id: string, name: string, title: string, chapter: number, duration: string, isOptional: boolean, track: string, introduction: string}} Listed
 * @typedef {{standings: Record<string, [boolean, string]>, next: string | null}} Progress Whether an attempt is finished, and its points.
 */

/** @param {Listed} exercise */
export const addressOf = ({ name, track }) => (track ? `code=${track}&as=exercise` : `exercise=${name}`);

/** @type {(chapters: Chapter[], number: number) => string} */
export const chapterTitle = (chapters, number) => chapters.find((chapter) => chapter.number === number)?.title ?? t("ex.own");

/**
 * @param {{exercises: Listed[], chapters: Chapter[]}} contents
 * @param {Progress} progress
 */
export function listView({ exercises, chapters }, { standings, next }) {
  /** @param {Listed} exercise */
  const row = (exercise) => {
    const { id, name, title, duration, isOptional } = exercise;
    const [isFinished, standing] = standings[id] ?? [false, isOptional ? t("ex.optional", exercise) : duration];
    return el("a", { class: "exercise", href: `#${addressOf(exercise)}`, "data-id": id, "data-finished": isFinished, "aria-current": id === next },
      el("span", {}, el("b", {}, title), el("code", {}, name)),
      el("small", {}, isFinished && "✓ ", standing, id === next && el("b", {}, t("ex.next"))));
  };
  const numbers = [...new Set(exercises.map(({ chapter }) => chapter))];
  return el("div", { id: "ex-list" }, ...numbers.map((number) => el("section", {},
    el("h3", {}, chapterTitle(chapters, number)),
    ...exercises.filter(({ chapter }) => chapter === number).map(row))));
}
