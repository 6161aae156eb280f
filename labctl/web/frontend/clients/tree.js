// The servers' side of the picture: the committed tree, copies that differ from it, and a recipe's storage.
/** @import {Copy, Frame, Storage, Watch, Znode} from "../core/client-frame.js" */
import { STORAGE } from "../core/client-frame.js";
import { el, icon } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { inColourOf } from "./cards.js";

const WATCHERS_NAMED_MAX = 3;
/** Violations in which a client's value contradicts a znode's. */
const VALUE_HARMS = /-(count|config|read)$/;

/** @param {Znode} znode */
const isGone = ({ change }) => change === "deleted" || change === "missing";

/**
 * @param {Znode} znode
 * @param {Frame} frame
 * @param {{harm: string, isDense: boolean}} options
 */
export function znodeRow(znode, frame, { harm, isDense }) {
  const { path, change, data, owner, place } = znode;
  const ancestors = frame.znodes.filter((other) => path.startsWith(`${other.path}/`));
  const prefix = ancestors.length ? `${ancestors.at(-1)?.path}/` : "";
  const watches = frame.watches.filter((watch) => watch.path === path);
  const harmed = frame.clients.filter((client) => client.isHarmed).map((client) => client.name);
  const isAwaited = watches.some((watch) => harmed.includes(watch.client));
  const isOwned = Boolean(owner) && !isGone(znode);
  const hasLine = owner || watches.length || frame.message?.path === path || frame.clients.some(({ notice }) => notice?.path === path);
  const isLeaf = !frame.znodes.some((other) => other.path.startsWith(`${path}/`));
  const attributes = {
    "data-path": path, "data-change": change, "data-minor": isLeaf && !hasLine, style: `--depth:${ancestors.length}`,
    "data-harmed": harmed.length > 0 && (harm === "stuck" ? isAwaited : VALUE_HARMS.test(harm) && Boolean(data)),
    ...(isOwned && inColourOf(owner)),
  };
  return el("li", attributes,
    el("code", { class: "name" }, prefix && !isDense && el("span", {}, prefix), path.slice(prefix.length)),
    ...contents(znode),
    frame.message?.path === path && frame.message.outcome === "refused" && el("span", { class: "tag harm" }, t("clients.znode.refused", frame.message)),
    place === 1 && el("span", { class: "first detail" }, t("clients.znode.first")),
    isOwned && el("span", { class: "mark" }, t(isDense ? "clients.znode.owner" : "clients.znode.ephemeral", znode)),
    !isGone(znode) && !owner && prefix && el("span", { class: "detail" }, t("clients.znode.persistent")),
    ...watchMarks(watches, znode.moreWatchers));
}

/** @param {Znode} znode */
function contents(znode) {
  const { change, data, version, owner, hasExpired } = znode;
  if (isGone(znode)) return [el("span", { class: "gone" }, t(`clients.znode.${hasExpired ? "expired" : change}`, znode))];
  const showsVersion = version > 0 || (Boolean(data) && !owner);
  return [data && el("code", { class: "data" }, `= ${data}`), showsVersion && el("span", { class: "detail" }, t("clients.version", znode))];
}

/**
 * @param {Watch[]} watches On one znode.
 * @param {number} moreWatchers Its watchers that have no card.
 */
function watchMarks(watches, moreWatchers = 0) {
  const count = new Set(watches.map(({ client }) => client)).size + moreWatchers;
  if (moreWatchers || count > WATCHERS_NAMED_MAX) {
    return [el("span", { class: "mark crowd" }, icon("eye"), t(count > 1 ? "clients.watch.many" : "clients.watch.hidden", { count }))];
  }
  return watches.map((watch) => {
    const kind = watch.onChildren ? "children" : "set";
    const client = /^\d+$/.test(watch.client) ? t("client.named", watch) : watch.client; // a bare number reads as a count
    return el("span", { class: "mark", ...inColourOf(watch.client) }, icon("eye"), t(`clients.watch.${watch.hasFired ? "fired" : kind}`, { client }));
  });
}

/**
 * @param {Copy} copy
 * @param {number} index Among the frame's copies.
 */
export function copyBox({ server, readers, znodes, hasDiverged }, index) {
  const title = hasDiverged ? "clients.copy.diverged" : "clients.copy";
  const rows = znodes.map((znode) => el("li", { "data-change": znode.change },
    el("code", { class: "name" }, znode.path), ...contents(znode),
    znode.owner && el("span", { class: "mark", ...inColourOf(znode.owner) }, t("clients.znode.owner", znode))));
  return el("div", { class: "tree-box copy", "data-path": copyKey(index) },
    el("b", {}, t(server === null ? "clients.copy.unnamed" : title, { server }),
      readers.length > 0 && ` · ${t("clients.copy.readers", { readers: readers.join(", ") })}`),
    el("ul", {}, ...rows));
}

/** @param {number} index The result stands in place of a path, where a wire ends at a copy. */
export const copyKey = (index) => `copy ${index}`;

/**
 * @param {Storage} storage
 * @param {Frame} frame
 * @param {string} harm
 */
export function storageBox({ token, writers, overwritten }, frame, harm) {
  const isOver = frame.clients.some((client) => client.isHarmed);
  const isRefused = (frame.message?.path === STORAGE && frame.message.outcome === "error") || (isOver && harm === "refused");
  return el("div", { class: "tree-box storage", "data-path": STORAGE, "data-harmed": isOver && (isRefused || Boolean(overwritten)) },
    el("b", {}, t("clients.storage")),
    el("span", {}, token ? t("clients.storage.token", { token }) : t("clients.storage.unused")),
    ...writers.map((client) => client === overwritten
      ? el("span", { class: "tag harm" }, t("clients.storage.lost", { client }))
      : el("span", { class: "mark", ...inColourOf(client) }, t("clients.storage.update", { client }))),
    isRefused && el("span", { class: "tag harm" }, t("clients.storage.refused", { client: frame.actor })));
}
