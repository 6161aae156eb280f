import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

const store = new Map();
const localStorage = { getItem: (key) => store.get(key) ?? null, setItem: (key, value) => store.set(key, value) };
Object.defineProperty(globalThis, "localStorage", { value: localStorage });
globalThis.location = { pathname: "/" };
const { CourseProgress } = await import("../../../../labctl/web/frontend/site/course-progress.js");
beforeEach(() => store.clear());

const CHAPTER = {
  id: "c",
  blocks: [
    { kind: "prediction", key: "first" },
    { kind: "step", key: "decides", prediction: "first" },
    { kind: "step", key: "shows more", prediction: "" },
    { kind: "prediction", key: "second" },
  ],
};

test("a link into a chapter uncovers the answers before it for that visit only", () => {
  const progress = new CourseProgress();
  assert.equal(progress.stopIn(CHAPTER, CHAPTER.blocks.slice(0, 1)).key, "second");
  progress.save();
  assert.equal(new CourseProgress().stopIn(CHAPTER).key, "first");
});

test("two tabs keep each other's progress, and the first answer stands", () => {
  const [one, other] = [new CourseProgress(), new CourseProgress()];
  one.finished.add("election");
  one.predictions["election 1"] = 2;
  one.save();
  other.finished.add("sessions");
  Object.assign(other.predictions, { "election 1": 0, "sessions 1": 1 });
  other.save();
  const reopened = new CourseProgress();
  assert.deepEqual([...reopened.finished].sort(), ["election", "sessions"]);
  assert.deepEqual(reopened.predictions, { "election 1": 2, "sessions 1": 1 });
});

test("a chapter stops at a prediction and at the steps that decide it, until it is finished", () => {
  const progress = new CourseProgress();
  assert.equal(progress.stopIn(CHAPTER).key, "first");
  progress.predictions.first = 0;
  assert.equal(progress.stopIn(CHAPTER).key, "decides");
  progress.played.add("decides");
  assert.equal(progress.stopIn(CHAPTER).key, "second");
  progress.finished.add("c");
  assert.equal(progress.stopIn(CHAPTER), undefined);
});

test("skipping a prediction skips its steps, but not the next prediction", () => {
  new CourseProgress().skip(CHAPTER.blocks.slice(0, 1));
  assert.equal(new CourseProgress().stopIn(CHAPTER).key, "second");
});
