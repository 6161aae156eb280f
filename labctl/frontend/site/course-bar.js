// The row above a chapter: the lists of chapters and of sections, and the way into an experiment and back.
/** @import {ChapterPage} from "./chapter-page.js" */
/** @import {CourseScreen} from "./course-screen.js" */
import { button, el, fill } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { addressOf } from "./chapter-views.js";

export class CourseBar {
  #chapters = el("select", { id: "chapters", "data-label": "chapter", onchange: () => this.#go("") });
  #sections = el("select", { id: "sections", "data-label": "course.section", onchange: (event) => this.#go(event.target.value) });
  #aside = button({ id: "aside" }, () => (this.screen.isAside ? this.screen.returnToChapter() : this.screen.stepAside()));
  element = el("div", { id: "course-bar" }, this.#chapters, this.#sections, this.#aside);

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
