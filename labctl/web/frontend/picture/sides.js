// The sides of a partition: each is tinted, and says whether it is a majority.
/** @import {Scene, Side} from "../core/types.js" */
/** @import {Layout} from "./layout.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { place } from "./cards.js";

/**
 * The scene's sides, without servers that the picture does not show.
 * @param {Scene} scene
 * @param {number[]} sids
 * @returns {Side[]}
 */
export function sidesOf({ sides }, sids) {
  const shown = sides.map((side) => ({ ...side, nodes: side.nodes.filter((sid) => sids.includes(sid)) }));
  const isComplete = sids.every((sid) => shown.some(({ nodes }) => nodes.includes(sid)));
  return isComplete && shown.every(({ nodes }) => nodes.length) ? shown : [];
}

/**
 * @param {Side[]} sides
 * @param {number} voters
 * @param {Layout} layout
 */
export function regionsOf(sides, voters, { regions }) {
  return sides.map(({ have, stopped, quorum, whole, weighted, isUncounted }, index) => {
    const count = t(stopped ? "side.running" : "side.count", { have, voters });
    const verdict = t(`side.${weighted ? "quorum" : "majority"}.${quorum}`);
    const isInDoubt = quorum && !whole;
    const label = t(isInDoubt ? "side.broken" : "side", { count, verdict });
    const counted = { class: "side", "data-quorum": isInDoubt ? "maybe" : String(quorum) };
    const region = isUncounted ? el("div", { class: "side" }) : el("div", counted, el("b", {}, label));
    place(region, regions[index]);
    return region;
  });
}
