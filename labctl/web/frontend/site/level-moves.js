// The moves that a level offers on each part of the picture.
/** @import {Move, Moves} from "../stage/moves.js" */
import { t } from "../core/i18n.js";
import { serverIn } from "../core/timeline.js";
import { faultsBetween } from "../picture/links.js";

/**
 * @typedef {{played: string[], available: string[], used: Record<string, number>, refusals: number,
 *   refusal: import("../core/types.js").Receipt | null, value: string, solved: boolean, deadEnd: boolean, error: string}} Status
 */

/** @type {Record<string, string[]>} */
const BY_STATE = { DOWN: ["start", "wipe"], PAUSED: ["resume", "kill"] };

/** @type {(name: string, ...args: (string | number)[]) => Move} */
const move = (name, ...args) => ({ name, label: t(`level.move.${name}`), args: args.map(String) });

/**
 * Whether any move is left, on a server, a link or the client.
 * @param {Status} status
 * @param {import("../core/types.js").Scene} scene
 */
export function hasMoves(status, scene) {
  const moves = levelMoves(status);
  const sids = Object.keys(scene.servers).map(Number);
  const onServer = sids.some((sid) => moves({ kind: "server", sid }, scene).length);
  const onLink = sids.some((a) => sids.some((b) => a < b && moves({ kind: "link", a, b }, scene).length));
  return onServer || onLink || moves(null, scene).length > 0;
}

/**
 * @param {Status} status
 * @returns {Moves}
 */
export function levelMoves({ available, value }) {
  /** @type {(...options: (string | number)[]) => Move} */
  const write = (...options) => ({ ...move("write", "do", ...options, `set /x ${value}`), label: t("do.write", { value }) });

  /** @type {Moves} */
  const candidates = (target, scene) => {
    if (target?.kind === "link") {
      const link = `${target.a}-${target.b}`;
      const names = faultsBetween(scene, target.a, target.b).length ? ["heal"] : ["cut", "hold"];
      return names.map((name) => move(name, name, link));
    }
    if (target?.kind === "server") {
      const { sid } = target;
      const names = BY_STATE[serverIn(scene, sid).state];
      if (!names) return [write("--node", sid), ...["kill", "pause", "remove"].map((name) => move(name, name, sid))];
      return names.map((name) => move(name, name, sid, ...(name === "wipe" ? ["--out-of-model"] : [])));
    }
    const newId = 1 + Math.max(0, ...Object.keys(scene.servers).map(Number));
    return [
      scene.leader !== null ? write("--node", scene.leader) : write(),
      move("read", "call", "get /x"),
      move("send", "send"),
      move("add", "add", newId),
    ];
  };
  return (target, scene) => candidates(target, scene).filter(({ name }) => available.includes(name));
}
