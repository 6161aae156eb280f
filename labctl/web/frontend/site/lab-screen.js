// The reader's own labs: each exercise has one, and Lab has others.
// A link opens a lab of its own, so it cannot touch the reader's work.
/** @import {App} from "./app.js" */
/** @import {SavedLab} from "./saved-labs.js" */
import { onLanguageChange, t } from "../core/i18n.js";
import { continueCopy, isCopy, migrateAttempts } from "./attempts.js";
import { addressOf } from "./exercise-list.js";
import { ExercisesPane } from "./exercises.js";
import { EXERCISE_COMMAND, Lab } from "./lab.js";
import { listLabs } from "./lab-list.js";
import { keyOf, onLabsChange, savedLabs } from "./saved-labs.js";
import { Workbench, commandsOf, tool } from "./workbench.js";

export class LabScreen {
  name = "lab";
  entries = ["exercises", "lab"];
  #showsExercises = false;
  #visit = 0;
  /** Settles when the address that was opened last has its lab. */
  #opening = Promise.resolve();
  /** Settles when each attempt that a release stored has its own record. */
  migrated = migrateAttempts().catch(console.info);
  /** Another tab has saved since this one last looked. */
  #isBehind = false;

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    this.lab = new Lab(app, this.name);
    this.bench = new Workbench(this.lab);
    this.exercises = new ExercisesPane(this.bench);
    this.bench.panel.prepend(this.exercises.element);
    this.lab.divert = (line) => !this.#showsExercises && this.takeIfExercise(line);
    this.panel = this.bench.panel;
    this.drawer = this.lab.terminal.element;
    this.tools = this.bench.tools;
    this.tools.append(tool("labs", () => listLabs({
      titleOf: (exercise) => this.exercises.find(exercise)?.title ?? exercise,
      onChoose: (saved) => this.#switchTo(saved),
      onDelete: () => this.#catchUp(true),
    })));
    onLabsChange(() => this.#catchUp(true));
    document.addEventListener("visibilitychange", () => this.#catchUp(this.#isBehind));
    this.lab.addEventListener("change", () => this.lab.isOnStage && this.#showAddress());
    onLanguageChange(() => this.lab.isOnStage && this.#draw());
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
    const { exercises } = this;
    exercises.open(route);
    if (exercises.chosen?.track) {
      location.replace(`#${addressOf(exercises.chosen)}`);
      return;
    }
    this.#arrange(route.has("exercises") || route.has("exercise"));
    this.#opening = this.#showsExercises || route.has("lab") ? this.#openOwn() : this.#openLink(address);
    if (this.#showsExercises) exercises.draw();
  }

  close() {
    this.#visit++;
    Object.assign(this.app.stage.picture, { marksUnstarted: false, secrets: [] });
  }

  /** @param {string} name */
  startFromCourse(name) {
    this.app.navigate(`exercise=${name}`);
    this.exercises.fromCourse = this.exercises.chosen?.id ?? "";
  }

  /**
   * Run a `labctl ex` command among the exercises, wherever it was typed.
   * @param {string} line
   */
  takeIfExercise(line) {
    if (!EXERCISE_COMMAND.test(line)) return false;
    this.app.navigate("exercises");
    this.#opening.then(() => this.lab.run(line));
    return true;
  }

  /** A reader who returns to the site finds the last lab, whichever kind it is. */
  async #openOwn() {
    const { lab, bench, app: { hasStarted } } = this;
    bench.enter(lab.link || bench.openings[0].link);
    const labs = await this.#labs();
    if (!labs) return;
    const { chosen } = this.exercises;
    const current = lab.isSelected ? lab.saved : labs[0];
    if (chosen) {
      const saved = labs.find(({ attempt }) => attempt === chosen.id) ?? null;
      lab.select(saved, saved?.link ?? "", chosen.id);
    } else {
      const stored = current?.attempt ? labs.find(({ attempt }) => attempt === current.attempt) : current;
      let saved = stored;
      if (this.#showsExercises && !stored?.attempt) saved = labs.find(({ attempt }) => attempt) ?? stored;
      if (!this.#showsExercises && stored?.attempt && hasStarted) saved = labs.find(({ attempt }) => !attempt);
      const staysOnLink = lab.isSelected && !lab.exercise && !current && !saved;
      if (!staysOnLink) lab.select(saved ?? null, saved?.link ?? bench.openings[0].link);
    }
    this.#show();
  }

  /** @param {boolean} isBehind A hidden tab waits until it is looked at. */
  #catchUp(isBehind) {
    this.#isBehind = isBehind && document.hidden;
    if (isBehind && !document.hidden && this.lab.isOnStage) this.#draw();
  }

  /** @param {string} address */
  async #openLink(address) {
    const { lab, bench } = this;
    const opening = bench.enter(address);
    if (address !== opening.link) bench.drawLoading(t("loading.shared"), commandsOf(address));
    const labs = await this.#labs();
    if (!labs) return;
    const saved = this.#savedBehind(address, labs);
    lab.select(saved, saved?.link ?? address);
    const continuesOpening = !saved && `${address}&`.startsWith(`${opening.link}&`);
    this.#show(continuesOpening ? opening.recording.before : undefined);
  }

  /** The saved labs, once this one's commands have ended; null if the reader has gone elsewhere meanwhile. */
  async #labs() {
    const visit = ++this.#visit;
    await this.migrated;
    await this.lab.idle;
    const labs = (await savedLabs()).filter((lab) => !isCopy(lab));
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

  /** @param {number} [from] As for `Workbench.show`. */
  #show(from) {
    if (this.lab.exercise) this.#arrange(true);
    this.bench.show(() => this.#showAddress(), from);
    this.#draw();
  }

  /** The link may be ahead of the last save, so a reload goes by the key. */
  #showAddress() {
    const { lab } = this;
    if (!this.#showsExercises) this.app.setAddress(lab.link, { lab: lab.key });
  }

  /** @param {SavedLab | null} saved Null for a new lab. */
  async #switchTo(saved) {
    await this.lab.idle;
    if (saved && isCopy(saved)) await continueCopy(saved);
    this.lab.select(saved, saved?.link ?? this.bench.openings[0].link);
    this.app.navigate(saved?.attempt ? "exercises" : "lab");
  }

  /** @param {boolean} showsExercises On a phone they come first; a lab opens on its picture. */
  #arrange(showsExercises) {
    this.#showsExercises = showsExercises;
    this.app.stage.picture.marksUnstarted = showsExercises;
    this.app.markEntry(showsExercises ? "exercises" : "lab");
    this.panel.toggleAttribute("data-first", showsExercises);
    this.exercises.element.hidden = this.bench.events.open = !showsExercises;
  }

  #draw() {
    document.title = `${t(this.#showsExercises ? "screen.exercises" : "screen.lab")} · quorumlab`;
    if (this.#showsExercises && this.lab.isSelected) this.exercises.refresh();
  }
}
