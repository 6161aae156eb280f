// Draws messages and moves them along their links.
/** @import {Message, Scene} from "../core/types.js" */
/** @import {AddressedMessage, Flight} from "../core/flights.js" */
/** @import {Step} from "../core/player.js" */
/** @import {Box, Layout, Point} from "./layout.js" */
import { el } from "../core/dom.js";
import { hasPhrase, t } from "../core/i18n.js";
import { STORY } from "../core/timeline.js";
import { blockElement } from "./cards.js";
import { between, linkEnds } from "./layout.js";
import { faultsBetween } from "./links.js";

const CARRIERS = ["REQUEST", "PROPOSAL", "INFORM", "DIFF", "SNAP"]; // the others only name a write
const BLOCKS_MAX = 3;

/**
 * @param {AddressedMessage} message
 * @param {Scene} scene
 * @param {number} depth
 */
function messageElement(message, scene, depth) {
  const { kind, contents, purpose, source, target, failure } = message;
  const onDisks = Object.values(scene.blocks).flat();
  const carried = CARRIERS.includes(kind) ? (message.blocks ?? []).slice(-BLOCKS_MAX) : [];
  const blocks = carried.map((block) => onDisks.find(({ zxid, unlogged }) => zxid === block.zxid && !unlogged) ?? block);
  let label = kind;
  if (purpose === "client" && !blocks.length) {
    label = depth === STORY && failure === "missing" ? t("receipt.missing") : contents;
  } else if (depth === STORY && kind === "PROPOSAL" && blocks.length && blocks.every(({ safe }) => safe)) {
    label = t("message.late");
  } else if (depth === STORY && hasPhrase(`message.${kind}`)) {
    label = t(`message.${kind}`, { write: message.blocks?.map((block) => block.label).join(", ") });
  } else if (kind === "NOTIFICATION") {
    label = t("message.vote", { candidate: contents.split(" ")[0] });
  }
  const attributes = { class: `message ${purpose}`, "data-kind": kind, "data-source": source, "data-target": target, "data-failure": failure };
  return el("div", attributes,
    blocks.length > 0 && el("span", { class: "cargo" }, ...blocks.map(blockElement)),
    el("span", { class: "label" }, label));
}

/**
 * Fill the blocks of drawn messages that a majority has saved meanwhile.
 * @param {HTMLElement} messages
 * @param {Scene} scene
 * @param {number} depth
 */
export function markSaved(messages, scene, depth) {
  const safe = new Set(Object.values(scene.blocks).flat().filter((block) => block.safe).map((block) => block.label));
  for (const block of messages.querySelectorAll(".block")) {
    if (safe.has(block.getAttribute("title") ?? "")) block.setAttribute("data-safe", "");
  }
  if (depth !== STORY) return;
  const late = messages.querySelectorAll("[data-kind=PROPOSAL]:has(.block):not(:has(.block:not([data-safe]))) .label");
  for (const label of late) label.textContent = t("message.late");
}

/**
 * Where a message starts, waits and ends. It keeps to the right of its link.
 * @param {AddressedMessage} message
 * @param {Scene} scene
 * @param {Layout} layout
 */
function routeOf({ source, target }, scene, layout) {
  const [from, to] = /** @type {Box[]} */ ([source, target].map((sid) => layout.boxes.get(sid)));
  const [start, end] = linkEnds(layout, source, target);
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const blocked = faultsBetween(scene, source, target).length > 0;
  const aside = layout.em * (blocked ? 3 : 0.9); // clear of the fault's sign
  const middle = between(start, end, 0.5);
  const centre = [...layout.boxes].filter(([sid]) => sid >= 0).reduce(
    (sum, [, box], _, all) => ({ x: sum.x + box.x / all.length, y: sum.y + box.y / all.length }), { x: 0, y: 0 });
  const right = { x: -(to.y - from.y) / length, y: (to.x - from.x) / length };
  const inward = right.x * (centre.x - middle.x) + right.y * (centre.y - middle.y) > 0;
  const side = blocked && inward ? -1 : 1; // a queue waits outside the ring
  const level = blocked && Math.abs(right.x) > 0.5 ? 0 : 1; // beside the sign, clear of the cards
  const wait = { x: middle.x + right.x * aside * side, y: middle.y + right.y * aside * side * level };
  /** @param {Box} box */
  const disk = (box) => ({ x: box.x, y: box.y + box.height * 0.24 });
  return { start: disk(from), wait, end: disk(to) };
}

/** @param {Point} point */
const translation = ({ x, y }) => `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px) translate(-50%, -50%)`;

/**
 * Return the elements of a step's messages; if `animated`, they are moving.
 * @param {Step} step
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {{depth: number, animated: boolean}} options
 */
export function drawMessages(step, scene, layout, { depth, animated }) {
  const { boxes } = layout;
  const flights = step.flights.filter(({ message }) => boxes.has(message.source) && boxes.has(message.target));
  return flights.flatMap((flight) => {
    const staysVisible = flight.outcome === "waits" || depth !== STORY;
    if (!animated && !staysVisible) return [];
    const element = messageElement(flight.message, scene, depth);
    const route = routeOf(flight.message, scene, layout);
    if (flight.outcome === "arrives" && staysVisible) route.end = between(route.wait, route.end, 0.35);
    element.dataset.outcome = flight.outcome;
    element.style.transform = translation(flight.outcome === "arrives" ? route.end : route.wait);
    if (!staysVisible) element.style.visibility = "hidden";
    if (animated) animate(element, flight, route, step);
    return [element];
  });
}

/**
 * Arrivals come first, leg by leg. New messages leave once those have arrived.
 * @param {HTMLElement} element
 * @param {Flight} flight
 * @param {{start: Point, wait: Point, end: Point}} route
 * @param {Step} step
 */
function animate(element, { outcome, departs, leg }, { start, wait, end }, { legMs, arrivalMs }) {
  const visible = ["visible", "visible"];
  const from = translation(departs ? start : wait);
  if (outcome === "lost") {
    const fallen = translation({ x: wait.x, y: wait.y + 40 });
    element.animate({ transform: [from, fallen], opacity: [1, 0], visibility: visible }, 2 * legMs);
    return;
  }
  if (outcome === "waits" && !departs) return;
  const delay = outcome === "waits" ? arrivalMs : leg * legMs;
  const transform = [from, translation(outcome === "waits" ? wait : end)];
  const before = departs ? "hidden" : "visible";
  element.animate({ transform: [from, from], visibility: [before, before] }, delay);
  element.animate({ transform, visibility: visible }, { delay, duration: legMs, easing: "ease-in-out" });
}
