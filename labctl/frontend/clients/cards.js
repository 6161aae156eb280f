// The parts of a recipe's picture. labctl/assignments/recipes/picture.py describes their data.
import { el, icon } from "../core/dom.js";
import { hasPhrase, t } from "../core/i18n.js";

/**
 * @typedef {object} Client
 * @property {string} name
 * @property {"new" | "running" | "waiting" | "sleeping" | "returned" | "crashed"} status
 * @property {number} session
 * @property {"connected" | "disconnected" | "lagging" | "closed"} link
 * @property {number} line
 * @property {string} lastCall
 * @property {{kind: string, value: string, isOutdated: boolean} | null} claim
 * @property {boolean} isHarmed
 */

/**
 * @typedef {object} Znode
 * @property {string} path
 * @property {"" | "created" | "changed" | "deleted" | "missing"} change
 * @property {string} data
 * @property {number} version
 * @property {string} owner
 * @property {string[][]} oldCopies
 */

/** @typedef {{token: string, writers: string[], overwritten: string}} Storage */

/**
 * @typedef {object} Frame
 * @property {Client[]} clients
 * @property {Znode[]} znodes
 * @property {{client: string, path: string, onChildren: boolean, hasFired: boolean}[]} watches
 * @property {Storage | null} storage
 * @property {string} actor
 * @property {number} line
 * @property {{client: string, path: string, outcome: string} | null} message
 */

export const STORAGE = "storage";
const ADMIN = "admin";
/** Violations in which a client's value contradicts a znode's. */
const VALUE_HARMS = /-(count|config|read)$/;

/** @param {string} name */
const badge = (name) => el("b", { class: "badge", "data-client": name }, name === ADMIN ? t("recipe.admin") : name);

/**
 * @param {Client} client
 * @param {Frame} frame
 * @param {string} harm
 */
export function clientCard(client, frame, harm) {
  const { name, status, claim, isHarmed, lastCall } = client;
  const attributes = {
    "data-card": name, "data-client": name, "data-status": status, "data-acting": frame.actor === name, "data-harmed": isHarmed,
    "data-claim": claim && !claim.isOutdated && claim.kind,
  };
  return el("li", attributes,
    el("div", { class: "who" }, badge(name), ...stateTags(client, harm)),
    el("div", { class: "facts" }, ...(name === ADMIN ? [] : sessionTags(client)), lastCall && el("code", { title: lastCall }, lastCall)));
}

/**
 * What a client claims, and what it is doing.
 * @param {Client} client
 * @param {string} harm
 */
function stateTags({ name, status, claim, isHarmed }, harm) {
  const tags = [];
  if (claim) {
    const key = `recipe.claim.${claim.kind}${claim.isOutdated ? ".outdated" : ""}`;
    const symbol = { holds: icon("lock"), leads: icon("crown") }[claim.kind];
    const token = claim.kind === "holds" && claim.value ? ` · ${t("recipe.token", claim)}` : "";
    tags.push(el("span", { class: "tag claim", "data-outdated": claim.isOutdated }, symbol, t(key, claim) + token));
  }
  const isPlain = status === "running" || status === "returned";
  if (isHarmed && hasPhrase(`recipe.harm.${harm}`)) tags.push(el("span", { class: "tag harm" }, t(`recipe.harm.${harm}`)));
  else if (name !== ADMIN && !(claim && isPlain)) {
    const isWaiting = status === "waiting" || status === "sleeping";
    tags.push(el("span", { class: "tag status" }, isWaiting && icon("clock"), t(`recipe.status.${status}`)));
  }
  return tags;
}

/** @param {Client} client */
function sessionTags({ name, session, link }) {
  const expired = link === "closed" ? session : session - 1;
  return [
    expired > 0 && el("span", { class: "trouble" }, t("recipe.session.expired", { number: `${name}${expired}` })),
    link !== "closed" && el("span", {}, t("recipe.session", { number: `${name}${session}` })),
    (link === "disconnected" || link === "lagging") && el("span", { class: "trouble" }, t(`recipe.link.${link}`)),
  ];
}

/**
 * @param {Znode} znode
 * @param {Frame} frame
 * @param {string} harm
 */
export function znodeRow({ path, change, data, version, owner, oldCopies }, frame, harm) {
  const parent = frame.znodes.findLast((other) => path.startsWith(`${other.path}/`));
  const depth = frame.znodes.filter((other) => path.startsWith(`${other.path}/`)).length;
  const watches = frame.watches.filter((watch) => watch.path === path);
  const harmed = frame.clients.filter((client) => client.isHarmed).map((client) => client.name);
  const isAwaited = watches.some((watch) => harmed.includes(watch.client));
  const isGone = change === "deleted" || change === "missing";
  const attributes = {
    "data-path": path, "data-change": change, "data-client": !isGone && owner, style: `--depth:${depth}`,
    "data-harmed": harmed.length > 0 && (harm === "stuck" ? isAwaited : VALUE_HARMS.test(harm) && Boolean(data)),
  };
  return el("li", attributes,
    el("code", { class: "name" }, parent && el("span", {}, `${parent.path}/`), path.slice(parent ? parent.path.length + 1 : 0)),
    !isGone && data && el("code", { class: "data" }, `= ${data}`),
    !isGone && (version > 0 || (Boolean(data) && !owner)) && el("span", {}, t("recipe.version", { version })),
    isGone && el("span", { class: "gone" }, t(`recipe.znode.${change}`)),
    !isGone && owner && el("span", { class: "mark", "data-client": owner }, t("recipe.znode.ephemeral", { owner })),
    !isGone && !owner && depth > 0 && el("span", {}, t("recipe.znode.persistent")),
    ...watches.map((watch) => el("span", { class: "mark watch", "data-client": watch.client }, icon("eye"),
      t(`recipe.watch.${watch.hasFired ? "fired" : watch.onChildren ? "children" : "set"}`, watch))),
    ...oldCopies.map(([client, value]) => el("span", { class: "trouble" }, t("recipe.znode.old", { client, value }))));
}

/**
 * @param {Storage} storage
 * @param {Frame} frame
 * @param {string} harm
 */
export function storageBox({ token, writers, overwritten }, frame, harm) {
  const isOver = frame.clients.some((client) => client.isHarmed);
  const isRefused = (frame.message?.path === STORAGE && frame.message.outcome === "error") || (isOver && harm === "refused");
  return el("div", { class: "recipe-box storage", "data-path": STORAGE, "data-harmed": isOver && (isRefused || Boolean(overwritten)) },
    el("b", {}, t("recipe.storage")),
    el("span", {}, token ? t("recipe.storage.token", { token }) : t("recipe.storage.unused")),
    ...writers.map((client) => client === overwritten
      ? el("span", { class: "tag harm" }, t("recipe.storage.lost", { client }))
      : el("span", { class: "mark", "data-client": client }, t("recipe.storage.update", { client }))),
    isRefused && el("span", { class: "tag harm" }, t("recipe.storage.refused", { client: frame.actor })));
}
