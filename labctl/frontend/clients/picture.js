// The picture of a recipe's run: clients on the left, znodes on the right, and wires between them.
/** @import {Frame} from "./cards.js" */
import { el, fill, svg } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { STORAGE, clientCard, storageBox, znodeRow } from "./cards.js";

/** @typedef {{client: string, path: string, kind: string, isHarmed?: boolean}} Wire */

const WIRE_GAP = 9; // pixels between wires that end at the same part
const ARROW = "M0 0l-8 -4.5v9z";
const CROSS = "M-5 -5l10 10M5 -5l-10 10";

export class RecipePicture {
  /** @type {Frame | null} */
  #frame = null;
  #wires = svg("svg", { class: "recipe-wires", "aria-hidden": true });
  #clients = el("ul", { class: "recipe-clients" });
  #tree = el("ul");
  #storage = el("div");
  #content = el("div", {},
    this.#wires,
    this.#clients,
    el("div", { class: "recipe-servers" }, el("div", { class: "recipe-box" }, el("b", {}, "ZooKeeper"), this.#tree), this.#storage));
  element = el("div", { id: "recipe", role: "group", tabindex: 0 }, this.#content);

  constructor() {
    const observer = new ResizeObserver(() => this.#drawWires());
    observer.observe(this.#content);
  }

  /**
   * @param {Frame} frame
   * @param {string} harm The kind of violation, which the last frame shows.
   */
  draw(frame, harm) {
    this.#frame = frame;
    this.element.setAttribute("aria-label", t("recipe.picture"));
    this.#content.dataset.clients = String(frame.clients.length);
    fill(this.#clients, ...frame.clients.map((client) => clientCard(client, frame, harm)));
    fill(this.#tree, ...frame.znodes.map((znode) => znodeRow(znode, frame, harm)));
    fill(this.#storage, frame.storage && storageBox(frame.storage, frame, harm));
    this.#drawWires();
  }

  #drawWires() {
    if (!this.#frame || !this.element.offsetParent) return;
    const wires = wiresOf(this.#frame);
    const origin = this.#content.getBoundingClientRect();
    /** @type {(wire: Wire, end: "client" | "path") => number[]} */
    const pointOf = (wire, end) => {
      const part = this.#content.querySelector(`[data-${end === "client" ? "card" : "path"}="${CSS.escape(wire[end])}"]`);
      const box = part?.getBoundingClientRect() ?? origin;
      const sharing = wires.filter((other) => other[end] === wire[end]);
      const gap = Math.min(WIRE_GAP, box.height / (sharing.length + 1));
      const y = box.top + box.height / 2 + (sharing.indexOf(wire) - (sharing.length - 1) / 2) * gap;
      return [(end === "client" ? box.right : box.left) - origin.left, y - origin.top].map(Math.round);
    };
    fill(this.#wires, ...wires.map((wire) => wireElement(wire, pointOf(wire, "client"), pointOf(wire, "path"))));
  }
}

/**
 * Return a frame's wires, in the order of the clients and then of the znodes, so that few cross.
 * @param {Frame} frame
 */
function wiresOf({ clients, znodes, watches, message }) {
  /** @type {Wire[]} */
  const wires = [];
  for (const { name: client, isHarmed } of clients) {
    for (const path of [...znodes.map((znode) => znode.path), STORAGE]) {
      const znode = znodes.find((other) => other.path === path);
      const watch = watches.find((other) => other.client === client && other.path === path);
      if (message?.client === client && message.path === path) {
        wires.push({ client, path, kind: message.outcome });
        continue;
      }
      if (znode?.owner === client && znode.change !== "deleted") wires.push({ client, path, kind: "owns" });
      if (watch) wires.push({ client, path, kind: watch.hasFired ? "fired" : "watches", isHarmed });
    }
  }
  return wires;
}

/**
 * @param {Wire} wire
 * @param {number[]} from At the client.
 * @param {number[]} to At the znode.
 */
function wireElement({ client, kind, isHarmed }, [x1, y1], [x2, y2]) {
  const middle = (x1 + x2) / 2;
  const reachesZnode = ["ok", "error", "lost-reply"].includes(kind);
  const reachesClient = ["event", "fired"].includes(kind);
  const [start, end] = [reachesClient ? x1 + 7 : x1, reachesZnode ? x2 - 7 : x2];
  return svg("g", { "data-client": client, "data-wire": kind, "data-harmed": isHarmed },
    svg("path", { class: "line", d: `M${start} ${y1}C${middle} ${y1} ${middle} ${y2} ${end} ${y2}` }),
    reachesZnode && svg("path", { class: "head", d: ARROW, transform: `translate(${x2} ${y2})` }),
    reachesClient && svg("path", { class: "head", d: ARROW, transform: `translate(${x1} ${y1}) rotate(180)` }),
    kind === "owns" && svg("circle", { class: "head", cx: x2, cy: y2, r: 3.5 }),
    kind.startsWith("lost") && svg("g", { class: "cut", transform: `translate(${middle} ${(y1 + y2) / 2})` },
      svg("circle", { r: 11 }), svg("path", { d: CROSS })));
}
