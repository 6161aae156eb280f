// The stage: the picture with its caption, moves, playback controls and other views.
// The exported page, the live page and every screen of the site use the same one.
/** @import {Receipt, Recording, Scene, Stepping, Subject} from "../core/types.js" */
/** @import {Target} from "../picture/picture.js" */
/** @import {Move, Moves} from "./moves.js" */
/** @import {LogRow} from "./tables.js" */
import { ClientPicture } from "../clients/picture.js";
import { serverStrip } from "../clients/strip.js";
import { wireLegend } from "../clients/wires.js";
import { commandLine } from "../core/commands.js";
import { button, el, fill, icon, keepingFocus, singleClick } from "../core/dom.js";
import { language, local, onLanguageChange, t } from "../core/i18n.js";
import { Player } from "../core/player.js";
import { PROTOCOL, SOURCE, STORY, Timeline, serverIn } from "../core/timeline.js";
import { blockElement, gapElement, missingOn } from "../picture/cards.js";
import { faultName } from "../picture/links.js";
import { Picture, keyOf } from "../picture/picture.js";
import { DiagramView } from "./diagram.js";
import { listenForKeys } from "./keys.js";
import { logsView, votesView } from "./tables.js";
import { Transport } from "./transport.js";

/**
 * @typedef {object} StageOptions
 * @property {Moves} [moves] What can be done on the picture; nothing if left out.
 * @property {boolean} [fixedMoves] Give each of the standard moves a place of its own, whichever others are offered.
 * @property {(move: Move) => unknown} [onMove]
 * @property {(target: Target) => (() => void) | undefined} [onTouch] Without moves: what a click on a part does.
 * @property {boolean} [invites] Say that the picture can be touched.
 * @property {boolean} [heartbeats] Draw the leader's heartbeats.
 * @property {boolean} [board] Keep the servers in their places, and show every link that has a move.
 * @property {boolean} [simple] Leave out the epochs, and the role of a single server.
 * @property {boolean} [transport] Show the playback controls.
 * @property {boolean} [details] Offer the menu of views.
 * @property {boolean} [live] The end of the timeline is the present, so the past is labelled.
 * @property {boolean} [explains] Beside the verdict, say what the ensemble waits for.
 * @property {(view: "rows" | "diagram") => Promise<any>} [fetchView] Supplies the Logs and Messages views.
 * @property {() => string} [idleCaption] Shown before the first turning point.
 * @property {number} [start] The reader joins at this position, so the caption from before it is not shown.
 */

/** A picture has a subject and a depth; the other views have only a name. */
const VIEWS = ["servers-0", "servers-1", "servers-2", "clients-0", "clients-1", "clients-2", "diagram", "logs", "votes"];
const HELD_MAX = 8; // messages offered in step mode
const CLIENT_MOVES = ["write", "read", "send"];
const STEP_MOVES = ["step", "deliver"];

export class Stage {
  player = new Player();
  /** @type {StageOptions} */
  options = {};
  /** @type {Stepping} */
  stepping = { stepping: false, messages: [] };
  /** @type {LogRow[]} */
  logRows = [];
  /** Whether the reader has picked a view, from the menu or with a key. */
  isViewChosen = false;
  /** @type {unknown[]} */
  #fetched = [];
  #suggestion = "";
  #view = "ring";

  picture = new Picture(this.player, (target) => this.#click(target));
  clients = new ClientPicture("clients", () => this.#presentMs(), (name) => this.#sessionControl(name));
  transport = new Transport(this.player);
  diagram = new DiagramView(this.player);
  /** Covers the picture; a screen may put anything here. */
  overlay = el("div", { id: "overlay" });
  #verdict = el("p", { id: "verdict" });
  #past = button({ id: "past" }, () => this.player.end());
  #legend = el("p", { id: "legend" });
  #caption = el("div", { id: "caption", "aria-live": "polite", "aria-atomic": true });
  #moves = el("div", { id: "moves", role: "group", "data-label": "moves" });
  #notice = el("p", { id: "notice", role: "status" });
  #invitation = el("p", { id: "invitation", "data-text": "invitation" });
  #menu = el("select", { id: "view", "data-label": "views", onchange: (event) => this.#choose(event.target.value) },
    ...VIEWS.map((value) => el("option", { value, "data-text": `view.${value}` })));
  #panels = {
    ring: el("div", { id: "view-ring" }, this.picture.element, this.clients.element, this.#legend, this.overlay),
    diagram: this.diagram.element,
    logs: el("div", { id: "view-logs", tabindex: 0 }),
    votes: el("div", { id: "view-votes", tabindex: 0 }),
  };
  #bar = el("div", { class: "stage-bar" }, this.#verdict, this.#past, this.#invitation, this.#menu);
  element = el("section", { id: "stage", "data-label": "stage" },
    this.#bar, ...Object.values(this.#panels), this.#notice, this.#caption, this.#moves, this.transport.element);

  constructor() {
    this.player.addEventListener("change", () => this.draw());
    onLanguageChange(() => this.draw());
    listenForKeys(this);
  }

  /**
   * Set what the stage offers. Options that are left out are off.
   * @param {StageOptions} options
   */
  configure(options) {
    this.options = options;
    this.player.start = options.start ?? -1;
    this.picture.selection = null;
    this.picture.showsHeartbeats = Boolean(options.heartbeats);
    this.picture.isSimple = Boolean(options.simple);
    this.picture.isBoard = Boolean(options.board);
    this.picture.isEnabled = (target) => {
      if (options.moves) return options.moves(target, this.player.timeline.latest).length > 0;
      return Boolean(options.onTouch?.(target));
    };
    this.picture.onlyHolds = (target) => options.moves?.(target, this.player.timeline.latest)[0]?.name === "hold";
    this.notify("");
    this.#suggestion = "";
    if (!options.details) this.#view = "ring";
    if (!options.details && this.#showsClients) this.setSubject("servers");
    if (!options.details && this.player.depth !== STORY) this.setDepth(STORY);
    this.draw();
  }

  /**
   * Show a recording at its start; `player.play()` plays it.
   * @param {Recording} recording
   */
  load(recording) {
    const timeline = new Timeline(recording);
    this.stepping = { stepping: false, messages: [] };
    this.player.load(timeline, timeline.first);
  }

  /**
   * Show a short message, such as why a move was refused, until the next move.
   * @param {string} text
   */
  notify(text) {
    this.#notice.textContent = text;
    if (text) this.#notice.scrollIntoView({ block: "nearest" }); // on a phone, the button may be far from it
  }

  /**
   * @param {Receipt | null | undefined} refusal Of the command that has just ended, if no server took its request.
   * @param {Scene} [before]
   * @returns {string} Why it was refused, if the servers' states tell.
   */
  showRefusal(refusal, before) {
    const { timeline } = this.player;
    const status = timeline.addRefusal(refusal, before);
    if (!refusal) return "";
    this.draw();
    const { node } = refusal;
    const asked = timeline.sids.filter((sid) => sid === (node ?? sid));
    const hasNoLeader = asked.some((sid) => serverIn(timeline.latest, sid).state === "LOOKING");
    return status === "refused" && hasNoLeader ? t(asked.length > 1 ? "refused" : "refused.node", { node: asked[0] }) : "";
  }

  /** @param {Stepping} stepping */
  setStepping(stepping) {
    this.stepping = stepping;
    this.draw();
  }

  /** On a phone, scroll to the picture and its caption, and no further. */
  reveal() {
    this.#caption.scrollIntoView({ block: "nearest" });
    this.#bar.scrollIntoView({ block: "nearest" });
  }

  /** In step mode, deliver the oldest message. */
  deliverNext() {
    if (this.stepping.stepping) this.#make({ name: "step", label: "", args: ["step", "1"] });
  }

  /** @param {Target | null} target */
  select(target) {
    this.picture.selection = target;
    this.draw();
  }

  /** @param {number} depth */
  setDepth(depth) {
    if (depth === STORY) this.#view = "ring";
    this.player.setDepth(depth);
  }

  /** @param {Subject} subject */
  setSubject(subject) {
    this.#view = "ring";
    this.picture.selection = null;
    this.player.setSubject(subject);
  }

  /**
   * Show the picture that a text is about. If the reader switches, that holds until the text or its subject changes.
   * @param {Subject} subject
   * @param {string} text The id of a screen, a chapter or an exercise.
   */
  suggestSubject(subject, text) {
    const suggestion = `${text} ${subject}`;
    if (suggestion === this.#suggestion) return;
    this.#suggestion = suggestion;
    if (subject !== this.player.timeline.subject) this.setSubject(subject);
  }

  get #showsClients() {
    return this.player.timeline.subject === "clients";
  }

  /** @param {string} name */
  openView(name) {
    this.#view = name;
    this.player.setDepth(name === "ring" ? this.player.depth : Math.max(this.player.depth, PROTOCOL));
  }

  /** @param {string} choice One of `VIEWS`. */
  #choose(choice) {
    this.isViewChosen = true;
    const [name, depth] = choice.split("-");
    if (depth) {
      this.setSubject(/** @type {Subject} */ (name));
      this.setDepth(Number(depth));
    } else {
      this.openView(name);
    }
  }

  draw() {
    keepingFocus(this.element, () => this.#drawParts(), (this.#showsClients ? this.clients : this.picture).element);
  }

  #drawParts() {
    const { player, options } = this;
    const view = this.#view;
    const { scene, timeline, depth } = player;
    const inPast = Boolean(options.live) && !player.playing && timeline.nextStop(player.position, depth) < timeline.last;
    this.element.dataset.depth = String(depth);
    this.element.toggleAttribute("data-past", inPast);
    this.element.toggleAttribute("data-playing", player.playing);
    this.#past.hidden = !inPast;
    fill(this.#past, icon("clock"), t("past"), el("b", {}, t("past.return")));
    this.#verdict.hidden = inPast;
    this.#invitation.hidden = !options.invites || view !== "ring";
    this.#menu.hidden = !options.details;
    this.#menu.value = view === "ring" ? `${timeline.subject}-${depth}` : view;
    for (const [name, panel] of Object.entries(this.#panels)) panel.hidden = name !== view;
    this.transport.element.hidden = !options.transport;
    this.transport.draw();
    this.#drawMoves();
    if (view === "ring") this.#drawPicture();
    // Words must not run ahead of the picture, which waits for the step's messages.
    const shown = timeline.sceneAt(this.picture.position);
    this.#moves.toggleAttribute("data-ahead", !this.picture.showsPresent);
    this.#drawVerdict(shown);
    this.#drawCaption(this.picture.position);
    this.#legend.hidden = !timeline.sids.length;
    if (this.#showsClients) fill(this.#legend, ...wireLegend());
    else this.#drawLegend(shown);
    if (view === "diagram") this.diagram.draw();
    if (view === "logs") fill(this.#panels.logs, ...logsView(scene, timeline, this.logRows));
    if (view === "votes") fill(this.#panels.votes, ...votesView(scene, timeline));
    this.#fetchView();
  }

  #drawPicture() {
    const { picture, clients } = this;
    const { scene, timeline } = this.player;
    picture.element.hidden = this.#showsClients;
    clients.element.hidden = !this.#showsClients || !timeline.sids.length;
    if (this.#showsClients) clients.draw(scene.clients, { strip: serverStrip(scene, timeline.sids, picture) });
    else picture.draw();
  }

  /** The lab's time, unless the picture shows the past. */
  #presentMs() {
    return this.picture.showsPresent ? this.picture.clock() ?? this.player.timeline.nowMs : null;
  }

  /** @param {string} name */
  #sessionControl(name) {
    /** @type {Target} */
    const target = { kind: "session", name };
    if (!this.picture.isEnabled(target)) return null;
    const id = keyOf(target);
    const attributes = { id, "aria-label": t("client.named", { client: name }), "aria-pressed": id === keyOf(this.picture.selection) };
    return button(attributes, () => this.#click(target));
  }

  /** @param {Scene} scene */
  #drawVerdict(scene) {
    const { timeline, depth } = this.player;
    const { alarm, quorum } = scene;
    const phrase = scene.stalled ? "verdict.stalled" : `verdict.${depth === STORY ? "story" : "protocol"}.${quorum}`;
    const waiting = this.options.explains && !this.player.playing && scene.waiting;
    this.#verdict.dataset.quorum = String(quorum);
    this.#verdict.dataset.alarm = alarm?.kind ?? "";
    if (alarm) fill(this.#verdict, el("b", { role: "alert" }, local(alarm.what)), " ", el("span", {}, local(alarm.why)));
    else if (waiting && scene.stalled) fill(this.#verdict, el("span", {}, local(waiting)));
    else fill(this.#verdict, timeline.sids.length > 0 && t(phrase, scene), waiting && el("span", {}, ` · ${local(waiting)}`));
  }

  /** @param {number} position */
  #drawCaption(position) {
    const { timeline, depth } = this.player;
    const stop = timeline.stopAt(position, depth);
    const caption = this.player.captionAt(position);
    const line = depth === STORY ? undefined : timeline.entry(stop)?.line;
    const causes = timeline.causes(stop).slice(-5);
    fill(this.#caption,
      el("h2", {}, local(caption?.what)),
      el("p", {}, caption ? local(caption.why) : this.options.idleCaption?.()),
      line && el("p", { class: "event" }, el("b", {}, `${line.node !== null ? `n${line.node} ` : ""}${local(line.what)} `), local(line.why)),
      line && depth === SOURCE && el("p", { class: "source" },
        `e${stop} ${line.event} · ${line.src} `,
        causes.length > 0 && `· ${t("because")} `,
        ...causes.map((cause) => button({ class: "link-like" }, () => this.player.seek(cause), `e${cause}`))));
  }

  /** @param {Scene} scene */
  #drawLegend(scene) {
    const { timeline } = this.player;
    /** @type {(sample: Element, text: string) => HTMLElement} */
    const item = (sample, text) => el("span", {}, sample, text);
    const faults = scene.faults.filter((fault) => !fault.links.length && fault.kind !== "pause"); // a card shows that
    const { majorities } = scene;
    const items = majorities ? [
      item(el("i", { class: "majority saved" }), t(majorities.write ? "legend.saved" : "legend.old-list", majorities)),
      item(el("i", { class: "majority voted" }), t(majorities.write ? "legend.voted" : "legend.new-list", majorities)),
    ] : [
      item(blockElement({ label: "", epoch: 1, safe: false }), t("legend.pending")),
      item(blockElement({ label: "", epoch: 1, safe: true }), t("legend.safe")),
    ];
    if (Object.values(scene.blocks).flat().some(({ unlogged }) => unlogged)) {
      items.push(item(blockElement({ label: "", epoch: 1, safe: true, unlogged: true }), t("legend.unlogged")));
    }
    if (timeline.sids.some((sid) => missingOn(scene, sid).length)) {
      const late = Boolean(scene.alarm?.late);
      items.push(item(gapElement("", late), t(late ? "legend.late" : "legend.missing")));
    }
    if (scene.alarm?.kind === "diverged") items.push(item(el("i", { class: "block", "data-conflict": true }), t("legend.conflict")));
    fill(this.#legend, ...items, ...faults.map((fault) => el("span", { class: "fault" }, faultName(fault, scene.clients.names))));
  }

  #drawMoves() {
    const { moves } = this.options;
    const { latest, sids } = this.player.timeline;
    if (!sids.length) this.picture.selection = null;
    const { selection } = this.picture;
    this.#moves.hidden = !moves;
    if (!moves) return;
    const offered = [...(selection ? [] : this.#stepMoves()), ...(sids.length ? moves(selection, latest, this.player.timeline.subject) : [])];
    const movable = sids.filter((sid) => moves({ kind: "server", sid }, latest).length);
    const servers = movable.length > 0;
    const links = !this.#showsClients && sids.some((a) => sids.some((b) => a < b && moves({ kind: "link", a, b }, latest).length));
    let parts = t(servers === links ? "moves.any" : `moves.${servers ? "server" : "link"}`);
    if (servers && !links && movable.length < sids.length) {
      parts = new Intl.ListFormat(language(), { type: "disjunction" }).format(movable.map((sid) => `n${sid}`));
    }
    if (offered.some(({ name }) => name === "wait")) parts = t("moves.client");
    const isFixed = Boolean(this.options.fixedMoves) && !selection && !this.stepping.stepping && offered.length > 0;
    let subject = servers || links ? t(offered.length && !isFixed ? "moves.hint" : "moves.choose", { parts }) : "";
    if (selection?.kind === "server") subject = `n${selection.sid}`;
    if (selection?.kind === "link") subject = t("link", selection);
    if (selection?.kind === "client") subject = t("client");
    if (selection?.kind === "session") subject = t("client.named", { client: selection.name });
    this.#moves.toggleAttribute("data-selected", Boolean(selection));
    this.#moves.toggleAttribute("data-fixed", isFixed);
    // The ids keep the focus on its move; it must not pass to another when that one goes.
    fill(this.#moves,
      subject && el("span", { class: "subject" }, subject),
      ...offered.map((move, index) => button({ id: `move-${index}-${move.name}`, class: "move", "data-move": move.name }, this.#onClickOf(move),
        el("b", {}, move.label), el("code", {}, commandLine(move.args).replace("labctl ", "")))),
      selection && button({ class: "plain", "aria-label": t("close") }, () => this.select(null), icon("cross")));
  }

  /**
   * A double click makes one move, except in step mode, where clicking fast is the point.
   * @param {Move} move
   */
  #onClickOf(move) {
    const make = () => this.#make(move);
    return STEP_MOVES.includes(move.name) ? make : singleClick(make);
  }

  /** @returns {Move[]} */
  #stepMoves() {
    if (!this.stepping.stepping) return [];
    const deliverable = this.stepping.messages.filter(({ first }) => first).slice(0, HELD_MAX);
    return [
      ...deliverable.map((held) => ({ name: "deliver", label: t("do.deliver", held), args: ["deliver", held.id] })),
      { name: "step", label: t("do.step"), args: ["step", "1"] },
      { name: "go", label: t("do.go"), args: ["go"] },
    ];
  }

  /** @param {Target} target */
  #click(target) {
    const byKeyboard = Boolean(document.activeElement?.matches(":focus-visible"));
    this.options.onTouch?.(target)?.(); // it may bring moves
    if (!this.options.moves) return;
    this.select(keyOf(target) === keyOf(this.picture.selection) ? null : target);
    if (!this.picture.selection) return;
    this.#moves.scrollIntoView({ block: "nearest" }); // on a phone they may be below the screen
    if (byKeyboard) this.#moves.querySelector("button")?.focus();
  }

  /** @param {Move} move */
  #make(move) {
    const selected = keyOf(this.picture.selection);
    this.picture.selection = null;
    this.notify("");
    this.player.end(); // a move acts on the present
    if (selected) this.picture.focus(selected);
    this.picture.pulse(CLIENT_MOVES.includes(move.name) ? "client" : selected || `n${move.args[1]}`);
    this.options.onMove?.(move);
  }

  /** Python draws two of the views; ask for one when it is visible and outdated. */
  async #fetchView() {
    const { timeline } = this.player;
    const view = this.#view;
    const wanted = [view, timeline, timeline.last, language()];
    if (!["diagram", "logs"].includes(view) || wanted.every((part, index) => part === this.#fetched[index])) return;
    this.#fetched = wanted;
    const data = await this.options.fetchView?.(view === "logs" ? "rows" : "diagram");
    if (!data) return;
    if (view === "logs") this.logRows = data;
    else this.diagram.setDiagram(data);
    this.draw();
  }
}
