// Where the servers and the client stand. Sizes are designed in em and scaled to fit.
import { CLIENT } from "../core/timeline.js";

/** @typedef {{x: number, y: number}} Point */
/** @typedef {Point & {width: number, height: number}} Box Its centre and size, in pixels. */
/**
 * @typedef {object} Layout
 * @property {number} em The picture's font size, in pixels.
 * @property {"wide" | "tall"} shape
 * @property {boolean} compact There are too many servers to show their logs.
 * @property {number} blocks How many fit on a disk.
 * @property {Map<number, Box>} boxes By server id, and CLIENT.
 */

const EM_MAX = 21;
const MARGIN = { x: 1, top: 1.5, bottom: 0.9 }; // room for a crown and for outlines
const STRETCH_MAX = 1.3;
/** @type {Record<number, number[][]>} On a phone, a circle would leave no room between five or six cards. */
const TALL_RINGS = {
  5: [[0.06, 1], [0, 0.48], [0.5, 0], [1, 0.48], [0.94, 1]],
  6: [[0.1, 1], [0, 0.5], [0.1, 0], [0.9, 0], [1, 0.5], [0.9, 1]],
};
/**
 * In the tall ring of five, a line from the top card's centre to a bottom card's would pass under a third.
 * By places in the ring: how far right of their centres a link meets its two cards, in card widths.
 * @type {Record<string, number[]>}
 */
const TALL_FIVE_OFFSETS = { "0-2": [0.45, -0.2], "2-4": [0.2, -0.45], "1-2": [0, -0.3], "2-3": [0.3, 0] };

/**
 * The size of a card and of the whole ring, in em.
 * @param {number} count
 * @param {boolean} wide
 * @param {boolean} short Height is scarcer than width.
 */
function design(count, wide, short) {
  if (count > (wide ? 9 : 6)) {
    const side = Math.max(22, count * 1.45);
    return { card: [3.4, 2.2], ring: [side, side], blocks: 0 };
  }
  if (count <= 2) return { card: wide ? [13.5, 6.4] : [10.6, 6.2], ring: [count * (wide ? 16 : 13), 10], blocks: 3 };
  if (!wide && count <= 4) return { card: [10.2, 6.4], ring: [26, 17.5], blocks: 3 };
  if (!wide) return { card: [9.7, 6.6], ring: [27, 26], blocks: 3 };
  if (count <= 4) return { card: [13.5, 6.4], ring: [35, 20], blocks: 4 };
  if (count === 5 && short) return { card: [11, 6.4], ring: [41, 22], blocks: 3 };
  return { card: [10.6, 6.4], ring: count <= 6 ? [38, 25] : [52, 33], blocks: 3 };
}

/**
 * Points on a circle, clockwise from the bottom left, scaled to fill a unit square.
 * @param {number} count
 * @param {boolean} wide
 * @returns {Point[]}
 */
function ringPoints(count, wide) {
  if (!wide && TALL_RINGS[count]) return TALL_RINGS[count].map(([x, y]) => ({ x, y }));
  const angles = Array.from({ length: count }, (_, index) => Math.PI / 2 + (Math.PI * (2 * index + 1)) / count);
  /** @param {number[]} values */
  const scaled = (values) => {
    const low = Math.min(...values);
    const range = Math.max(...values) - low;
    return values.map((value) => (range > 0.01 ? (value - low) / range : 0.5));
  };
  const ys = scaled(angles.map(Math.sin));
  return scaled(angles.map(Math.cos)).map((x, index) => ({ x, y: ys[index] }));
}

/**
 * @param {number} width
 * @param {number} height
 * @param {number[]} sids
 * @returns {Layout}
 */
export function layoutOf(width, height, sids) {
  const wide = width >= 560 && width > 1.1 * height;
  const { card, ring, blocks } = design(sids.length, wide, width > 2.1 * height);
  const client = wide ? [11, Math.min(ring[1] + 0.4, 14.6)] : [Math.min(ring[0] + 12, 26), 3.9];
  const reserved = wide ? [client[0] + (sids.length > 1 ? 1.9 : 6.4), 0] : [0, client[1] + 1.6];
  const needed = [
    Math.max(ring[0] + reserved[0], client[0]) + 2 * MARGIN.x,
    ring[1] + reserved[1] + MARGIN.top + MARGIN.bottom,
  ];
  const em = Math.max(1, Math.min(EM_MAX, width / needed[0], height / needed[1]));
  const ringWidth = Math.min(ring[0] * STRETCH_MAX, width / em - reserved[0] - 2 * MARGIN.x);
  const ringHeight = Math.min(ring[1] * STRETCH_MAX, height / em - reserved[1] - MARGIN.top - MARGIN.bottom);
  const left = (width / em - ringWidth - reserved[0]) / 2;
  const top = (height / em - ringHeight - reserved[1] + (wide ? MARGIN.top - MARGIN.bottom : 0)) / 2;

  /** @type {(x: number, y: number, size: number[]) => Box} */
  const box = (x, y, size) => ({ x: x * em, y: y * em, width: size[0] * em, height: size[1] * em });
  const boxes = new Map(ringPoints(sids.length, wide).map(({ x, y }, index) => [sids[index], box(
    left + reserved[0] + card[0] / 2 + x * (ringWidth - card[0]),
    top + reserved[1] + card[1] / 2 + y * (ringHeight - card[1]),
    card,
  )]));
  const clientY = sids.length === 3 ? top + client[1] / 2 : top + ringHeight / 2;
  boxes.set(CLIENT, wide ? box(left + client[0] / 2, clientY, client) : box(width / em / 2, top + client[1] / 2, client));
  return { em, shape: wide ? "wide" : "tall", compact: !blocks, blocks, boxes };
}

/**
 * @param {Point} from
 * @param {Point} to
 * @param {number} fraction
 */
export function between(from, to, fraction) {
  return { x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction };
}

/**
 * The ends of the link from one server to another.
 * @param {Layout} layout
 * @param {number} from
 * @param {number} to
 * @returns {[Point, Point]}
 */
export function linkEnds({ boxes, shape }, from, to, padding = 0) {
  const ring = [...boxes.keys()].filter((sid) => sid !== CLIENT);
  const [a, b] = [ring.indexOf(from), ring.indexOf(to)];
  const table = shape === "tall" && ring.length === 5 ? TALL_FIVE_OFFSETS : {};
  const offsets = table[`${a}-${b}`] ?? table[`${b}-${a}`]?.toReversed() ?? [0, 0];
  const [start, end] = [from, to].map((sid, index) => {
    const box = /** @type {Box} */ (boxes.get(sid));
    return { ...box, x: box.x + offsets[index] * box.width };
  });
  return gapBetween(start, end, padding);
}

/**
 * The part of the line between two cards that neither covers.
 * @param {Box} from
 * @param {Box} to
 * @returns {[Point, Point]}
 */
export function gapBetween(from, to, padding = 0) {
  /** @param {Box} box */
  const covered = (box) => Math.min(
    (box.width / 2 + padding) / Math.abs(to.x - from.x),
    (box.height / 2 + padding) / Math.abs(to.y - from.y),
  );
  return [between(from, to, covered(from)), between(from, to, 1 - covered(to))];
}
