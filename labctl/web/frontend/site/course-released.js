// Reads the places, predictions and ticks that releases up to 0.5.0 stored.
/** @import {Place} from "./chapter-types.js" */

/** The chapters that now hold the subjects of those that were stored as 0, 1, 2… */
const NUMBERED_CHAPTERS = [
  "three-config-files", "election", "a-write", "partitions", "sessions", "observers",
  "membership", "simulation", "write-the-rules", "write-recipes", "client-faults", "guarantees",
];

/** @type {Record<string, number | null>} Their predictions that have another number now; null if no longer asked. */
const MOVED_PREDICTIONS = { "1 2": 3, "2 1": null, "3 2": null, "4 2": 3 };

/**
 * 0.5.0 numbered a chapter's cards and its commands. For each section: its first card in English,
 * its first card in Chinese, and the last command of each of its steps.
 * @type {Record<string, [string, number, number, ...number[]][]>}
 */
const SECTIONS = {
  "why-zookeeper": [
    ["predict", 3, 1], ["one-name-one-owner", 4, 2, 2], ["a-server-crashes", 8, 5, 4], ["the-master-crashes", 9, 6, 6],
    ["what-you-have-learned", 11, 8],
  ],
  "three-config-files": [
    ["predict", 1, 1], ["the-file", 2, 2], ["start-them", 7, 5, 0], ["why-more-than-half", 8, 6, 1],
    ["a-new-case", 10, 8, 2], ["exercise", 11, 9], ["what-you-have-learned", 12, 10],
  ],
  "election": [
    ["predict", 1, 1], ["kill-the-leader", 2, 2, 1, 2], ["how-they-vote", 5, 4, 3], ["bring-n2-back", 8, 6, 4],
    ["when-the-data-differs", 9, 7, 9], ["why-that-is-safe", 10, 8], ["a-new-case", 12, 10, 12], ["exercise", 13, 11],
    ["what-you-have-learned", 14, 12],
  ],
  "a-write": [
    ["predict", 1, 1], ["follow-one-write", 2, 2, 2], ["why-not-wait-for-all-three", 6, 5, 5],
    ["why-not-answer-sooner", 7, 6, 11, 13], ["a-new-case", 10, 9, 18], ["exercise", 11, 10],
    ["what-you-have-learned", 12, 11],
  ],
  "recovery": [
    ["predict", 1, 1], ["a-log-that-is-too-short", 2, 2, 4], ["a-log-that-is-too-long", 3, 3, 12],
    ["a-log-that-cannot-be-patched", 5, 5], ["the-three-phases", 7, 7, 14], ["a-new-case", 12, 11, 20],
    ["exercise", 13, 12], ["what-you-have-learned", 14, 13],
  ],
  "partitions": [
    ["predict", 1, 1], ["cut-the-leader-off", 2, 2, 1], ["the-moment-with-two-leaders", 3, 3],
    ["what-the-clients-see", 5, 5, 3], ["heal", 7, 7, 5], ["a-new-case", 8, 8, 7], ["exercise", 9, 9],
    ["what-you-have-learned", 10, 10],
  ],
  "sessions": [
    ["predict", 1, 1], ["as-server-crashes", 2, 2, 5], ["how-a-session-ends", 4, 3], ["a-is-cut-off", 5, 4, 9, 12],
    ["what-a-master-must-do", 8, 7], ["a-new-case", 12, 11, 16], ["exercise", 13, 12],
    ["what-you-have-learned", 14, 13],
  ],
  "watches-and-locks": [
    ["predict", 1, 1], ["a-watch-fires-once", 2, 2, 4], ["wait-for-the-master-to-go", 4, 3],
    ["a-queue-instead-of-a-crowd", 8, 6, 7], ["a-new-case", 12, 10, 9], ["the-lock-in-python", 13, 11],
    ["exercise", 14, 12], ["what-you-have-learned", 15, 13],
  ],
  "guarantees": [
    ["predict", 1, 1], ["a-stale-read", 2, 2, 4], ["never-back-in-time", 5, 4, 6], ["catching-up-with-sync", 6, 5, 11],
    ["your-own-writes", 10, 9, 12], ["a-new-case", 12, 11, 17], ["update-a-value-safely", 14, 12],
    ["read-several-znodes-safely", 16, 13], ["exercise", 19, 16], ["what-you-have-learned", 20, 17],
  ],
  "client-faults": [
    ["predict", 1, 1], ["did-my-write-happen", 2, 2, 4, 7], ["make-the-attempt-recognizable", 6, 6],
    ["am-i-still-the-master", 9, 9, 16], ["the-fencing-token", 12, 12, 17], ["exercise", 17, 16],
    ["what-you-have-learned", 18, 17],
  ],
  "observers": [
    ["predict", 1, 1], ["a-write-through-an-observer", 2, 2, 1, 2], ["which-crashes-matter", 5, 5, 4],
    ["a-new-case", 7, 6, 6], ["exercise", 8, 7], ["what-you-have-learned", 9, 8],
  ],
  "membership": [
    ["predict", 1, 1], ["why-five-and-not-four", 2, 2, 2], ["the-danger-of-two-lists", 3, 3, 3],
    ["change-the-list-with-a-write", 6, 5, 7, 8], ["a-new-case", 10, 8, 11], ["exercise", 11, 9],
    ["what-you-have-learned", 12, 10],
  ],
  "simulation": [
    ["predict", 2, 1], ["correct-servers", 3, 2, 1], ["plant-a-bug", 4, 3, 2, 3], ["a-new-case", 7, 6, 4],
    ["exercise", 8, 7], ["what-you-have-learned", 9, 8],
  ],
  "write-the-rules": [
    ["a-first-counterexample", 1, 1], ["the-nine-decisions", 2, 2], ["what-passes", 3, 3],
    ["how-the-check-works", 5, 5], ["exercise", 6, 6], ["what-you-have-learned", 7, 7],
  ],
  "write-recipes": [
    ["predict", 1, 1], ["a-first-counterexample", 2, 2], ["the-six-recipes", 3, 3],
    ["what-your-code-must-survive", 5, 4], ["what-a-pass-means", 8, 6], ["exercise", 9, 7],
    ["what-you-have-learned", 10, 8],
  ],
};

/**
 * A numbered chapter had other sections, so its successor opens at the beginning.
 * @param {{chapter?: string | number, card?: number}} saved
 * @param {string} language
 * @returns {Place}
 */
export function releasedPlace({ chapter = 0, card = 0 }, language) {
  if (typeof chapter === "number") {
    const hasBegun = chapter > 0 || card > 0;
    return { chapter: hasBegun ? NUMBERED_CHAPTERS[chapter] : "why-zookeeper", section: "" };
  }
  const reached = SECTIONS[chapter]?.findLast(([, english, chinese]) => (language === "zh" ? chinese : english) <= card);
  return { chapter, section: reached?.[0] ?? "" };
}

/**
 * The choices that were made in numbered chapters, under today's keys.
 * @param {Record<string, number>} stored
 */
export function releasedPredictions(stored) {
  /** @type {Record<string, number>} */
  const choices = {};
  for (const [key, choice] of Object.entries(stored)) {
    const [chapterNumber, oldNumber] = key.split(" ").map(Number);
    const chapter = NUMBERED_CHAPTERS[chapterNumber];
    const number = key in MOVED_PREDICTIONS ? MOVED_PREDICTIONS[key] : oldNumber;
    if (chapter && number) choices[`${chapter} ${number}`] = choice;
  }
  return choices;
}

/**
 * The keys of the steps that end with these commands.
 * @param {string[]} commands Such as "course election 2".
 */
export function releasedSteps(commands) {
  const steps = [];
  for (const command of commands) {
    const [, chapter, number] = command.split(" ");
    for (const [section, , , ...lastCommands] of SECTIONS[chapter] ?? []) {
      const index = lastCommands.indexOf(Number(number));
      if (index >= 0) steps.push(`${chapter} ${section} ${index + 1}`);
    }
  }
  return steps;
}
