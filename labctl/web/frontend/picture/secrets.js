// Takes out of a scene what would answer a question about it.
/** @import {Scene, Server} from "../core/types.js" */

/** @typedef {"frozen" | "outcome" | "leader"} Secret Each hides what a frozen server believes; the last two, also which side is a majority. */

/**
 * @param {Server} server
 * @returns {Server}
 */
function withoutRole(server) {
  const isRunning = server.state !== "DOWN" && server.state !== "PAUSED";
  return { ...server, state: isRunning ? "RUNNING" : server.state, leader: null, vote: null };
}

/**
 * @param {Scene} scene
 * @param {Secret[]} secrets
 * @returns {Scene}
 */
export function conceal(scene, secrets) {
  if (!secrets.length) return scene;
  const servers = Object.entries(scene.servers).map(([sid, server]) => {
    const isSecret = secrets.includes("leader") || server.state === "PAUSED";
    return [sid, isSecret ? withoutRole(server) : server];
  });
  if (secrets.every((secret) => secret === "frozen")) return { ...scene, servers: Object.fromEntries(servers) };
  return {
    ...scene,
    servers: Object.fromEntries(servers),
    sides: scene.sides.map((side) => ({ ...side, isUncounted: true })),
    majorities: null,
    alarm: secrets.includes("outcome") ? null : scene.alarm,
  };
}
