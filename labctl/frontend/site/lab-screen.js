// The Lab screen: the reader's lab on the stage, with the course, exercises and events beside it.
/** @import {Recording} from "../core/types.js" */
/** @import {App} from "./app.js" */
/** @import {SavedLab} from "./storage.js" */
import { commandLine } from "../core/commands.js";
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { onLanguageChange, t } from "../core/i18n.js";
import { EventList } from "../stage/event-list.js";
import { standardMoves } from "../stage/moves.js";
import { Tabs } from "../stage/tabs.js";
import { CoursePane } from "./course.js";
import { ExercisesPane } from "./exercises.js";
import { Lab } from "./lab.js";
import { shareLink } from "./share.js";
import { deleteLab, keyOf, savedLabs, storageNotice } from "./storage.js";

/** @typedef {{link: string, recording: Recording}} Opening A link whose picture is known without Python. */

/** @param {string} link */
const commandsOf = (link) => new URLSearchParams(link).getAll("do");

/**
 * The reader's own lab behind an address: the one that this tab showed there, or one with the same commands.
 * @param {SavedLab[]} labs
 * @param {string} address
 */
function findSaved(labs, address) {
  const link = address.replace(/&events=\w+$/, "");
  const shownHere = labs.filter((saved) => keyOf(saved) === history.state?.lab);
  const candidates = shownHere.length ? shownHere : labs;
  return candidates.find((saved) => saved.link === link) ?? shownHere[0];
}

export class LabScreen {
  name = "lab";
  #opened = 0;
  #empty = el("div", { class: "cover" },
    el("p", { "data-text": "empty" }),
    button({ id: "up", class: "primary", "data-text": "empty.up" }, () => this.lab.run("labctl up")));

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    /** @type {Opening[]} The first is a new lab. */
    this.openings = app.data.openings;
    this.lab = new Lab(app);
    this.exercises = new ExercisesPane(this.lab, () => this.openPane("exercises"));
    this.course = new CoursePane(this.lab, (id) => this.exercises.start(id));
    this.tabs = new Tabs("screen.lab", {
      course: this.course.element,
      exercises: this.exercises.element,
      story: el("div", {}, new EventList(app.stage.player).element),
    }, (name) => this.openPane(name));
    this.panel = el("div", { class: "panes" }, this.tabs.element, ...Object.values(this.tabs.panels));
    this.drawer = this.lab.terminal.element;
    /** @type {(id: string, action: () => unknown) => HTMLElement} */
    const tool = (id, action) => button({ id, class: "plain", "data-text": id }, action);
    this.tools = el("div", { class: "buttons" },
      tool("undo", () => this.lab.run("labctl undo", { quiet: true })),
      tool("copy", () => this.#copyLink()),
      tool("export", () => this.lab.run("labctl export --format html -o story.html", { download: true, quiet: true })),
      tool("labs", () => this.#listLabs()));
    this.lab.addEventListener("change", () => this.#drawEmpty());
    onLanguageChange(() => app.screen === this && this.#drawPanes());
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
  async open(route, address) {
    const { lab } = this;
    const { stage, session } = this.app;
    const visit = ++this.#opened;
    const ownLab = route.has("lab") || route.has("course");
    stage.configure({
      transport: true,
      details: true,
      live: true,
      fixedMoves: true,
      moves: standardMoves,
      onMove: (move) => lab.run(commandLine(move.args), { quiet: true }),
      fetchView: (view) => session.fetchView(view),
    });
    const link = ownLab ? lab.link || this.openings[0].link : address;
    const from = this.#preview(link, !ownLab);
    const isOwn = ownLab || link === this.openings[0].link;
    this.panel.toggleAttribute("data-first", isOwn); // on a phone; a shared link opens on its picture
    const labs = ownLab && (lab.saved || lab.link) ? [lab.saved].filter((own) => own !== null) : await savedLabs();
    if (visit !== this.#opened) return;
    const saved = (ownLab ? labs[0] : findSaved(labs, address)) ?? null;
    if (saved) this.panel.toggleAttribute("data-first", true);
    if (saved?.preview) stage.load(saved.preview);
    if (saved) this.#drawLoading(t("loading.saved"), saved.history.slice(-1));
    lab.select(saved, saved?.link ?? link);
    if (route.has("course")) lab.place.pane = "course";
    this.#drawPanes();
    lab.queue(async (job) => {
      await job.show({ from: saved || ownLab ? undefined : from });
      if (!job.isCurrent()) return;
      lab.showAddress();
      this.#drawEmpty();
      this.course.checkLab();
    }).then(() => visit === this.#opened && stage.overlay.querySelector("#loading")?.remove());
  }

  close() {
    this.#opened++;
  }

  /** @param {string} name */
  openPane(name) {
    this.lab.place.pane = name;
    this.lab.savePlace();
    this.#drawPanes();
  }

  /**
   * Until Python has the lab, show the recorded picture that is closest to a link.
   * Return its position in the link's own recording, if it has one.
   * @param {string} link
   * @param {boolean} shared
   */
  #preview(link, shared) {
    const commands = commandsOf(link);
    const prefixes = this.openings.filter((opening) => commandsOf(opening.link).every((command, index) => command === commands[index]));
    const opening = prefixes.sort((a, b) => b.link.length - a.link.length)[0] ?? this.openings[0];
    this.app.stage.load(opening.recording);
    const isShared = shared && link !== opening.link;
    this.#drawLoading(t(isShared ? "loading.shared" : "link.loading"), isShared ? commands : []);
    return `${link}&`.startsWith(`${opening.link}&`) ? opening.recording.before : undefined;
  }

  /**
   * @param {string} title
   * @param {string[]} commands
   */
  #drawLoading(title, commands) {
    this.app.stage.overlay.replaceChildren(el("div", { id: "loading", role: "status" },
      el("b", {}, title), el("code", {}, commands.join(" · ")), el("progress", { "aria-label": t("link.loading") })));
  }

  #drawEmpty() {
    if (this.app.screen !== this) return;
    const { stage } = this.app;
    stage.overlay.replaceChildren(stage.player.timeline.sids.length ? "" : this.#empty);
    this.#empty.children[0].textContent = t("empty");
    this.#empty.children[1].textContent = t("empty.up");
    this.#empty.children[1].toggleAttribute("hidden", Boolean(this.lab.place.exercise)); // it says how many to start
  }

  #drawPanes() {
    const { pane } = this.lab.place;
    document.title = `${t("screen.lab")} · quorumlab`;
    this.tabs.show(pane);
    this.course.draw();
    if (pane === "exercises") this.exercises.refresh();
  }

  #copyLink() {
    this.lab.queue(async (job) => {
      const { link, spans } = await job.request("link");
      if (!link) {
        this.lab.terminal.print(spans);
        this.lab.terminal.unfold();
        return;
      }
      await shareLink(link, t("copy.why"));
    });
  }

  async #listLabs() {
    /** @param {string} address */
    const open = (address) => {
      closeDialog();
      this.app.navigate(address);
    };
    /** @param {SavedLab} saved */
    const row = (saved) => {
      const when = new Date(saved.id).toLocaleString(document.documentElement.lang);
      const resume = () => {
        this.lab.select(saved);
        open("lab");
      };
      const remove = async () => {
        if (!confirm(t("labs.delete", { when }))) return;
        await deleteLab(saved);
        closeDialog();
        this.#listLabs();
      };
      return el("div", { class: "saved-lab" },
        button({}, resume, el("b", {}, when), el("code", {}, saved.exercise || saved.history.at(-1))),
        button({ "aria-label": t("labs.delete", { when }) }, remove, "✕"));
    };
    const rows = (await savedLabs()).map(row);
    const startNew = () => {
      this.lab.select(null, this.openings[0].link);
      open("lab");
    };
    openDialog(t("labs"), ...rows, rows.length > 0 && storageNotice(), button({ id: "new-lab" }, startNew, t("labs.new")));
  }
}
