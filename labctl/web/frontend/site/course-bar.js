// The row above a chapter: its contents, and the way into an experiment and back.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {Chapter} from "./chapter-types.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { button, byId, closeDialog, el, fill, openDialog } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { phone } from "./chapter-page.js";
import { addressOf } from "./chapter-views.js";

/** The dialog gives the focus back to its button, but the reader goes on in the text. */
function leaveContents() {
  closeDialog();
  byId("chapter").focus({ preventScroll: true });
}

/** @type {(address: string, label: string) => HTMLAnchorElement} */
const linkTo = (address, label) => el("a", { href: `#${address}`, onclick: leaveContents }, label);

/**
 * The course's terms. Each links to the paragraph that introduces it.
 * @param {Chapter[]} chapters
 */
function termLinks(chapters) {
  /** @type {Map<string, HTMLAnchorElement>} */
  const byTerm = new Map();
  for (const { id, number, terms } of chapters) {
    for (const [term, section] of Object.entries(terms)) {
      const address = `${addressOf({ chapter: id, section })}&term=${encodeURIComponent(term)}`;
      if (!byTerm.has(term)) byTerm.set(term, linkTo(address, number ? t("course.term", { term, number }) : term));
    }
  }
  return [...byTerm.values()].sort((a, b) => a.text.localeCompare(b.text, language()));
}

/** @param {CourseScreen} screen */
function openContents({ chapters, page, progress }) {
  if (!page) return;
  const headings = page.chapter.blocks.filter((block) => block.kind === "heading");
  openDialog(t("course.contents"),
    el("div", { id: "chapters" }, ...chapters.map(({ id, title }) => linkTo(id === page.chapter.id ? `course=${id}&section=` : `course=${id}`, progress.finished.has(id) ? `${title} ✓` : title))),
    el("h3", {}, page.chapter.title),
    el("div", { id: "sections" }, ...headings.map(({ section, text }) => linkTo(addressOf({ chapter: page.chapter.id, section }), text))),
    el("h3", {}, t("course.index")),
    el("div", { id: "terms" }, ...termLinks(chapters)));
}

export class CourseBar {
  #contents = button({ id: "contents", class: "plain" }, () => openContents(this.screen));
  #aside = button({ id: "aside" }, () => (this.screen.isExperimenting ? this.screen.returnToChapter() : this.screen.startExperiment()));
  element = el("div", { id: "course-bar" }, this.#contents, this.#aside);

  /** @param {CourseScreen} screen */
  constructor(screen) {
    this.screen = screen;
  }

  /** @param {ChapterPage} page */
  draw({ chapter, picture }) {
    const { isExperimenting } = this.screen;
    const shown = chapter.pictures[picture ?? -1];
    const canBeTouched = !phone.matches && shown?.kind === "lab" && shown.subject !== "messages";
    fill(this.#contents, el("b", {}, t("course.contents")), ` · ${chapter.title}`);
    fill(this.#aside, t(isExperimenting ? "course.return" : "course.experiment"));
    this.#aside.classList.toggle("primary", isExperimenting);
    this.#aside.hidden = canBeTouched && !isExperimenting;
  }
}
