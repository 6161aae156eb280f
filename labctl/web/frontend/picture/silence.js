// Heartbeats, and the timers of the servers that wait for one in vain.
/** @import {Scene} from "../core/types.js" */
/** @import {Layout} from "./layout.js" */
import { el, svg } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { between, gapBetween } from "./layout.js";

const HEARTBEAT_MS = 1000;
const ALMOST = 0.9; // of a timer that another server's has beaten
const SILENCING_FAULTS = ["cut", "partition", "hold"];

/**
 * @param {number} leader
 * @param {Scene} scene
 */
function followersOf(leader, { servers }) {
  return Object.keys(servers).map(Number).filter((sid) => servers[sid].state === "FOLLOWING" && servers[sid].leader === leader);
}

/**
 * A heart on each link from the leader to a follower.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {boolean} animated
 */
export function heartbeatsOf(scene, layout, animated) {
  const { leader } = scene;
  if (leader === null) return [];
  return followersOf(leader, scene).map((sid) => {
    const [from, to] = [layout.boxes.get(leader), layout.boxes.get(sid)];
    if (!from || !to) return "";
    const [start, end] = gapBetween(from, to);
    const middle = between(start, end, 0.5);
    const heart = el("div", { class: "heartbeat", style: `left:${middle.x}px;top:${middle.y}px` }, "♥");
    const transform = [start, end].map(({ x, y }) => `translate(${x - middle.x}px, ${y - middle.y}px)`);
    if (animated) heart.animate({ transform }, { duration: HEARTBEAT_MS, iterations: Infinity });
    return heart;
  });
}

/**
 * The timer that runs out, and those of the other followers that cannot hear the same leader.
 * @param {number[]} silence Who waits, and for whom.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {number} durationMs How long the timers run; with 0 they stand at their end.
 */
export function timersOf([first, peer], scene, layout, durationMs) {
  /** @param {number} sid */
  const isCutOff = (sid) => scene.servers[peer]?.state === "PAUSED" || scene.faults.some(
    ({ kind, links }) => SILENCING_FAULTS.includes(kind) && links.some(([from, to]) => from === peer && to === sid));
  const others = followersOf(peer, scene).filter((sid) => sid !== first && isCutOff(sid));
  return [first, ...others].map((sid) => {
    const elapsed = sid === first ? 1 : ALMOST;
    const remaining = ringAt(elapsed);
    if (durationMs) remaining.animate({ strokeDashoffset: [0, elapsed] }, durationMs);
    return timerOn(sid, layout, remaining, t("silence", { peer }));
  });
}

/**
 * The timers that are running now, in a live lab.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {number} nowMs On the lab's clock.
 */
export function runningTimersOf({ timers = [] }, layout, nowMs) {
  return timers.map(({ node, since, limit }) => {
    const elapsed = Math.max(0, Math.min(nowMs - since, limit));
    const label = t("silence.running", { left: Math.ceil((limit - elapsed) / 1000) });
    return timerOn(node, layout, ringAt(elapsed / limit), label);
  });
}

/** @param {number} elapsed From 0 to 1. */
function ringAt(elapsed) {
  return svg("circle", { cx: 2, cy: 2, r: 1, pathLength: 1, style: `stroke-dashoffset:${elapsed}` });
}

/**
 * @param {number} sid
 * @param {Layout} layout
 * @param {Element} ring
 * @param {string} label
 */
function timerOn(sid, layout, ring, label) {
  const box = layout.boxes.get(sid);
  if (!box) return "";
  return el("div", { class: "silence", style: `left:${box.x}px;top:${box.y + box.height / 2 - layout.em * 0.05}px` },
    svg("svg", { viewBox: "0 0 4 4" }, ring), label);
}
