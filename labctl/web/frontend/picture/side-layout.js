// Gives each side of a partition a region of its own. Sizes are in em.
/** @import {Box, Size} from "./layout.js" */

/** @typedef {Size & {rows: Size[][], isRow: boolean}} Grid The smallest sizes of the regions, and of them all. */

const PADDING = { x: 0.7, top: 3.6, bottom: 0.8 }; // the top holds the label and a crown
const CARD_GAP = { x: 2, y: 2 };
const SIDE_GAP = 2.4;
const REGION_WIDTH_MIN = 11; // for the label

/** @param {number[]} values */
const sum = (values) => values.reduce((total, value) => total + value, 0);

/**
 * @param {number} count
 * @param {Size} card
 * @param {boolean} isRow
 * @returns {Size}
 */
function regionSize(count, card, isRow) {
  const across = Math.ceil(count / 2);
  const pair = isRow ? [1, 2] : [2, 1];
  const [columns, rows] = count === 2 ? pair : [across, across];
  return {
    width: Math.max(REGION_WIDTH_MIN, columns * (card.width + CARD_GAP.x) - CARD_GAP.x + 2 * PADDING.x),
    height: rows * (card.height + CARD_GAP.y) - CARD_GAP.y + PADDING.top + PADDING.bottom,
  };
}

/** @param {Size[]} row */
const rowHeight = (row) => Math.max(...row.map(({ height }) => height));

/**
 * Choose the number of sides in a row that makes the picture largest.
 * @param {number[][]} sides
 * @param {Size} card
 * @param {(size: Size) => number} emFor
 * @returns {Grid}
 */
export function arrangeSides(sides, card, emFor) {
  const grids = sides.map((_, index) => {
    const perRow = sides.length - index;
    const isRow = perRow === sides.length;
    const sizes = sides.map((side) => regionSize(side.length, card, isRow));
    const rows = Array.from({ length: Math.ceil(sizes.length / perRow) }, (__, row) => sizes.slice(row * perRow, (row + 1) * perRow));
    const width = Math.max(...rows.map((row) => sum(row.map((size) => size.width + SIDE_GAP)))) - SIDE_GAP;
    const height = sum(rows.map((row) => rowHeight(row) + SIDE_GAP)) - SIDE_GAP;
    return { rows, isRow, width, height };
  });
  return grids.reduce((best, grid) => (emFor(grid) > emFor(best) ? grid : best));
}

/**
 * Divide a length in proportion, with a gap between the parts.
 * @param {number} centre
 * @param {number} length
 * @param {number[]} shares
 */
function divide(centre, length, shares) {
  const scale = (length - SIDE_GAP * (shares.length - 1)) / sum(shares);
  return shares.map((share, index) => {
    const start = centre - length / 2 + sum(shares.slice(0, index)) * scale + index * SIDE_GAP;
    return { centre: start + (share * scale) / 2, length: share * scale };
  });
}

/**
 * Stretch the regions to fill an area.
 * @param {Grid} grid
 * @param {Box} area
 * @returns {Box[]} In the order of the sides.
 */
export function placeSides({ rows }, area) {
  const bands = divide(area.y, area.height, rows.map(rowHeight));
  return rows.flatMap((row, index) => divide(area.x, area.width, row.map(({ width }) => width)).map((column) => (
    { x: column.centre, y: bands[index].centre, width: column.length, height: bands[index].length })));
}

/**
 * @param {Box} region In pixels, like the result.
 * @param {number} em
 * @returns {Box}
 */
export function labelBox({ x, y, width, height }, em) {
  return { x, y: y - height / 2 + em, width: Math.min(width, 14 * em), height: 2 * em };
}

/**
 * @param {Box} region
 * @returns {Box}
 */
export function roomForCards({ x, y, width, height }) {
  return { x, y: y + (PADDING.top - PADDING.bottom) / 2, width: width - 2 * PADDING.x, height: height - PADDING.top - PADDING.bottom };
}
