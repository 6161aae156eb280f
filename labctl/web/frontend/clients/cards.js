// A client's card: what it believes, its connection and session, and what it was last told.
/** @import {Client, Frame, Lease} from "../core/client-frame.js" */
import { el, icon } from "../core/dom.js";
import { hasPhrase, t } from "../core/i18n.js";

const ADMIN = "admin"; // in a recipe, the client that does not run the student's code
const HUES = 5;

/**
 * The attributes that give an element a client's colour. Consecutive letters and numbers differ.
 * @param {string} name
 */
export function inColourOf(name) {
  const sum = [...name].reduce((total, character) => total + character.charCodeAt(0), 0);
  return { "data-client": name, "data-hue": name === ADMIN ? "none" : (Number(name) || sum) % HUES };
}

/**
 * @param {Client} client
 * @param {Frame} frame
 * @param {{harm: string, nowMs: number | null, control: Element | null}} options
 */
export function clientCard(client, frame, { harm, nowMs, control }) {
  const { name, status, claim, isHarmed, link, notice } = client;
  const attributes = {
    "data-card": name, "data-status": status, "data-link": link, "data-acting": frame.actor === name, "data-harmed": isHarmed,
    "data-claim": claim && (claim.isOutdated ? "outdated" : claim.kind), "data-notified": Boolean(notice), ...inColourOf(name),
    "data-end": client.program?.end || null,
  };
  const session = status && !client.lease ? recipeSessionTags(client) : recordedSessionTags(client, nowMs);
  return el("li", attributes,
    el("div", { class: "who" }, el("b", { class: "badge" }, name), claimTag(client), statusTag(client, harm), pauseTag(client)),
    el("div", { class: "facts" }, ...session),
    el("div", { class: "news" }, ...newsTags(client)),
    outputRow(client),
    control);
}

/** @param {Client} client */
function pauseTag({ program, status }) {
  return program?.isPaused && !status ? el("span", { class: "tag trouble" }, t("clients.paused")) : null;
}

/** @param {Client} client A program's error, or the last line that it has printed. */
function outputRow({ program, status }) {
  if (program?.error) return el("div", { class: "news error" }, el("code", { class: "trouble", title: program.error }, program.error));
  if (!program?.lastLine || status) return null;
  return el("div", { class: "news output" }, el("code", { title: program.lastLine }, `› ${program.lastLine}`));
}

/** @param {Client} client */
function claimTag({ claim, program }) {
  if (!claim) return null;
  let key = `clients.claim.${claim.kind}`;
  if (claim.isOutdated) key += ".outdated";
  else if (claim.kind === "queued" && claim.value === "1") key += ".first";
  const symbol = { holds: icon("lock"), leads: icon("crown") }[claim.kind];
  const token = claim.kind === "holds" && claim.value ? ` · ${t("clients.token", claim)}` : "";
  const text = t(key, claim) + token;
  return el("span", { class: "tag claim" }, symbol, program ? shortNumbers(text) : text); // a program's card has one row more
}

/**
 * What a client is doing.
 * @param {Client} client
 * @param {string} harm
 */
function statusTag({ name, status, claim, isHarmed, waitsFor, program }, harm) {
  if (program?.end) return el("span", { class: "tag status" }, t(`clients.end.${program.end}`, { code: program.code ?? 0 }));
  if (isHarmed && hasPhrase(`clients.harm.${harm}`)) return el("span", { class: "tag harm" }, t(`clients.harm.${harm}`));
  if (waitsFor) return el("span", { class: "tag status waits" }, icon("clock"), t("clients.waits-for", { waitsFor }));
  const isPlain = status === "running" || status === "returned";
  if (!status || name === ADMIN || (claim && isPlain)) return null;
  const isWaiting = status === "waiting" || status === "sleeping";
  return el("span", { class: `tag status ${isWaiting ? "waits" : ""}` }, isWaiting && icon("clock"), t(`clients.status.${status}`));
}

/** @param {string} text */
const trouble = (text) => el("span", { class: "trouble" }, text);

/** @param {Client} client A recipe's run has neither server ids nor time. */
function recipeSessionTags({ name, session, link }) {
  if (name === ADMIN) return [];
  const expired = link === "closed" ? session : session - 1;
  return [
    expired > 0 && trouble(t("clients.session.expired", { number: `${name}${expired}` })),
    link !== "closed" && el("span", {}, t("clients.session", { number: `${name}${session}` })),
    (link === "disconnected" || link === "lagging") && trouble(t(`clients.link.${link}`)),
  ];
}

/**
 * @param {Client} client
 * @param {number | null} nowMs
 */
function recordedSessionTags({ link, server, lease, session, faults }, nowMs) {
  return [
    (link === "connected" || link === "lagging") && el("span", { class: link }, t("clients.link.connected", { server })),
    (link === "disconnected" || link === "cut-off") && el("span", { class: "tag trouble" }, icon("scissors"), t(`clients.link.${link}`)),
    lease && leaseTag(lease, nowMs),
    session > 1 && lease?.state === "renewed" && el("span", { class: "detail" }, t("clients.lease.new")),
    ...faults.map((kind) => trouble(t(`fault.${kind}`))),
  ];
}

/**
 * @param {Lease} lease
 * @param {number | null} nowMs The lab's time, if the frame shows the present.
 */
export function leaseTag({ state, timeoutMs, leftS, endsMs }, nowMs) {
  let seconds = timeoutMs / 1000;
  if (state === "silent") seconds = nowMs === null ? leftS : Math.max(0, Math.round((endsMs - nowMs) / 1000));
  const isRunning = state === "silent" || state === "renewed";
  return el("span", { class: "lease", "data-lease": state },
    isRunning && el("i", { style: `--left:${Math.round((100_000 * seconds) / timeoutMs)}%` }),
    el("span", { class: state === "renewed" && "detail" }, t(`clients.lease.${isRunning && !seconds ? "due" : state}`, { seconds })));
}

/** @param {Client} client */
function newsTags({ notice, lastCall, isUnanswered, staleOn }) {
  if (notice) {
    const news = t(`clients.notice.${notice.change}`, notice);
    return [el("span", { class: "mark" }, icon("bell"), t("clients.notified")), el("span", { class: "detail" }, shortNumbers(news))];
  }
  return [
    lastCall && el("code", { class: "detail", title: lastCall }, shortNumbers(lastCall)),
    isUnanswered && el("b", {}, `→ ${t("clients.unanswered")}`),
    staleOn !== null && trouble(t("clients.stale", { staleOn })),
  ];
}

/** @param {string} text Sequential znodes differ only at the end, which a narrow card would cut off. */
const shortNumbers = (text) => text.replace(/(?=\d{10}\b)0{2,9}/g, "…");
