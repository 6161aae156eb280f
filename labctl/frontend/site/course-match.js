// Compares the commands that made the reader's lab with those that a course card describes.

/**
 * @typedef {object} CardLab
 * @property {string[]} needs The commands that made the lab that the card describes. None if the card makes its own.
 * @property {string[]} leaves The commands that made the lab once the card's own have run.
 * @property {number[]} steps For each button, the place of its command in `leaves`, from 1. It is 0 for one that is not there.
 */

/**
 * @param {string[]} one
 * @param {string[]} other
 */
function sharedLength(one, other) {
  const index = one.findIndex((command, at) => command !== other[at]);
  return index < 0 ? one.length : index;
}

/**
 * For each button, whether the lab has run its command, be it typed or run to catch up.
 * @param {CardLab} card
 * @param {string[]} done The commands that made the lab.
 */
export function alreadyRun({ leaves, steps }, done) {
  const shared = sharedLength(done, leaves);
  const isSameLab = shared === Math.min(done.length, leaves.length) && shared > 1; // every lab begins with `up`
  return steps.map((step) => isSameLab && step > 0 && step <= shared);
}

/**
 * Whether the lab has run other commands than the card's, or lacks one that the card shows as run.
 * @param {CardLab} card
 * @param {string[]} done
 * @param {boolean[]} ticked For each button.
 */
export function hasDiverged({ needs, leaves, steps }, done, ticked) {
  const shared = sharedLength(done, leaves);
  const lastTicked = Math.max(0, ...steps.filter((_, index) => ticked[index]));
  const describesLab = needs.length > 0 || lastTicked > 0;
  return describesLab && (shared < done.length || shared < lastTicked);
}

/**
 * The commands that make the lab on which the card's buttons run. For a card that makes its own, that is its `up`.
 * @param {CardLab} card
 */
export function commandsBefore({ needs, leaves }) {
  return needs.length ? needs : leaves.slice(0, 1);
}
