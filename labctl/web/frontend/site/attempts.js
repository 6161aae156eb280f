// An attempt at an exercise is one saved lab, which holds no other attempt, and whose id names the exercise.
// Where two versions of an attempt meet, one is kept beside it as a copy, so none is ever overwritten.
/** @import {SavedLab} from "./saved-labs.js" */
import { blobOf, decompress } from "../core/bytes.js";
import { replaceLabs, saveLab, savedLab, savedLabs, timeOf, updateLab } from "./saved-labs.js";
import { readSetting } from "./storage.js";

const ATTEMPT_FILE = /^home\/classroom\/([^/]+)\//;

/** @param {string} exercise */
const idOf = (exercise) => `attempt ${exercise}`;

/** @param {string} name Of one of Python's files. */
const exerciseOf = (name) => name.match(ATTEMPT_FILE)?.[1];

/** @type {(lab: SavedLab, isKept: (name: string) => boolean) => Record<string, string>} */
const filesOf = (lab, isKept) => Object.fromEntries(Object.entries(lab.state.files).filter(([name]) => isKept(name)));

/** @param {SavedLab} lab */
const attemptFiles = (lab) => filesOf(lab, (name) => exerciseOf(name) === lab.attempt);

/** @param {SavedLab} lab */
export const exercisesIn = (lab) => Object.keys(lab.state.files).flatMap((name) => (name.endsWith("/attempt.json") && exerciseOf(name)) || []);

/** @type {(lab: SavedLab, exercise?: string) => SavedLab} */
export const asAttempt = (lab, exercise = lab.attempt ?? "") => ({ ...lab, id: idOf(exercise), attempt: exercise, savedAt: timeOf(lab) });

/** @type {(lab: SavedLab) => SavedLab} */
const asCopy = (lab) => ({ ...lab, id: `copy ${lab.attempt} ${timeOf(lab)}` });

/** @param {SavedLab} lab */
export const isCopy = (lab) => lab.attempt !== undefined && lab.id !== idOf(lab.attempt);

/** @param {string} exercise */
export const savedAttempt = (exercise) => savedLab(idOf(exercise));

/**
 * If another tab has saved the attempt since `previous`, that version stays, and this one becomes a copy.
 * @param {SavedLab} lab
 * @param {SavedLab | null} previous
 * @param {boolean} hasWork False if every tab makes this change by itself, so that it needs no copy.
 * @returns {Promise<boolean>} Whether it has become a copy.
 */
export async function saveAttempt(lab, previous, hasWork = true) {
  const isSaved = await updateLab(previous, lab);
  if (isSaved || !hasWork) return false;
  await saveLab(asCopy(lab), null);
  return true;
}

/**
 * Make a copy the attempt, and the attempt a copy.
 * @param {SavedLab} copy
 */
export async function continueCopy(copy) {
  const present = await savedAttempt(copy.attempt ?? "");
  await (present ? replaceLabs([copy, present], [asAttempt(copy), asCopy(present)]) : replaceLabs([copy], [asAttempt(copy)]));
}

/** The files of all attempts, without their labs, and with those of the Code screen. */
export async function filesOfAllAttempts() {
  const attempts = (await savedLabs()).filter((lab) => lab.attempt && !isCopy(lab));
  return Object.assign({}, ...attempts.map(attemptFiles), readSetting("code attempts"));
}

/**
 * What an attempt takes over from the lab in which `ex start` is typed: the student's name and own files.
 * @param {SavedLab} lab
 */
export const personalFiles = (lab) => filesOf(lab, (name) => name.startsWith("files/") || name === "home/classroom/student");

/**
 * A damaged file counts as empty.
 * @param {SavedLab} lab
 * @param {string} name
 */
async function textOf(lab, name) {
  const packed = lab.state.files[`home/classroom/${lab.attempt}/${name}`] ?? "";
  return decompress(blobOf(packed), "deflate").text().catch(() => "");
}

/**
 * @param {SavedLab[]} versions Of one attempt.
 * @returns {Promise<SavedLab[]>} The furthest first: by steps done, then points, actions and time. Equal ones count once.
 */
async function ranked(versions) {
  const scored = await Promise.all(versions.map(async (lab) => {
    const journal = await textOf(lab, "lab.jsonl");
    const points = (await textOf(lab, "attempt.json")).match(/"final_points": \[([\d.]+)/)?.[1];
    return { lab, steps: journal.split('"StepDone"').length, points: Number(points ?? 0), actions: journal.split("\n").length };
  }));
  scored.sort((a, b) => b.steps - a.steps || b.points - a.points || b.actions - a.actions || timeOf(b.lab) - timeOf(a.lab));
  const contents = scored.map(({ lab }) => JSON.stringify(Object.entries(attemptFiles(lab)).sort()));
  return scored.filter((_, index) => contents.indexOf(contents[index]) === index).map(({ lab }) => lab);
}

/**
 * @param {SavedLab} lab A release's, with several attempts.
 * @param {string} exercise
 * @returns {SavedLab}
 */
function extract(lab, exercise) {
  const files = filesOf(lab, (name) => [exercise, undefined].includes(exerciseOf(name)));
  return asAttempt({ ...lab, owner: "lab", state: { ...lab.state, files } }, exercise);
}

/** Releases kept all attempts in one lab, and a copy of that for each tab. Give each attempt its record. */
export async function migrateAttempts() {
  const labs = [...await savedLabs(), ...await savedLabs("course")];
  const released = labs.filter((lab) => !lab.attempt && exercisesIn(lab).length > 0);
  if (!released.length) return;
  const exercises = new Set(released.flatMap(exercisesIn));
  const present = labs.filter((lab) => exercises.has(lab.attempt ?? "") && !isCopy(lab));
  const versions = [...present, ...released.flatMap((lab) => exercisesIn(lab).map((exercise) => extract(lab, exercise)))];
  const records = [];
  for (const exercise of exercises) {
    const [furthest, ...others] = await ranked(versions.filter(({ attempt }) => attempt === exercise));
    records.push(furthest, ...others.map(asCopy));
  }
  await replaceLabs([...released, ...present], records); // unless another tab has done it meanwhile
}
