// The Course screen: a chapter, and a picture that follows the reading.
// An experiment runs in a lab of its own, so it touches neither the chapter's run nor an exercise.
/** @import {App} from "./app.js" */
/** @import {StepView} from "./chapter-step.js" */
/** @import {Chapter, LabPicture, Place} from "./chapter-types.js" */
/** @import {LabScreen} from "./lab-screen.js" */
import { byId, el } from "../core/dom.js";
import { language, onLanguageChange } from "../core/i18n.js";
import { ChapterPage, phone } from "./chapter-page.js";
import { ChapterPicture } from "./chapter-picture.js";
import { ChapterRecordings } from "./chapter-recordings.js";
import { addressOf } from "./chapter-views.js";
import { CourseBar } from "./course-bar.js";
import { CourseProgress } from "./course-progress.js";
import { releasedPlace } from "./course-released.js";
import { Lab } from "./lab.js";
import { savedLabs } from "./saved-labs.js";
import { readSetting, writeSetting } from "./storage.js";
import { onStudentChange } from "./student.js";
import { Workbench } from "./workbench.js";

/** @returns {Promise<Place>} */
async function lastPlace() {
  const place = readSetting("course section");
  if (place) return place;
  const released = readSetting("course place") ?? (await savedLabs()).find(({ chapter }) => chapter !== undefined);
  return releasedPlace(released ?? {}, language());
}

export class CourseScreen {
  name = "course";
  progress = new CourseProgress();
  /** @type {ChapterPage | null} */
  page = null;
  /** Whether the reader has left the chapter's picture to experiment. That is a step in the browser's history. */
  isExperimenting = false;
  /** Settles when the last address has its text. */
  opened = Promise.resolve();
  #visit = 0;
  /** The last one that this screen has put into the address bar. */
  #address = "";
  #bar = new CourseBar(this);
  #unsaved = el("p", { id: "unsaved", "data-text": "course.unsaved", hidden: true });
  #pane = el("div", { class: "reading", onclick: (event) => this.#onClick(event) }, this.#bar.element, this.#unsaved);

  /**
   * @param {App} app
   * @param {LabScreen} labScreen Where exercises are done.
   */
  constructor(app, labScreen) {
    this.app = app;
    this.labScreen = labScreen;
    this.lab = new Lab(app, this.name, { isExperiment: true });
    this.lab.divert = (line) => labScreen.takeIfExercise(line);
    this.bench = new Workbench(this.lab, this.#pane);
    this.recordings = new ChapterRecordings(app.data);
    this.picture = new ChapterPicture(this);
    this.panel = this.bench.panel;
    this.panel.toggleAttribute("data-first", true);
    this.drawer = this.lab.terminal.element;
    this.tools = this.bench.tools;
    onLanguageChange(() => this.lab.isOnStage && this.page && this.#show(this.#placeOf(this.page)));
    onStudentChange(() => this.page?.draw());
    phone.addEventListener("change", () => this.lab.isOnStage && !this.isExperimenting && this.returnToChapter());
    this.lab.addEventListener("change", () => this.isExperimenting && history.replaceState({ experiment: { link: this.lab.link } }, ""));
    window.addEventListener("popstate", () => {
      if (location.hash !== `#${this.#address}`) return; // the app opens the new address
      if (history.state?.experiment) this.startExperiment();
      else if (this.isExperimenting) this.returnToChapter();
      else this.followReading();
    });
    window.addEventListener("click", ({ target }) => { // a link to the present address would overwrite the experiment's entry
      if (this.isExperimenting && /** @type {Element} */ (target).closest("a")?.hash === location.hash) app.navigate(this.#address);
    });
    window.addEventListener("scroll", () => this.page?.onScroll());
  }

  /** @returns {Chapter[]} */
  get chapters() {
    return this.app.data.contents[language()].chapters;
  }

  /** @param {URLSearchParams} route */
  matches(route) {
    return route.has("course");
  }

  /** @param {URLSearchParams} route Without a section, the reading goes on where it was left. */
  open(route) {
    this.opened = this.#open(route);
  }

  /** @param {URLSearchParams} route */
  async #open(route) {
    const visit = ++this.#visit;
    const chapter = route.get("course");
    this.progress.load();
    this.app.remember("course");
    if (chapter) {
      const left = readSetting("course section");
      const isExact = route.has("section") || history.state; // Back and a reload return to the same place
      this.#show({ chapter, section: route.get("section") ?? "" }, route.get("term"));
      if (!isExact && left?.chapter === chapter) this.page?.reopenAt(left.section);
      if (history.state?.experiment) this.startExperiment();
    } else if (this.page && this.chapters.includes(this.page.chapter)) {
      this.returnToChapter();
    } else {
      const place = await lastPlace();
      if (visit === this.#visit) this.#show(place);
    }
  }

  close() {
    this.#visit++;
    this.#address = "";
    this.isExperimenting = false;
    this.picture.leave();
    this.#placeStage(byId("main"));
  }

  /** Bring the address, the lists and the picture in line with the block that is being read. */
  followReading() {
    const { page } = this;
    if (!page || !this.lab.isOnStage) return;
    const place = this.#placeOf(page);
    if (addressOf(place) !== this.#address && !history.state?.experiment) {
      this.#address = addressOf(place);
      this.app.setAddress(this.#address, { isRead: true });
      writeSetting("course section", place);
    }
    document.title = `${page.chapter.title} · quorumlab`;
    this.#bar.draw(page);
    if (this.isExperimenting || phone.matches || page.picture === null) return;
    this.picture.show(page.chapter.id, page.chapter.pictures[page.picture]);
  }

  /** @param {StepView} step One that has events. */
  playStep(step) {
    const { block, page, slot } = step;
    const labs = /** @type {LabPicture[]} */ (page.chapter.pictures);
    if (this.isExperimenting) this.#showChapterPicture();
    if (phone.matches) {
      this.#placeStage(slot);
      this.app.setLayout("split");
    }
    return this.picture.play(page.chapter.id, [labs[Number(block.picture)], labs[Number(block.result)]], () => !step.isPlaying);
  }

  /**
   * Hand the reader a copy of the lab that the text describes, with the moves and the terminal.
   * @param {string[]} lines Commands to run there.
   * @param {LabPicture} [shown] The lab that was touched.
   */
  startExperiment(lines = [], shown = this.page?.lab) {
    const { page, lab, bench } = this;
    if (!page) return;
    if (!this.isExperimenting) {
      const link = history.state?.experiment?.link ?? (shown?.started ? shown.experiment || shown.link : "");
      const { timeline } = this.app.stage.player;
      if (!history.state?.experiment) history.pushState({ experiment: { link } }, "");
      this.#address = location.hash.slice(1);
      this.isExperimenting = true;
      this.picture.leave();
      this.#arrange();
      this.#bar.draw(page);
      bench.enter(link);
      if (timeline.sids.length) this.app.stage.player.load(timeline); // until Python has the lab
      this.app.stage.setSubject(shown?.subject === "clients" ? "clients" : "servers");
      lab.restartFrom(link);
      bench.show(() => {});
    }
    for (const line of lines) {
      if (!lab.divert(line)) lab.run(line);
    }
    if (lines.length) lab.terminal.unfold();
  }

  returnToChapter() {
    this.#showChapterPicture();
    this.page?.resume();
    this.page?.focusCurrent();
  }

  /**
   * @param {Place} place
   * @param {string | null} term
   */
  #show(place, term = null) {
    const { chapters } = this;
    const index = Math.max(0, chapters.findIndex(({ id }) => id === place.chapter));
    const next = chapters.slice(index + 1).find(({ number }) => number !== null);
    this.recordings.load(chapters[index].id); // while the text is laid out
    this.page?.element.remove();
    this.page = new ChapterPage(chapters[index], next, this);
    this.#pane.append(this.page.element);
    if (!this.isExperimenting) this.#showChapterPicture();
    this.page.openAt(place.section, term);
    if (document.activeElement === document.body) this.page.focusCurrent({ focusVisible: false }); // keys scroll the text
    performance.mark("chapter"); // for bench/site.py
  }

  #showChapterPicture() {
    if (this.isExperimenting && history.state?.experiment) history.back();
    this.isExperimenting = false;
    this.app.session.enter(this.name); // an experiment's last commands no longer draw
    this.picture.leave();
    this.picture.enter();
    this.#arrange();
  }

  #arrange() {
    const { page, isExperimenting } = this;
    this.drawer.hidden = this.tools.hidden = this.#unsaved.hidden = this.bench.events.hidden = !isExperimenting;
    this.#pane.classList.toggle("aside", isExperimenting);
    const hasPane = isExperimenting || (!phone.matches && page?.chapter.pictures.length);
    this.app.setLayout(hasPane ? "split" : "panel");
    this.#placeStage(byId("main"));
  }

  /** @param {HTMLElement} parent */
  #placeStage(parent) {
    const { element } = this.app.stage;
    if (element.parentElement !== parent) parent.prepend(element);
  }

  /** @param {ChapterPage} page */
  #placeOf({ chapter, current }) {
    return { chapter: chapter.id, section: current.section };
  }

  /** @param {MouseEvent} event The buttons within the text say in `name` and `value` what they start. */
  #onClick(event) {
    const target = /** @type {HTMLElement} */ (event.target).closest("button");
    if (!target?.name) return;
    const view = this.page?.views.find(({ element }) => element.contains(target));
    if (view) this.page?.attendTo(view.block);
    if (target.name === "exercise") this.labScreen.startFromCourse(target.value);
    else this.startExperiment([target.value]);
  }
}
