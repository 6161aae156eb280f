// The row above a chapter: the lists of chapters, sections and terms, and the way into an experiment and back.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {Chapter} from "./chapter-types.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { button, el, fill } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { addressOf } from "./chapter-views.js";

/**
 * The course's terms in alphabetical order. Each leads to the section that introduces it.
 * @param {Chapter[]} chapters
 */
function termOptions(chapters) {
  const entries = chapters.flatMap(({ id, terms }, index) =>
    Object.entries(terms).map(([term, section]) => ({ label: `${term} (${index + 1})`, value: addressOf({ chapter: id, section }) })));
  entries.sort((a, b) => a.label.localeCompare(b.label, language()));
  return entries.map(({ label, value }) => el("option", { value }, label));
}

export class CourseBar {
  #chapters = el("select", { id: "chapters", "data-label": "chapter", onchange: () => this.#go("") });
  #sections = el("select", { id: "sections", "data-label": "course.section", onchange: (event) => this.#go(event.target.value) });
  #terms = el("select", { id: "terms", "data-label": "course.index", onchange: (event) => this.screen.app.navigate(event.target.value) });
  #termsLanguage = "";
  #aside = button({ id: "aside" }, () => (this.screen.isAside ? this.screen.returnToChapter() : this.screen.stepAside()));
  element = el("div", { id: "course-bar" }, this.#chapters, this.#sections, this.#terms, this.#aside);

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
    if (this.#termsLanguage !== language()) fill(this.#terms, el("option", { disabled: true }, t("course.index")), ...termOptions(chapters));
    this.#termsLanguage = language();
    this.#terms.selectedIndex = 0;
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
