// Keeps the player's position in the address, as `#seq=118`.
/** @import {Player} from "../core/player.js" */

const DELAY_MS = 300; // browsers limit how often an address may change

/** @param {Player} player */
export function syncAddress(player) {
  let knownHash = "";
  const seek = () => {
    knownHash = location.hash;
    const position = new URLSearchParams(knownHash.slice(1)).get("seq");
    if (position) player.seek(Number(position) || 0);
  };
  const write = () => {
    if (location.hash !== knownHash) return; // it was just set, and its "hashchange" is still to come
    history.replaceState(null, "", player.atEnd ? "#" : `#seq=${player.position}`);
    knownHash = location.hash;
  };
  let timer = 0;
  seek();
  window.addEventListener("hashchange", seek);
  player.addEventListener("change", () => {
    clearTimeout(timer);
    timer = window.setTimeout(write, DELAY_MS);
  });
}
