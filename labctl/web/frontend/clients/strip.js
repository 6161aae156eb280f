// The servers in one row: who leads, who is down, and the faults among them.
/** @import {Scene} from "../core/types.js" */
/** @import {Picture, Target} from "../picture/picture.js" */
import { button, el, icon } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { serverIn } from "../core/timeline.js";
import { roleOf } from "../picture/cards.js";
import { faultName } from "../picture/links.js";
import { keyOf } from "../picture/picture.js";

/**
 * @param {Scene} scene
 * @param {number[]} sids
 * @param {Picture} picture A server has the same moves as in this picture.
 */
export function serverStrip(scene, sids, picture) {
  const members = sids.filter((sid) => !scene.removed.includes(sid));
  const faults = scene.faults.filter(({ kind, nodes, links }) => kind !== "pause" && nodes.length + links.length > 0);
  return [
    ...members.map((sid) => serverChip(scene, sid, picture)),
    ...faults.map((fault) => el("span", { class: "trouble" }, faultName(fault))),
  ];
}

/**
 * @param {Scene} scene
 * @param {number} sid
 * @param {Picture} picture
 */
function serverChip(scene, sid, picture) {
  /** @type {Target} */
  const target = { kind: "server", sid };
  const server = serverIn(scene, sid);
  const leads = server.state === "LEADING" && server.serving;
  const follows = server.state === "FOLLOWING" && server.serving;
  const isBehind = scene.clients.copies.some((copy) => copy.server === sid && !copy.hasDiverged);
  const chip = el("span", { class: "chip", "data-role": leads ? "leader" : server.state, "data-behind": isBehind },
    leads && icon("crown"), el("b", {}, `n${sid}`), " ", !follows && el("span", {}, roleOf(sid, server)), follows && isBehind && t("clients.server.behind"));
  if (!picture.isEnabled(target)) return chip;
  return button({ id: `strip-n${sid}`, "aria-pressed": keyOf(target) === keyOf(picture.selection) }, () => picture.onClick(target), chip);
}
