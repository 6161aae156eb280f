// The picture of clients: what they were told on the left, what the servers decided on the right, and wires between.
// It draws any frame that it is given, so a page may have several.
/** @import {Frame} from "../core/client-frame.js" */
/** @import {Wire} from "./wires.js" */
import { EMPTY_FRAME } from "../core/client-frame.js";
import { el, fill, svg } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { clientCard, leaseTag } from "./cards.js";
import { copyBox, storageBox, znodeRow } from "./tree.js";
import { parcelOn, wireElement, wiresOf } from "./wires.js";

const WIRE_GAP = 9; // pixels between wires that end at the same part
const COUNTDOWN_REDRAW_MS = 500;
// With more, each gets a single line.
const ROOMY_CLIENTS_MAX = 4;
const ROOMY_ZNODES_MAX = 6;

/** @param {string} text */
const remark = (text) => el("p", { class: "remark" }, text);

export class ClientPicture {
  #frame = EMPTY_FRAME;
  #harm = "";
  /** @type {Set<string>} The clients whose notification has been animated. */
  #notified = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #countdown;
  #wires = svg("svg", { class: "client-wires", "aria-hidden": true });
  #parcels = svg("svg", { class: "client-wires", "aria-hidden": true });
  #clientsTitle = el("b");
  #clients = el("ul", { class: "client-cards" });
  #clientsEnd = el("div");
  #treeTitle = el("b");
  #strip = el("div", { class: "strip" });
  #tree = el("ul");
  #treeEnd = el("div");
  #boxes = el("div", { class: "other-boxes" });
  #content = el("div", {}, this.#wires, this.#parcels,
    el("div", { class: "told" }, this.#clientsTitle, this.#clients, this.#clientsEnd),
    el("div", { class: "decided" }, this.#treeTitle, el("div", { class: "tree-box" }, this.#strip, this.#tree, this.#treeEnd), this.#boxes));

  /**
   * @param {string} id
   * @param {() => number | null} clock The lab's time, if the frame shows the present.
   * @param {(name: string) => Element | null} controlOf The button that covers a client's card, if it has moves.
   */
  constructor(id, clock = () => null, controlOf = () => null) {
    this.controlOf = controlOf;
    this.clock = clock;
    this.element = el("div", { id, class: "client-picture", role: "group", tabindex: 0 }, this.#content);
    const observer = new ResizeObserver(() => this.#drawWires());
    for (const part of [this.#content, this.#clients]) observer.observe(part);
  }

  /**
   * @param {Frame} frame
   * @param {{harm?: string, strip?: Element[]}} options The kind of a recipe's violation; the servers, if they are known.
   */
  draw(frame, { harm = "", strip = [] } = {}) {
    this.#frame = frame;
    this.#harm = harm;
    this.element.setAttribute("aria-label", t("clients.picture"));
    fill(this.#strip, ...strip);
    this.#drawClients();
    this.#drawTree();
    this.#drawWires();
  }

  #drawClients() {
    const frame = this.#frame;
    const { clients, moreClients, moreNotified } = frame;
    const nowMs = this.clock();
    this.#clients.toggleAttribute("data-dense", clients.length > ROOMY_CLIENTS_MAX);
    fill(this.#clientsTitle, t("clients.told"));
    fill(this.#clients, ...clients.map((client) => clientCard(client, frame, { harm: this.#harm, nowMs, control: this.controlOf(client.name) })));
    fill(this.#clientsEnd,
      !clients.length && !moreClients && remark(t("clients.none")),
      moreClients > 0 && remark(t(moreNotified ? "clients.more.notified" : "clients.more", frame)));
    this.#countDown();
  }

  /** Redraw only the timers, so that a card keeps the focus, and a click that has begun. */
  #countDown() {
    clearTimeout(this.#countdown);
    const nowMs = this.clock();
    const leases = this.#frame.clients.map(({ lease }) => (lease?.state === "silent" ? lease : null));
    if (nowMs === null || !this.element.offsetParent || !leases.some(Boolean)) return;
    for (const [index, lease] of leases.entries()) {
      if (lease) this.#clients.children[index].querySelector(".lease")?.replaceWith(leaseTag(lease, nowMs));
    }
    this.#countdown = setTimeout(() => this.#countDown(), COUNTDOWN_REDRAW_MS);
  }

  #drawTree() {
    const frame = this.#frame;
    const { znodes, copies, storage, moreZnodes } = frame;
    const unrecorded = [frame.unrecorded || []].flat(); // a scene that 0.9.0 has stored has one string
    const isDense = znodes.length > ROOMY_ZNODES_MAX;
    this.#tree.toggleAttribute("data-dense", isDense);
    fill(this.#treeTitle, t("clients.decided"));
    fill(this.#tree, ...znodes.map((znode) => znodeRow(znode, frame, { harm: this.#harm, isDense })));
    fill(this.#treeEnd,
      !znodes.length && !unrecorded.length && remark(t("clients.empty")),
      moreZnodes > 0 && remark(t(unrecorded.includes("writes") ? "clients.more.znodes.partly" : "clients.more.znodes", frame)),
      ...unrecorded.map((part) => remark(t(`clients.unrecorded.${part}`))));
    fill(this.#boxes, ...copies.map(copyBox), storage && storageBox(storage, frame, this.#harm));
  }

  #drawWires() {
    if (!this.element.offsetParent) return;
    const wires = this.#frame.clients.flatMap((client) => wiresOf(client, this.#frame));
    const origin = this.#content.getBoundingClientRect();
    const scale = origin.width / this.#content.offsetWidth; // a slide is scaled to its screen
    /** @type {(wire: Wire, end: "client" | "path") => number[]} */
    const pointOf = (wire, end) => {
      const part = this.#content.querySelector(`[data-${end === "client" ? "card" : "path"}="${CSS.escape(wire[end])}"]`);
      const box = part?.getBoundingClientRect() ?? origin;
      const sharing = wires.filter((other) => other[end] === wire[end]);
      const gap = Math.min(WIRE_GAP, box.height / (sharing.length + 1));
      const y = box.top + box.height / 2 + (sharing.indexOf(wire) - (sharing.length - 1) / 2) * gap;
      return [(end === "client" ? box.right : box.left) - origin.left, y - origin.top].map((length) => Math.round(length / scale));
    };
    fill(this.#wires, ...wires.map((wire) => wireElement(wire, pointOf(wire, "client"), pointOf(wire, "path"))));
    this.#sendNotifications(wires);
  }

  /** @param {Wire[]} wires As they have just been drawn. */
  #sendNotifications(wires) {
    const events = wires.filter(({ kind }) => kind === "event");
    const fresh = events.filter(({ client }) => !this.#notified.has(client));
    this.#notified = new Set(events.map(({ client }) => client));
    if (fresh.length || !events.length) {
      this.#parcels.replaceChildren(...fresh.map((wire) => parcelOn(this.#wires.children[wires.indexOf(wire)], wire.client)));
    }
  }
}
