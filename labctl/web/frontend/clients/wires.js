// The lines from clients into the tree: ownership, watches, requests and notifications.
/** @import {Client, Frame} from "../core/client-frame.js" */
import { STORAGE } from "../core/client-frame.js";
import { el, svg } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { inColourOf } from "./cards.js";
import { copyKey } from "./tree.js";

/** @typedef {{client: string, path: string, kind: string, isHarmed?: boolean}} Wire */

const ARROW = "M0 0l-8 -4.5v9z";
const CROSS = "M-5 -5l10 10M5 -5l-10 10";

/**
 * Return a client's wires from top to bottom, so that few cross.
 * @param {Client} client
 * @param {Frame} frame
 */
export function wiresOf({ name: client, isHarmed, notice }, { znodes, watches, message, copies, storage }) {
  const copy = copies.find(({ readers }) => readers.includes(client));
  const request = message?.client === client ? message : null;
  const asksCopy = request && request.outcome !== "refused" && copy?.znodes.some(({ path }) => path === request.path);
  /** @type {Wire[]} */
  const wires = [];
  for (const { path, owner, change } of znodes) {
    const watch = watches.find((other) => other.client === client && other.path === path);
    const isAsked = request?.path === path && !asksCopy;
    const isOwned = owner === client && change !== "deleted";
    // What a successful request has left behind says more than its arrow.
    if (isAsked && !(request.outcome === "ok" && (watch || isOwned))) wires.push({ client, path, kind: request.outcome });
    if (notice?.path === path) wires.push({ client, path, kind: "event" });
    if (isOwned) wires.push({ client, path, kind: "owns" });
    if (watch) wires.push({ client, path, kind: watch.hasFired ? "fired" : "watches", isHarmed });
  }
  if (copy) wires.push({ client, path: copyKey(copies.indexOf(copy)), kind: asksCopy ? request.outcome : "reads" });
  const refusing = copies.findIndex(({ server }) => request?.path === `n${server}`);
  if (refusing >= 0) wires.push({ client, path: copyKey(refusing), kind: "refused" });
  if (storage && request?.path === STORAGE) wires.push({ client, path: STORAGE, kind: request.outcome });
  return wires;
}

/**
 * @param {Wire} wire
 * @param {number[]} from At the client.
 * @param {number[]} to At the znode.
 */
export function wireElement({ client, kind, isHarmed }, [x1, y1], [x2, y2]) {
  const middle = (x1 + x2) / 2;
  const reachesZnode = ["ok", "error", "refused", "lost-reply"].includes(kind);
  const reachesClient = ["event", "fired"].includes(kind);
  const isCrossed = ["refused", "lost-request", "lost-reply"].includes(kind);
  const [start, end] = [reachesClient ? x1 + 7 : x1, reachesZnode ? x2 - 7 : x2];
  const curve = `M${start} ${y1}C${middle} ${y1} ${middle} ${y2} ${end} ${y2}`;
  return svg("g", { "data-wire": kind, "data-harmed": isHarmed, ...inColourOf(client) },
    svg("path", { class: "line", d: curve }),
    reachesZnode && svg("path", { class: "head", d: ARROW, transform: `translate(${x2} ${y2})` }),
    reachesClient && svg("path", { class: "head", d: ARROW, transform: `translate(${x1} ${y1}) rotate(180)` }),
    kind === "fired" && svg("circle", { class: "head", cx: middle, cy: (y1 + y2) / 2, r: 5 }),
    kind === "owns" && svg("circle", { class: "head", cx: x2, cy: y2, r: 3.5 }),
    isCrossed && svg("g", { class: "cut", transform: `translate(${middle} ${(y1 + y2) / 2})` },
      svg("circle", { r: 11 }), svg("path", { d: CROSS })));
}

/**
 * A dot that travels once along a wire, from the znode to the client.
 * @param {Element} wire
 * @param {string} client
 */
export function parcelOn(wire, client) {
  const d = wire.querySelector(".line")?.getAttribute("d");
  return svg("path", { class: "parcel", d, pathLength: 100, ...inColourOf(client) });
}

/** A sample of each common kind of wire, with its meaning. */
export function wireLegend() {
  return ["owns", "watches", "ok", "event"].map((kind) => el("span", {},
    svg("svg", { class: "client-wires", "aria-hidden": true }, wireElement({ client: "", path: "", kind }, [1, 6], [18, 6])),
    t(`clients.wire.${kind}`)));
}
