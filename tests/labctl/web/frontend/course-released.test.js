import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { releasedPlace, releasedPredictions, releasedSteps } from "../../../../labctl/web/frontend/site/course-released.js";

// The number that releases stored, and the file that now has that chapter's subject.
const RELEASED = {
  0: "three-config-files", 1: "election", 2: "a-write", 3: "partitions", 4: "sessions", 11: "guarantees",
  5: "observers", 6: "membership", 7: "simulation", 8: "write-the-rules", 9: "write-recipes", 10: "client-faults",
};
const FILES = readdirSync(new URL("../../../../docs/course", import.meta.url)).map((name) => name.replace(/^\d+-/, ""));

test("a stored number opens the chapter with its subject, at its beginning", () => {
  for (const [number, chapter] of Object.entries(RELEASED)) {
    assert.deepEqual(releasedPlace({ chapter: Number(number), card: 3 }), { chapter, section: "" });
    assert.ok(FILES.includes(`${chapter}.md`), chapter);
  }
});

test("a reader who had not turned a card begins at the beginning", () => {
  assert.deepEqual(releasedPlace({ chapter: 0 }), { chapter: "why-zookeeper", section: "" });
  assert.deepEqual(releasedPlace({ chapter: 1 }), { chapter: "election", section: "" });
});

test("a card opens its section, which depends on the language", () => {
  const sectionOf = (card, language) => releasedPlace({ chapter: "election", card }, language).section;
  assert.deepEqual([0, 4, 5].map((card) => sectionOf(card, "en")), ["", "kill-the-leader", "how-they-vote"]);
  assert.equal(sectionOf(4, "zh"), "how-they-vote");
});

test("a numbered prediction goes to the same question, if it is still asked", () => {
  const stored = { "0 1": 0, "1 2": 1, "3 2": 0, "sessions 1": 2 };
  assert.deepEqual(releasedPredictions(stored), { "three-config-files 1": 0, "election 3": 1 });
});

test("a step counts as played once its last command was explained", () => {
  assert.deepEqual(releasedSteps(["course election 0", "course election 2", "course 1 2"]), ["election kill-the-leader 2"]);
});
