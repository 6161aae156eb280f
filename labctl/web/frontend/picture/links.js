// What lies between the cards: links, faults, votes, and the two majorities.
/** @import {Fault, Scene} from "../core/types.js" */
/** @import {Box, Layout, Point} from "./layout.js" */
import { el, icon, svg } from "../core/dom.js";
import { hasPhrase, t } from "../core/i18n.js";
import { isTrying, serverIn } from "../core/timeline.js";
import { between, linkEnds } from "./layout.js";
import { labelBox } from "./side-layout.js";

/** @type {Record<string, Parameters<typeof icon>[0]>} */
const FAULT_ICONS = { cut: "cross", partition: "cross", hold: "pause", delay: "clock", lose: "scissors" };
const HANDLE_PX = 44;
const HANDLE_PLACES = [0.4, 0.6, 0.3, 0.7, 0.2, 0.8]; // fractions of a link, after its middle
const UNCROWDED_MAX = 3; // servers; with more, a line for every link would hide those that matter

/** @typedef {{a: number, b: number, fault: Fault | undefined, ends: [Point, Point], middle: Point, isQuiet: boolean}} Link A quiet one is hidden until it is pointed at. */

/** @param {Point[]} points */
const pathOf = (points) => `M${points.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L")}`;

/**
 * @param {Layout} layout
 * @param {number} sid
 */
const boxOf = (layout, sid) => /** @type {Box} */ (layout.boxes.get(sid));

/**
 * @param {Scene} scene
 * @param {number} a
 * @param {number} b
 */
export function faultsBetween(scene, a, b) {
  return scene.faults.filter((fault) => fault.links.some((link) => link.includes(a) && link.includes(b)));
}

/**
 * @param {Fault} fault
 * @param {Record<string, string>} [clients] Their names, by session id.
 */
export function faultName(fault, clients) {
  const kind = hasPhrase(`fault.${fault.kind}`) ? t(`fault.${fault.kind}`) : fault.kind;
  const links = fault.links.slice(0, 2).map(([a, b]) => `n${a}→n${b}`).join(", ");
  const where = fault.kind === "partition" ? "" : links || fault.nodes.map((sid) => `n${sid}`).join(", ");
  const detail = fault.detail.replace(/^0x\w+/, (id) => (clients?.[id] ? t("client.named", { client: clients[id] }) : id));
  return [kind, where, detail].filter(Boolean).join(" · ");
}

/** @param {Link} link */
const lengthOf = ({ ends: [from, to] }) => Math.hypot(to.x - from.x, to.y - from.y);

/**
 * The links between the servers. The shortest link of a partition stands for all that it has cut.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {number[]} sids
 * @param {(a: number, b: number) => boolean} isWanted Whether a link is shown in any case.
 * @returns {Link[]}
 */
export function linksOf(scene, layout, sids, isWanted) {
  const pairs = sids.flatMap((a, first) => sids.slice(first + 1).map((b) => ({ a, b, fault: faultsBetween(scene, a, b)[0] })));
  const all = pairs.map(({ a, b, fault }) => {
    const ends = linkEnds(layout, a, b);
    const isQuiet = sids.length > UNCROWDED_MAX && !fault && !isWanted(a, b);
    return { a, b, fault, ends, middle: between(...ends, 0.5), isQuiet };
  });
  const byLength = all.toSorted((one, other) => lengthOf(one) - lengthOf(other));
  const isSummarized = sids.length > UNCROWDED_MAX && layout.regions.length > 0;
  const links = all.filter((link) => {
    if (link.fault?.kind === "partition" && isSummarized) return link === byLength.find(({ fault }) => fault === link.fault);
    return link.fault || !layout.compact || follows(scene, link.a, link.b);
  });
  const obstacles = [...sids.map((sid) => boxOf(layout, sid)), ...layout.regions.map((region) => labelBox(region, layout.em))];
  if (!layout.compact) spreadHandles(links, obstacles);
  return links;
}

/**
 * @param {Point} point
 * @param {Link} link
 */
function distanceToWire({ x, y }, { ends: [from, to] }) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const fraction = ((x - from.x) * dx + (y - from.y) * dy) / (dx * dx + dy * dy);
  const nearest = between(from, to, Math.max(0, Math.min(1, fraction)));
  return Math.hypot(nearest.x - x, nearest.y - y);
}

/**
 * Slide handles along their links until a finger can tell them from each other and from the cards,
 * and the eye can tell which link each is on.
 * @param {Link[]} links
 * @param {Box[]} cards
 */
function spreadHandles(links, cards) {
  /** @type {(point: Point, link: Link) => number} */
  const room = ({ x, y }, link) => Math.min(
    HANDLE_PX,
    ...links.filter((other) => other !== link).map(({ middle }) => Math.hypot(middle.x - x, middle.y - y)),
    ...links.filter((other) => other !== link).map((other) => HANDLE_PX / 2 + 2 * distanceToWire({ x, y }, other)),
    ...cards.map((card) => HANDLE_PX / 2 + 2 * Math.max(Math.abs(card.x - x) - card.width / 2, Math.abs(card.y - y) - card.height / 2)),
  );
  for (const link of [...links, ...links]) {
    for (const fraction of HANDLE_PLACES) {
      const point = between(...link.ends, fraction);
      if (room(point, link) > room(link.middle, link) + 0.5) link.middle = point;
    }
  }
}

/**
 * Whether one of two servers follows the other.
 * @param {Scene} scene
 * @param {number} a
 * @param {number} b
 */
function follows(scene, a, b) {
  const [one, other] = [serverIn(scene, a), serverIn(scene, b)];
  const running = [one, other].every(({ state }) => state !== "DOWN" && state !== "PAUSED");
  return running && ((one.leader === b && !isTrying(one)) || (other.leader === a && !isTrying(other)));
}

/**
 * Whether at least half of a server's links are cut one by one, so that it would look isolated without the others.
 * @param {Link[]} links
 * @param {number} sid
 */
function hasFewLinksLeft(links, sid) {
  const own = links.filter(({ a, b }) => a === sid || b === sid);
  return 2 * own.filter(({ fault }) => fault?.kind === "cut").length >= own.length;
}

/**
 * @param {Link} link
 * @param {Link[]} links All of them.
 * @param {Scene} scene
 */
export function wireOf({ a, b, fault, ends, isQuiet }, links, scene) {
  const kind = fault ? `fault ${fault.kind}` : follows(scene, a, b) && "follows";
  if (isQuiet && kind !== "follows" && !hasFewLinksLeft(links, a) && !hasFewLinksLeft(links, b)) return null;
  return svg("path", { class: `wire ${kind || ""}`, d: pathOf(ends) });
}

/**
 * The control in the middle of a link; it shows the link's fault.
 * @param {Link} link
 * @param {{enabled: boolean, onlyHolds: boolean, selected: boolean, onClick: () => void}} control
 */
export function handleOf({ a, b, fault, middle, isQuiet }, { enabled, onlyHolds, selected, onClick }) {
  if (!fault && !enabled) return null;
  const name = [t("link", { a, b }), fault && faultName(fault)].filter(Boolean).join(": ");
  const directions = fault?.links.filter((link) => link.includes(a) && link.includes(b)) ?? [];
  const sign = onlyHolds ? "more" : "scissors";
  const oneWay = directions.length === 1 && fault?.kind === "cut" && directions[0].map((sid) => `n${sid}`).join("→");
  return el("button", {
    type: "button",
    class: `link ${fault ? `fault ${fault.kind}` : ""}`,
    style: `left:${middle.x.toFixed(1)}px;top:${middle.y.toFixed(1)}px`,
    "data-key": `l${a}-${b}`,
    "data-quiet": isQuiet,
    "aria-label": oneWay ? `${name} ${oneWay}` : name,
    "aria-pressed": enabled ? selected : null,
    title: name,
    disabled: !enabled,
    onclick: onClick,
  }, icon(fault ? FAULT_ICONS[fault.kind] ?? "cross" : sign), oneWay && el("small", {}, oneWay));
}

/**
 * An arrow from each voting server to its candidate, unless that one is out of reach.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {number[]} sids
 */
export function votesOf(scene, layout, sids) {
  return sids.map((sid) => {
    const { state, vote } = serverIn(scene, sid);
    const reachable = vote !== null && layout.boxes.has(vote) && serverIn(scene, vote).state !== "DOWN";
    if (state !== "LOOKING" || vote === sid || !reachable || layout.compact) return null;
    if (faultsBetween(scene, sid, vote).some(({ kind }) => kind === "cut" || kind === "partition")) return null;
    const [from, to] = linkEnds(layout, sid, vote, layout.em * 0.3);
    const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
    const transform = `translate(${to.x} ${to.y}) rotate(${degrees}) scale(${layout.em})`;
    const shaft = between(to, from, (0.6 * layout.em) / Math.hypot(to.x - from.x, to.y - from.y));
    return svg("g", { class: "vote", "data-target": vote },
      svg("path", { class: "shaft", d: pathOf([from, shaft]) }),
      svg("path", { class: "head", d: "M0 0L-.95 -.5V.5z", transform }));
  });
}

/**
 * One shape around the servers that saved a write, and one around those that voted.
 * @param {Scene["majorities"]} majorities
 * @param {Layout} layout
 */
export function majoritiesOf(majorities, layout) {
  if (!majorities) return [];
  /** @type {(name: string, sids: number[], padding: number) => Element} */
  const shape = (name, sids, padding) => {
    const boxes = sids.map((sid) => boxOf(layout, sid));
    const outlines = boxes.map(({ x, y, width, height }) => svg("rect", {
      x: x - width / 2 - padding, y: y - height / 2 - padding,
      width: width + 2 * padding, height: height + 2 * padding, rx: layout.em + padding,
    }));
    const band = svg("path", { d: pathOf(boxes), "stroke-width": boxes[0].height * 0.5 });
    return svg("g", { class: `majority ${name}` }, band, ...outlines);
  };
  return [majorities.voted.length ? shape("voted", majorities.voted, layout.em * 0.9) : null, shape("saved", majorities.saved, layout.em * 0.45)];
}
