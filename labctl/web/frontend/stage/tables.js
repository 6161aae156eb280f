// The Logs and Votes views.
/** @import {Log, Scene} from "../core/types.js" */
/** @import {Timeline} from "../core/timeline.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";

/** @typedef {[number, string, string]} LogRow The last zxid of a row, its label, and its write if it has one. */

const SIGNS = { logged: "◔", committed: "●", doomed: "!", cut: "✂", snapshot: "▒" };

/**
 * @param {Log} log
 * @param {number} zxid
 */
function statusOf(log, zxid) {
  for (const status of /** @type {const} */ (["committed", "doomed", "logged", "cut"])) {
    if (log[status]?.some(([first, last]) => first <= zxid && zxid <= last)) return status;
  }
  return zxid <= (log.snapshot ?? 0) ? "snapshot" : null;
}

/**
 * @param {string[]} headings
 * @param {HTMLElement[]} rows
 */
function table(headings, rows) {
  const head = el("tr", {}, ...headings.map((heading) => el("th", { scope: "col" }, heading)));
  return el("table", {}, el("thead", {}, head), el("tbody", {}, ...rows));
}

/**
 * @param {Scene} scene
 * @param {Timeline} timeline
 * @param {LogRow[]} rows
 */
export function logsView(scene, { sids }, rows) {
  if (!rows.length) return [el("p", {}, t("logs.empty"))];
  const legend = Object.entries(SIGNS).map(([status, sign]) => `${sign} ${t(`log.${status}`)}`).join(" · ");
  // A zxid that was used twice is named as the servers have it in this scene.
  const held = new Map(Object.values(scene.blocks).flat().map((block) => [Number(block.zxid), block.label]));
  const body = rows.map(([zxid, label, write]) => el("tr", {},
    el("th", { scope: "row" }, label, write && el("b", {}, ` ${held.get(zxid) ?? write}`)),
    ...sids.map((sid) => {
      const status = statusOf(scene.logs[sid] ?? {}, zxid);
      if (!status) return el("td");
      return el("td", { "data-status": status }, SIGNS[status], el("span", {}, ` ${t(`log.${status}`)}`));
    })));
  return [el("p", { class: "note" }, legend), table([t("logs.zxid"), ...sids.map((sid) => `n${sid}`)], body)];
}

/**
 * @param {Scene} scene
 * @param {Timeline} timeline
 */
export function votesView(scene, { sids, voters }) {
  const body = sids.map((sid) => el("tr", {},
    el("th", { scope: "row" }, `n${sid}`),
    ...voters.map((voter) => {
      const vote = scene.votes[sid]?.[voter];
      if (!vote) return el("td", { class: "none" }, "-");
      const [candidate, ...history] = vote.split(" ");
      return el("td", { class: voter === sid && "own" }, `→ ${candidate}`, el("small", {}, ` ${history.join(" ")}`));
    })));
  const headings = [t("votes.heard"), ...voters.map((sid) => t("votes.of", { sid }))];
  return [el("p", { class: "note" }, t("votes.legend", scene)), table(headings, body)];
}
