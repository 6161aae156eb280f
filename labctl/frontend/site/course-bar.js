// The row above a chapter: the lists of chapters, sections and terms, and the way into an experiment and back.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {Chapter} from "./chapter-types.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { button, closeDialog, el, fill, openDialog } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { addressOf } from "./chapter-views.js";

/**
 * List the course's terms. Each links to the paragraph that introduces it.
 * @param {Chapter[]} chapters
 */
function openIndex(chapters) {
  /** @type {Map<string, HTMLAnchorElement>} */
  const byTerm = new Map();
  for (const { id, number, terms } of chapters) {
    for (const [term, section] of Object.entries(terms)) {
      const href = `#${addressOf({ chapter: id, section })}&term=${encodeURIComponent(term)}`;
      const label = number ? t("course.term", { term, number }) : term;
      if (!byTerm.has(term)) byTerm.set(term, el("a", { href, onclick: closeDialog }, label));
    }
  }
  const links = [...byTerm.values()];
  links.sort((a, b) => a.text.localeCompare(b.text, language()));
  openDialog(t("course.index"), el("div", { id: "terms" }, ...links));
}

export class CourseBar {
  #chapters = el("select", { id: "chapters", "data-label": "chapter", onchange: () => this.#go("") });
  #sections = el("select", { id: "sections", "data-label": "course.section", onchange: (event) => this.#go(event.target.value) });
  #index = button({ id: "index", class: "plain", "data-text": "course.index" }, () => openIndex(this.screen.chapters));
  #aside = button({ id: "aside" }, () => (this.screen.isAside ? this.screen.returnToChapter() : this.screen.stepAside()));
  element = el("div", { id: "course-bar" }, this.#chapters, this.#sections, this.#index, this.#aside);

  /** @param {CourseScreen} screen */
  constructor(screen) {
    this.screen = screen;
  }

  /** @param {ChapterPage} page */
  draw({ chapter, current }) {
    const { chapters, progress, isAside } = this.screen;
    const headings = chapter.blocks.filter((block) => block.kind === "heading");
    fill(this.#chapters, ...chapters.map(({ id, title }) => el("option", { value: id }, title, progress.finished.has(id) && " ✓")));
    fill(this.#sections,
      el("option", { value: "" }, t("course.introduction")),
      ...headings.map(({ section, text }) => el("option", { value: section }, text)));
    this.#chapters.value = chapter.id;
    this.#sections.value = current.section;
    fill(this.#aside, t(isAside ? "course.return" : "course.experiment"));
    this.#aside.classList.toggle("primary", isAside);
  }

  /** @param {string} section */
  #go(section) {
    this.screen.app.navigate(addressOf({ chapter: this.#chapters.value, section }));
  }
}
