// The Lab screen: the reader's own labs, in which the exercises are done too.
// A link opens a lab of its own, so it cannot touch the reader's work.
/** @import {App} from "./app.js" */
/** @import {SavedLab} from "./storage.js" */
import { onLanguageChange, t } from "../core/i18n.js";
import { ExercisesPane } from "./exercises.js";
import { Lab } from "./lab.js";
import { listLabs } from "./lab-list.js";
import { keyOf, savedLabs } from "./storage.js";
import { Workbench, commandsOf, tool } from "./workbench.js";

export class LabScreen {
  name = "lab";
  #visit = 0;
  /** Settles when the address that was opened last has its lab. */
  #opening = Promise.resolve();

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    this.lab = new Lab(app, this.name);
    this.exercises = new ExercisesPane(this.lab);
    this.bench = new Workbench(this.lab, { exercises: this.exercises.element }, (name) => this.#onTab(name));
    this.bench.offersStart = () => !this.lab.notes.exercise; // an exercise says how many to start
    this.panel = this.bench.panel;
    this.drawer = this.lab.terminal.element;
    this.tools = this.bench.tools;
    this.tools.append(tool("labs", () => listLabs((saved) => this.#switchTo(saved))));
    this.lab.addEventListener("change", () => this.lab.isOnStage && this.#showAddress());
    onLanguageChange(() => this.lab.isOnStage && this.#draw());
  }

  home() {
    return "lab";
  }

  /** Any address that no other screen knows is a link; Python says what is wrong with it. */
  matches() {
    return true;
  }

  /**
   * @param {URLSearchParams} route
   * @param {string} address
   */
  open(route, address) {
    const isLink = !route.has("lab") && !route.has("exercises");
    this.#opening = isLink ? this.#openLink(address) : this.#openOwn(route.has("exercises"));
  }

  close() {
    this.#visit++;
  }

  /** @param {string} id */
  async startFromCourse(id) {
    this.app.navigate("exercises");
    await this.#opening;
    this.exercises.start(id, { isFromCourse: true });
  }

  /** @param {string} line A `labctl ex` command that was typed on another screen. */
  async runForExercise(line) {
    this.app.navigate("exercises");
    await this.#opening;
    this.lab.run(line);
  }

  /** @param {boolean} forExercises Go to the lab in which exercises were begun, if this is not one. */
  async #openOwn(forExercises) {
    const { lab, bench } = this;
    const link = lab.link || bench.openings[0].link;
    bench.enter(link);
    const labs = await this.#labs();
    if (!labs) return;
    const current = lab.isSelected ? lab.saved : labs[0];
    const withExercise = forExercises && !current?.exercise && labs.find(({ exercise }) => exercise);
    const saved = withExercise || current;
    if (saved || !lab.isSelected) lab.select(saved ?? null, saved?.link ?? link);
    if (forExercises) lab.notes.pane = "exercises";
    this.#show({ isOwn: true });
  }

  /** @param {string} address */
  async #openLink(address) {
    const { lab, bench } = this;
    const opening = bench.enter(address);
    const isNewLab = address === bench.openings[0].link;
    if (address !== opening.link) bench.drawLoading(t("loading.shared"), commandsOf(address));
    this.panel.toggleAttribute("data-first", isNewLab);
    const labs = await this.#labs();
    if (!labs) return;
    const saved = this.#savedBehind(address, labs);
    lab.select(saved, saved?.link ?? address);
    if (!saved && !isNewLab) lab.notes.pane = "story";
    const continuesOpening = !saved && `${address}&`.startsWith(`${opening.link}&`);
    this.#show({ isOwn: Boolean(saved) || isNewLab, from: continuesOpening ? opening.recording.before : undefined });
  }

  /** The saved labs, once this one's commands have ended; null if the reader has gone elsewhere meanwhile. */
  async #labs() {
    const visit = ++this.#visit;
    await this.lab.idle;
    const labs = await savedLabs();
    return visit === this.#visit ? labs : null;
  }

  /**
   * The reader's own lab behind a link: the one that this tab showed there, or one with the same commands.
   * @param {string} address
   * @param {SavedLab[]} labs
   */
  #savedBehind(address, labs) {
    /** @param {SavedLab} saved */
    const wasShownHere = (saved) => keyOf(saved) === history.state?.lab;
    if (this.lab.saved && wasShownHere(this.lab.saved)) return this.lab.saved;
    /** @param {string} link */
    const withoutDigest = (link) => link.replace(/&events=\w+$/, "");
    const shownHere = labs.filter(wasShownHere);
    const candidates = shownHere.length ? shownHere : labs;
    return candidates.find((saved) => withoutDigest(saved.link) === withoutDigest(address)) ?? shownHere[0] ?? null;
  }

  /** @param {{isOwn: boolean, from?: number}} options On a phone, somebody else's lab opens on its picture. */
  #show({ isOwn, from }) {
    this.panel.toggleAttribute("data-first", isOwn);
    this.bench.show(() => this.#showAddress(), from);
    this.#draw();
  }

  /** The link may be ahead of the last save, so a reload goes by the key. */
  #showAddress() {
    this.app.setAddress(this.lab.link, { lab: this.lab.key });
  }

  /** @param {SavedLab | null} saved Null for a new lab. */
  async #switchTo(saved) {
    await this.lab.idle;
    this.lab.select(saved, saved?.link ?? this.bench.openings[0].link);
    this.app.navigate("lab");
  }

  /** @param {string} name */
  async #onTab(name) {
    const { app, lab } = this;
    if (name === "course") {
      app.navigate("course");
      return;
    }
    lab.notes.pane = name;
    lab.saveNotes();
    this.#draw();
    if (name !== "exercises" || lab.notes.exercise) return;
    const isElsewhere = (await savedLabs()).some((saved) => saved.exercise && keyOf(saved) !== lab.key);
    if (isElsewhere && lab.isOnStage && !lab.notes.exercise) app.navigate("exercises");
  }

  #draw() {
    const { pane } = this.lab.notes;
    document.title = `${t("screen.lab")} · quorumlab`;
    this.bench.tabs.show(pane);
    if (pane === "exercises" && this.lab.isSelected) this.exercises.refresh();
  }
}
