// What the reader can do in the picture of clients.
/** @import {Client} from "../core/client-frame.js" */
/** @import {Scene} from "../core/types.js" */
/** @import {Move} from "./moves.js" */
import { t } from "../core/i18n.js";

const WAIT_S = 4; // a usual session survives two such waits

/** @type {(name: string, ...args: string[]) => Move} */
const move = (name, ...args) => ({ name, label: t(`do.${name}`, { seconds: WAIT_S }), args });

/**
 * @param {Client} client
 * @param {Scene} scene
 * @returns {Move[]}
 */
export function sessionMoves({ name, handle, claim, link, notice }, scene) {
  if (!handle) return [];
  const { target, cutBy, release, look, kill, start } = handle;
  const moves = [];
  if (cutBy) moves.push(move("heal-client", "heal", cutBy));
  else if (target) moves.push(move("cut-client", "cut", target));
  if (start) moves.push(move("start-client", "start", start));
  else if (kill) moves.push(move("kill-client", "kill", kill));
  else if (target.startsWith("client:")) moves.push(move("kill-client", "disconnect", target, "--crash"));
  if (target && scene.quorum) moves.push(move("expire", "expire", target));
  if (release && (link === "connected" || link === "lagging")) {
    const isQueued = claim?.kind === "queued";
    moves.push(move(isQueued ? "leave" : "release", "do", "--client", name, release));
    if (isQueued && (notice || claim.value === "1")) moves.push(move("look", "do", "--client", name, look));
  }
  return moves;
}

export const waitMove = () => move("wait", "wait", `${WAIT_S}s`);
