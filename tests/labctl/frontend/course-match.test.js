import assert from "node:assert/strict";
import { test } from "node:test";
import { alreadyRun, commandsBefore, hasDiverged } from "../../../labctl/frontend/site/course-match.js";

// Its buttons are `up`, `log` and `kill leader`.
const OWN_LAB = { needs: [], leaves: ["up", "kill leader"], steps: [1, 0, 2] };
// Its buttons are `start 2` and `why`.
const CONTINUES = { needs: ["up", "kill leader"], leaves: ["up", "kill leader", "start 2"], steps: [3, 0] };

test("a command counts as run in its own lab and in a later state of it", () => {
  assert.deepEqual(alreadyRun(OWN_LAB, OWN_LAB.leaves), [true, false, true]);
  assert.deepEqual(alreadyRun(OWN_LAB, CONTINUES.leaves), [true, false, true]);
  assert.deepEqual(alreadyRun(CONTINUES, OWN_LAB.leaves), [false, false]);
});

test("`up` does not count as run because another lab began with it", () => {
  assert.deepEqual(alreadyRun(OWN_LAB, ["up", "kill 1"]), [false, false, false]);
});

test("a card that makes its own lab minds another one only once it has ticks", () => {
  assert.equal(hasDiverged(OWN_LAB, ["up --nodes 5"], [false, false, false]), false);
  assert.equal(hasDiverged(OWN_LAB, ["up --nodes 5"], [true, true, true]), true);
  assert.equal(hasDiverged(OWN_LAB, OWN_LAB.leaves, [true, true, true]), false);
  assert.equal(hasDiverged(OWN_LAB, [...OWN_LAB.leaves, "kill leader"], [true, true, true]), true);
});

test("a card that continues a lab notices another command and an undo", () => {
  assert.equal(hasDiverged(CONTINUES, CONTINUES.needs, [false, false]), false);
  assert.equal(hasDiverged(CONTINUES, [...CONTINUES.needs, "kill 1"], [false, false]), true);
  assert.equal(hasDiverged(CONTINUES, CONTINUES.needs, [true, false]), true);
});

test("rewinding makes the lab on which the buttons run", () => {
  assert.deepEqual(commandsBefore(OWN_LAB), ["up"]);
  assert.deepEqual(commandsBefore(CONTINUES), CONTINUES.needs);
});
