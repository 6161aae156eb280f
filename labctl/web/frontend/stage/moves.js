// What the reader can do to a part of the picture. Each move stands for one command.
/** @import {Scene, Subject} from "../core/types.js" */
/** @import {Target} from "../picture/picture.js" */
import { t } from "../core/i18n.js";
import { serverIn } from "../core/timeline.js";
import { faultName, faultsBetween } from "../picture/links.js";
import { sessionMoves, waitMove } from "./session-moves.js";

/**
 * @typedef {object} Move
 * @property {string} name What it does, such as "kill", "write" or "cut".
 * @property {string} label
 * @property {string[]} args The command, without `labctl`.
 */

/** @typedef {(target: Target | null, scene: Scene, subject?: Subject) => Move[]} Moves The target is null if nothing is selected. */

const PATH = "/x";

/** @type {(name: string, args: (string | number)[], params?: object) => Move} */
const move = (name, args, params = {}) => ({ name, label: t(`do.${name}`, params), args: args.map(String) });

/**
 * Whether x exists, as far as the picture shows.
 * @param {number} sid
 * @param {Scene} scene
 */
function isCreated(sid, scene) {
  const log = scene.blocks[scene.leader ?? sid] ?? [];
  const lastWrite = log.findLast(({ path }) => path === PATH);
  if (lastWrite) return lastWrite.label.startsWith("x"); // a delete is labelled "−x"

  // Its writes are too old to be shown, so only a refused create tells.
  const lastReply = scene.receipts.findLast(({ path }) => path === PATH);
  return lastReply?.status === "error";
}

/**
 * Write the next value of x through a server, and read it there.
 * @param {number} sid
 * @param {Scene} scene
 */
function clientMoves(sid, scene) {
  const known = [...Object.values(scene.blocks).flat(), ...scene.receipts].filter(({ path }) => path === PATH);
  const value = 1 + Math.max(0, ...known.map(({ label }) => Number(label.split("=")[1]) || 0));
  const command = isCreated(sid, scene) ? "set" : "create";
  return [
    move("write", ["do", "--node", sid, `${command} ${PATH} ${value}`], { value }),
    move("read", ["do", "--node", sid, `get ${PATH}`]),
  ];
}

/**
 * @param {number} sid
 * @param {Scene} scene
 */
function serverMoves(sid, scene) {
  const { state } = serverIn(scene, sid);
  if (state === "DOWN") return [move("start", ["start", sid]), move("wipe", ["wipe", sid])];
  if (state === "PAUSED") return [move("resume", ["resume", sid]), move("kill", ["kill", sid])];
  return [move("kill", ["kill", sid]), ...clientMoves(sid, scene), move("pause", ["pause", sid])];
}

/**
 * @param {number} a
 * @param {number} b
 * @param {Scene} scene
 */
function linkMoves(a, b, scene) {
  const faults = faultsBetween(scene, a, b);
  if (faults.length) return faults.map((fault) => move("heal", ["heal", fault.id], { fault: faultName(fault) }));
  return [
    move("cut", ["cut", `${a}-${b}`]),
    move("hold", ["hold", `${a}->${b}`], { a, b }),
    move("hold", ["hold", `${b}->${a}`], { a: b, b: a }),
    move("delay", ["delay", `${a}-${b}`, "300ms"]),
  ];
}

/**
 * Programs may elect a leader of their own, so beside them the button names the server.
 * @param {number} sid
 * @param {Scene} scene
 */
function killLeaderMove(sid, scene) {
  const kill = move("kill-leader", ["kill", sid]);
  const hasPrograms = scene.clients.clients.some(({ program }) => program);
  return hasPrograms ? { ...kill, label: t("do.kill-server", { sid }) } : kill;
}

/** @type {Moves} */
export function standardMoves(target, scene, subject) {
  if (target?.kind === "session") {
    return scene.clients.clients.filter(({ name }) => name === target.name).flatMap((client) => sessionMoves(client, scene));
  }
  if (target?.kind === "server") return serverMoves(target.sid, scene);
  if (target?.kind === "link") return linkMoves(target.a, target.b, scene);
  const sids = Object.keys(scene.servers).map(Number);
  const running = sids.filter((sid) => !["DOWN", "PAUSED"].includes(serverIn(scene, sid).state));
  const requests = running.length ? clientMoves(scene.leader ?? running[0], scene) : [];
  if (target) return requests;
  const showsSessions = subject === "clients" && scene.clients.clients.some(({ handle }) => handle);
  const moves = showsSessions ? [waitMove()] : requests;
  if (scene.leader !== null) moves.push(killLeaderMove(scene.leader, scene));
  if (sids.some((sid) => serverIn(scene, sid).state === "DOWN" && !scene.removed.includes(sid))) moves.push(move("start-all", ["start", "down"]));
  const awaited = scene.quorum ? [] : sids.filter((sid) => serverIn(scene, sid).state === "PAUSED");
  moves.push(...awaited.map((sid) => move("resume-server", ["resume", sid], { sid })));
  if (scene.faults.length) moves.push(move("heal-all", ["heal", "--all"]));
  return moves;
}
