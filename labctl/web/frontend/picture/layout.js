// Where the servers and the client stand. Sizes are designed in em and scaled to fit.
import { CLIENT } from "../core/timeline.js";
import { arrangeSides, placeSides, roomForCards } from "./side-layout.js";

/** @typedef {{x: number, y: number}} Point */
/** @typedef {{width: number, height: number}} Size */
/** @typedef {Point & Size} Box Its centre and size; in a Layout, in pixels. */
/**
 * @typedef {object} Layout
 * @property {number} em The picture's font size, in pixels.
 * @property {"wide" | "tall" | "hall"} shape
 * @property {boolean} compact There are too many servers to show their logs.
 * @property {number} blocks How many fit on a disk.
 * @property {Map<number, Box>} boxes By server id, and CLIENT.
 * @property {Box[]} regions Of the sides of a partition.
 */

const EM_MAX = 21;
const HALL_EM_MAX = 40;
const MARGIN = { x: 1, top: 1.5, bottom: 0.9 }; // room for a crown and for outlines
const STRETCH_MAX = 1.3;
const SIDE_CARD_WIDTH_MIN = 11; // sides make the picture smaller, but not its text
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
  if (count <= 6) return { card: [11, 6.4], ring: [39, 25], blocks: 3 };
  return { card: [11.6, 6.4], ring: count === 7 ? [52, 26] : [54, 33], blocks: 3 };
}

/**
 * The same for a lecture hall, where the servers stand closer so that they can be larger.
 * @param {number} count
 */
function hallDesign(count) {
  if (count <= 2) return design(count, true, false);
  if (count <= 4) return { card: [12.4, 6.9], ring: [31, 17.6], blocks: 3 };
  if (count <= 6) return { card: [11, 6.9], ring: [37, count === 5 ? 21.5 : 23], blocks: 3 };
  return { card: [7.6, 3.7], ring: [38, 24], blocks: 0 };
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
 * Put cards on a ring that fills an area.
 * @param {number[]} sids
 * @param {Box} area
 * @param {Size} card
 * @param {Point[]} points
 * @returns {[number, Box][]}
 */
function placeCards(sids, area, card, points) {
  return points.map(({ x, y }, index) => [sids[index], {
    x: area.x + (x - 0.5) * (area.width - card.width),
    y: area.y + (y - 0.5) * (area.height - card.height),
    ...card,
  }]);
}

/**
 * @param {number} width
 * @param {number} height
 * @param {number[]} sids
 * @param {number[][]} sides The servers on each side of a partition; none if there is no partition.
 * @param {{hasClient: boolean} | null} hall For a lecture hall: the client is a strip above the servers, or is left out.
 * @returns {Layout}
 */
export function layoutOf(width, height, sids, sides = [], hall = null) {
  const wide = !hall && width >= 560 && width > 1.1 * height;
  const { card: [cardWidth, cardHeight], ring, blocks } = hall ? hallDesign(sids.length) : design(sids.length, wide, width > 2.1 * height);
  const card = { width: sides.length && blocks ? Math.max(cardWidth, SIDE_CARD_WIDTH_MIN) : cardWidth, height: cardHeight };
  const client = wide ? [11, Math.min(ring[1] + 0.4, 14.6)] : [hall ? ring[0] : Math.min(ring[0] + 12, 26), hall ? 2.9 : 3.9];
  const reserved = wide ? [client[0] + (sids.length > 1 ? 1.9 : 6.4), 0] : [0, hall?.hasClient === false ? 0 : client[1] + 1.6];
  /** @param {Size} servers The largest font size at which they fit, together with the client. */
  const emFor = (servers) => Math.min(
    width / (Math.max(servers.width + reserved[0], client[0]) + 2 * MARGIN.x),
    height / (servers.height + reserved[1] + MARGIN.top + MARGIN.bottom),
  );
  const grid = sides.length ? arrangeSides(sides, card, emFor) : null;
  const needed = grid ?? { width: ring[0], height: ring[1] };
  const em = Math.max(1, Math.min(hall ? HALL_EM_MAX : EM_MAX, emFor(needed), emFor({ width: ring[0], height: ring[1] })));

  const areaWidth = Math.min(Math.max(needed.width, ring[0]) * STRETCH_MAX, width / em - reserved[0] - 2 * MARGIN.x);
  const areaHeight = Math.min(Math.max(needed.height, ring[1]) * STRETCH_MAX, height / em - reserved[1] - MARGIN.top - MARGIN.bottom);
  const left = (width / em - areaWidth - reserved[0]) / 2;
  const top = (height / em - areaHeight - reserved[1] + (wide || !reserved[1] ? MARGIN.top - MARGIN.bottom : 0)) / 2;
  const area = { x: left + reserved[0] + areaWidth / 2, y: top + reserved[1] + areaHeight / 2, width: areaWidth, height: areaHeight };
  const regions = grid ? placeSides(grid, area) : [];
  const cards = grid
    ? sides.flatMap((side, index) => placeCards(side, roomForCards(regions[index]), card, sidePoints(side.length, grid.isRow)))
    : placeCards(sids, area, card, ringPoints(sids.length, wide || Boolean(hall)));
  const clientY = wide && sids.length !== 3 ? area.y : top + client[1] / 2;
  cards.push([CLIENT, { x: wide ? left + client[0] / 2 : width / em / 2, y: clientY, width: hall ? areaWidth : client[0], height: client[1] }]);

  /** @param {Box} box */
  const inPixels = (box) => ({ x: box.x * em, y: box.y * em, width: box.width * em, height: box.height * em });
  const boxes = new Map(cards.map(([sid, box]) => [sid, inPixels(box)]));
  return { em, shape: hall ? "hall" : wide ? "wide" : "tall", compact: !blocks, blocks, boxes, regions: regions.map(inPixels) };
}

/**
 * @param {number} count
 * @param {boolean} isRow The sides stand in one row, so a pair stands upright.
 */
function sidePoints(count, isRow) {
  if (count === 2 && isRow) return [{ x: 0.5, y: 0 }, { x: 0.5, y: 1 }];
  return ringPoints(count, true);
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
export function linkEnds({ boxes, shape, regions }, from, to, padding = 0) {
  const ring = [...boxes.keys()].filter((sid) => sid !== CLIENT);
  const [a, b] = [ring.indexOf(from), ring.indexOf(to)];
  const table = shape === "tall" && ring.length === 5 && !regions.length ? TALL_FIVE_OFFSETS : {};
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
