// The picture: servers, client and messages at the player's position.
/** @import {Scene, Translated} from "../core/types.js" */
/** @import {Player, Step} from "../core/player.js" */
/** @import {Box, Layout} from "./layout.js" */
/** @import {Secret} from "./secrets.js" */
import { el, fill, svg } from "../core/dom.js";
import { language, local } from "../core/i18n.js";
import { CLIENT, STORY } from "../core/timeline.js";
import { ServerCard } from "./cards.js";
import { ClientCard } from "./client-card.js";
import { layoutOf } from "./layout.js";
import { handleOf, linksOf, majoritiesOf, votesOf, wireOf } from "./links.js";
import { drawMessages, markSaved } from "./messages.js";
import { conceal } from "./secrets.js";
import { regionsOf, sidesOf } from "./sides.js";
import { heartbeatsOf, runningTimersOf, timersOf } from "./silence.js";

/** @typedef {{kind: "server", sid: number} | {kind: "link", a: number, b: number} | {kind: "client"} | {kind: "session", name: string}} Target */

const TIMER_REDRAW_MS = 200;
const TWO_LINE_BLOCK_EM_MIN = 12; // pixels; text does not shrink with the picture
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** @param {Target | null} target */
export function keyOf(target) {
  if (target?.kind === "server") return `n${target.sid}`;
  if (target?.kind === "session") return `session-${target.name}`;
  return target?.kind === "link" ? `l${target.a}-${target.b}` : target?.kind ?? "";
}

export class Picture {
  /** @type {Target | null} */
  selection = null;
  /** @type {(target: Target) => boolean} Whether a part can be clicked. */
  isEnabled = () => false;
  /** @type {(target: Target) => boolean} Whether a link can be held, but not cut. */
  onlyHolds = () => false;
  /** Recordings have no heartbeats, so they can be drawn only on a healthy ensemble at rest. */
  showsHeartbeats = false;
  isSimple = false;
  /** Links are a game's pieces: all that can be clicked are shown, and a partition moves no server. */
  isBoard = false;
  /** A server that has never run is "not started", and does not look like a crashed one. */
  marksUnstarted = false;
  /** @type {Secret[]} What a question asks for, so that the picture must not show it. */
  secrets = [];
  /** @type {Record<number, Translated>} Labels on servers. */
  pins = {};
  /** @type {Scene["majorities"]} To outline, in place of the scene's. */
  majorities = null;
  /** @type {{hasClient: boolean} | null} Draw for the back row of a lecture hall. */
  hall = null;
  /** @type {() => number | null} The lab's time, if it passes as the reader's does. */
  clock = () => null;
  /** @type {Map<number, ServerCard>} */
  #servers = new Map();
  /** @type {Step | null} */
  #drawnStep = null;
  #drawnLook = "";
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #arrival;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timerRedraw;
  #size = { width: 0, height: 0 };
  /** @type {Target | null} The server that was last under the pointer. Its links are shown. */
  #pointedAt = null;

  /**
   * @param {Player} player
   * @param {(target: Target) => void} onClick
   */
  constructor(player, onClick) {
    this.player = player;
    this.onClick = onClick;
    this.sides = el("div");
    this.wires = svg("svg", { class: "wires", "aria-hidden": true });
    this.client = new ClientCard(() => onClick({ kind: "client" }));
    this.cards = el("div");
    this.handles = el("div");
    this.messages = el("div", { "aria-hidden": true });
    this.timers = el("div", { id: "timers", "aria-hidden": true });
    this.element = el("div", { id: "picture", tabindex: -1, onpointerleave: () => this.#pointAt(null) },
      this.sides, this.wires, this.client.element, this.cards, this.handles, this.messages, this.timers);
    new ResizeObserver(([{ contentRect }]) => {
      this.#size = { width: contentRect.width, height: contentRect.height };
      this.draw();
    }).observe(this.element);
  }

  /** Draw at the present size, without waiting for the resize observer. */
  measure() {
    this.#size = { width: this.element.clientWidth, height: this.element.clientHeight };
    this.draw();
  }

  /** The position that the servers show: the player's, once the step's messages have arrived. */
  get position() {
    const { step, position } = this.player;
    return this.#arrival && step === this.#drawnStep ? step.from : position;
  }

  /** Those at the end of the step, so that its messages and its cards share one layout. */
  get #sides() {
    const { scene, timeline } = this.player;
    return this.isBoard ? [] : sidesOf(conceal(scene, this.secrets), timeline.sids);
  }

  /** Animate a new step; otherwise update what has changed. */
  draw() {
    const { step, timeline, depth, scene } = this.player;
    const { width, height } = this.#size;
    // On a phone these change the height, so they must not wait for the resize observer.
    this.element.toggleAttribute("data-crowded", [5, 6].includes(timeline.sids.length));
    this.element.toggleAttribute("data-alone", timeline.sids.length === 1);
    if (!width) return;
    const layout = layoutOf(width, height, timeline.sids, this.#sides.map(({ nodes }) => nodes), this.hall);
    const look = [width, height, language(), this.showsHeartbeats].join();
    const isNew = step !== this.#drawnStep;
    const animated = isNew && step.animated && !reducedMotion.matches;
    if (isNew || look !== this.#drawnLook) {
      clearTimeout(this.#arrival);
      this.#arrival = undefined;
      const inFlight = animated && step.arrivalMs ? timeline.sceneAt(step.from) : scene;
      this.messages.replaceChildren(...drawMessages(step, inFlight, layout, { depth, animated }));
      const silence = this.player.caption?.silence;
      const isTimeout = timeline.stopAt(this.player.position, depth) === timeline.stopAt(this.player.position, STORY);
      if (silence && isTimeout) this.messages.append(...timersOf(silence, scene, layout, animated ? step.arrivalMs : 0));
      if (this.showsHeartbeats) this.messages.append(...heartbeatsOf(scene, layout, !reducedMotion.matches));
    }
    this.messages.hidden = this.secrets.includes("leader") && !this.player.playing; // they come from the leader
    this.#drawnStep = step;
    this.#drawnLook = look;
    if (animated && step.arrivalMs) {
      this.#arrival = setTimeout(() => this.#arrive(layout), step.arrivalMs);
    }
    // Until the messages have arrived, the servers are as they were.
    if (this.#arrival) this.#drawScene(timeline.sceneAt(step.from), layout, false);
    else this.#drawScene(scene, layout, animated);
    this.#drawTimers(layout);
  }

  /** Whether the picture shows the end of the timeline, or nothing worth a caption has happened since. */
  get showsPresent() {
    const { timeline } = this.player;
    return timeline.stopAt(timeline.last, STORY) <= this.position;
  }

  /** @param {Layout} layout */
  #drawTimers(layout) {
    clearTimeout(this.#timerRedraw);
    const nowMs = this.clock();
    const { scene, caption } = this.player;
    // A caption about a timeout brings its own timers.
    const timers = nowMs !== null && this.showsPresent && !caption?.silence ? runningTimersOf(scene, layout, nowMs) : [];
    this.timers.replaceChildren(...timers);
    if (timers.length) this.#timerRedraw = setTimeout(() => this.#drawTimers(layout), TIMER_REDRAW_MS);
  }

  /** @param {Layout} layout */
  #arrive(layout) {
    const { scene } = this.player;
    this.#arrival = undefined;
    this.#drawScene(scene, layout, true);
    markSaved(this.messages, scene, this.player.depth);
    this.player.announceArrival();
  }

  /**
   * @param {Scene} wholeScene
   * @param {Layout} layout
   * @param {boolean} animated
   */
  #drawScene(wholeScene, layout, animated) {
    const scene = conceal(wholeScene, this.secrets);
    const { sids } = this.player.timeline;
    const { element } = this;
    element.style.fontSize = `${layout.em}px`;
    element.dataset.shape = layout.shape;
    element.toggleAttribute("data-compact", layout.compact);
    element.toggleAttribute("data-simple", this.isSimple);
    if (sids.length && !this.#servers.size) performance.mark("picture"); // for bench/site.py
    element.toggleAttribute("data-small", layout.em < TWO_LINE_BLOCK_EM_MIN);
    fill(this.sides, ...regionsOf(this.#sides, this.player.scene.voters, layout));
    this.#keepCards(sids);
    for (const [sid, card] of this.#servers) {
      const { isSimple: simple, marksUnstarted } = this;
      card.draw(scene, layout, { depth: this.player.depth, animated, simple, marksUnstarted, pin: local(this.pins[sid]) });
      this.#drawControl(card.element, { kind: "server", sid });
    }
    this.client.element.hidden = !sids.length || this.hall?.hasClient === false;
    this.client.draw(scene, /** @type {Box} */ (layout.boxes.get(CLIENT)), layout);
    this.#drawControl(this.client.element, { kind: "client" });

    const links = linksOf(scene, layout, sids, (a, b) => this.#isLinkWanted(a, b));
    fill(this.wires, ...links.map((link) => wireOf(link, links, scene)), ...majoritiesOf(this.majorities ?? scene.majorities, layout), ...votesOf(scene, layout, sids));
    const focused = this.handles.querySelector(":focus")?.getAttribute("data-key");
    fill(this.handles, ...links.map((link) => {
      /** @type {Target} */
      const target = { kind: "link", a: link.a, b: link.b };
      const selected = keyOf(target) === keyOf(this.selection);
      return handleOf(link, { enabled: this.isEnabled(target), onlyHolds: this.onlyHolds(target), selected, onClick: () => this.onClick(target) });
    }));
    if (focused) this.focus(focused);
  }

  /**
   * @param {number} a
   * @param {number} b
   */
  #isLinkWanted(a, b) {
    /** @type {Target} */
    const link = { kind: "link", a, b };
    if (!this.isEnabled(link)) return false;
    const chosen = keyOf(this.selection ?? this.#pointedAt);
    return this.isBoard || [`n${a}`, `n${b}`, keyOf(link)].includes(chosen);
  }

  /** @param {Target | null} target */
  #pointAt(target) {
    if (keyOf(target) === keyOf(this.#pointedAt)) return;
    this.#pointedAt = target;
    this.draw();
  }

  /**
   * Show at once where a move acts; Python needs a moment to say what comes of it.
   * @param {string} key As `keyOf` gives it; for any other, all servers.
   */
  pulse(key) {
    if (reducedMotion.matches) return;
    const target = this.element.querySelector(`[data-key="${CSS.escape(key)}"]`);
    for (const part of target ? [target] : this.cards.children) {
      const { offsetLeft, offsetTop, offsetWidth, offsetHeight } = /** @type {HTMLElement} */ (part);
      const style = `left:${offsetLeft}px;top:${offsetTop}px;width:${offsetWidth}px;height:${offsetHeight}px`;
      const ring = el("div", { class: `pulse ${part.matches(".link") ? "round" : ""}`, style });
      this.element.append(ring);
      ring.animate({ transform: ["none", "scale(1.25)"], opacity: [1, 0] }, { duration: 450, easing: "ease-out" }).onfinish = () => ring.remove();
    }
  }

  /** @param {string} key As `keyOf` gives it. */
  focus(key) {
    /** @type {HTMLElement | null} */ (this.element.querySelector(`[data-key="${key}"]`))?.focus({ preventScroll: true });
  }

  /**
   * @param {HTMLButtonElement} card
   * @param {Target} target
   */
  #drawControl(card, target) {
    card.disabled = !this.isEnabled(target);
    card.setAttribute("aria-pressed", String(keyOf(target) === keyOf(this.selection)));
  }

  /** @param {number[]} sids */
  #keepCards(sids) {
    if (String(sids) === String([...this.#servers.keys()])) return;
    this.#servers = new Map(sids.map((sid) => [sid, new ServerCard(sid, () => this.onClick({ kind: "server", sid }))]));
    for (const [sid, card] of this.#servers) card.element.onpointerenter = () => this.#pointAt({ kind: "server", sid });
    this.cards.replaceChildren(...[...this.#servers.values()].map((card) => card.element));
  }
}
