import assert from "node:assert/strict";
import { test } from "node:test";
import { Player } from "../../../../labctl/web/frontend/core/player.js";
import { Timeline } from "../../../../labctl/web/frontend/core/timeline.js";
import { syncAddress } from "../../../../labctl/web/frontend/pages/address.js";

/** A page whose timer fires only when the test says so. */
function openPage() {
  const location = { hash: "" };
  const history = { replaceState: (_state, _title, hash) => Object.assign(location, { hash }) };
  const window = new EventTarget();
  window.setTimeout = (callback) => {
    window.fireTimer = callback;
  };
  Object.assign(globalThis, { window, location, history });
  const entries = Array.from({ length: 200 }, (_, ms) => ({ ms }));
  const player = new Player();
  player.load(new Timeline({ voters: [1, 2, 3], observers: [], entries }));
  syncAddress(player);
  return { player, window, location };
}

test("the address follows the player", () => {
  const { player, window, location } = openPage();
  for (const [position, hash] of [[5, "#seq=5"], [6, "#seq=6"], [200, "#"]]) {
    player.seek(position);
    window.fireTimer();
    assert.equal(location.hash, hash);
  }
});

test("a pending update does not overwrite an address that was just set", () => {
  const { player, window, location } = openPage();
  player.seek(5);
  location.hash = "#seq=118";
  window.fireTimer();
  window.dispatchEvent(new Event("hashchange"));
  assert.equal(player.position, 118);
  player.seek(7);
  window.fireTimer();
  assert.equal(location.hash, "#seq=7");
});
