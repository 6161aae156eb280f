// The map of all levels, and the game's ending once they are solved.
/** @import {Translated} from "../core/types.js" */
/** @import {Level, Progress} from "./level-progress.js" */
import { el } from "../core/dom.js";
import { local, t } from "../core/i18n.js";
import { isImpossible } from "./level-progress.js";
import { studentLine } from "./student-view.js";

/**
 * @param {{title: Translated, levels: Level[]}[]} chapters
 * @param {Progress} progress
 */
export function mapView(chapters, progress) {
  const all = chapters.flatMap(({ levels }) => levels);
  const score = {
    all: all.length,
    solved: all.filter((level) => progress.isSolved(level)).length,
    stars: all.filter((level) => progress.hasStar(level)).length,
  };
  return [
    el("h2", {}, t("level.dare")),
    studentLine(),
    score.solved === score.all ? ending(score) : el("p", {}, t("level.intro", score), " ", el("a", { href: "#course" }, t("story.course"))),
    ...chapters.map(({ title, levels }) => el("section", {},
      el("h3", {}, local(title)),
      el("div", { class: "tiles" }, ...levels.map((level) => tile(level, all.indexOf(level) + 1, progress))))),
  ];
}

/**
 * @param {Level} level
 * @param {number} number
 * @param {Progress} progress
 */
function tile(level, number, progress) {
  const isSolved = progress.isSolved(level);
  const star = t(isImpossible(level) ? "level.right-reason" : "level.at-par");
  const badge = progress.hasStar(level) ? `★ ${star}` : `✓ ${t("level.done")}`;
  return el("a", { class: "tile", href: `#level=${level.id}`, "data-solved": isSolved },
    el("b", {}, String(number)), local(level.title), el("code", {}, level.id), isSolved && el("small", {}, badge));
}

/** @param {Record<"all" | "solved" | "stars", number>} score */
function ending(score) {
  return el("div", { class: "ending" },
    el("h3", {}, t("level.ending")),
    el("p", {}, t("level.ending.why"), " ", el("a", { href: "#course" }, t("level.course"))),
    el("p", { class: "count" }, t("level.ending.score", score)),
    el("p", {}, el("a", { class: "to-code", href: "#code" }, t("level.to-code"))));
}
