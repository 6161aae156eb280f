// Who is working: the student's name and partners. Exercises, levels and code read them here, and keep no copy.
// student-view.js shows and changes them.
import { language } from "../core/i18n.js";
import { onSettingChange, readSetting, switchProfile, writeSetting } from "./storage.js";

/** @typedef {{student: string, partners: string}} Signature The names in a submission. */
/**
 * An exercise or a level. An attempt also has the names that Python last wrote into it.
 * @typedef {{id?: string} & Partial<Signature>} Work
 */

const CORRECTIONS = "name corrections";
const SETTINGS = ["student", "partners", CORRECTIONS];
const changes = new EventTarget();
/** @type {Map<string, unknown>} What the browser refused to store lasts until a reload. */
const unsaved = new Map();

/** @type {(name: string) => any} */
const read = (name) => unsaved.get(name) ?? readSetting(name);

/** @type {(name: string, value: unknown) => void} */
function write(name, value) {
  if (writeSetting(name, value)) unsaved.delete(name);
  else unsaved.set(name, value);
}

/** @returns {string} */
export const studentName = () => read("student") ?? "";

/** @returns {Record<string, string>} By former name. */
const corrections = () => read(CORRECTIONS) ?? {};

/** @param {string} name */
const corrected = (name) => (Object.hasOwn(corrections(), name) ? corrections()[name] : name);

/**
 * Releases stored partners for each exercise. Those count until the student next changes the partners.
 * @param {string} exercise
 * @returns {string | null} Null if they were never given.
 */
const partnersFor = (exercise) => read("partners") ?? read(`partners ${exercise}`) ?? (read("last partners") || null);

/**
 * The names that a file saved now would have. An attempt that was begun under another student's name keeps it.
 * @param {Work} work
 * @returns {Signature}
 */
export function signatureOf({ id = "", student = "", partners = "" } = {}) {
  return { student: corrected(student) || studentName(), partners: partnersFor(id) ?? partners };
}

/**
 * Sent with each command, so that labctl/site/names.py arrives at the same signature.
 * @param {string} exercise
 */
export const namesForPython = (exercise) => ({ student: studentName(), corrections: corrections(), partners: partnersFor(exercise) });

/**
 * The only way to change the student's name or partners.
 * @param {Signature} shown
 * @param {Signature} wanted
 */
export function changeSignature(shown, wanted) {
  if (wanted.partners !== shown.partners) write("partners", wanted.partners);
  if (wanted.student !== shown.student) rename(corrected(shown.student), wanted.student);
  changes.dispatchEvent(new Event("change"));
}

/**
 * @param {string} former None for the first name that is given.
 * @param {string} name
 */
function rename(former, name) {
  const pairs = Object.entries(corrections()).map(([from, to]) => [from, to === former ? name : to]);
  if (former) pairs.push([former, name]);
  write(CORRECTIONS, Object.fromEntries(pairs.filter(([from]) => from !== name)));
  if (!studentName() || studentName() === former) write("student", name);
}

/**
 * Take over `--partner`, or a first name, from a command in the terminal.
 * @param {Partial<Signature>} typed
 */
export function adoptTypedNames({ student, partners }) {
  if (student && !studentName()) rename("", student);
  if (partners !== undefined) write("partners", partners);
  changes.dispatchEvent(new Event("change"));
}

/** @param {() => unknown} listener Called when a name or the partners have changed, in any tab. */
export function onStudentChange(listener) {
  changes.addEventListener("change", listener);
  onSettingChange((name) => SETTINGS.includes(name) && listener());
  window.addEventListener("pageshow", ({ persisted }) => persisted && listener());
}

/**
 * @param {number} number A profile.
 * @param {Partial<Signature>} signature Of a new student, as far as it is known.
 */
export function handOver(number, { student, partners } = {}) {
  if (!readSetting("language", number)) writeSetting("language", language(), number);
  if (student) writeSetting("student", student, number);
  if (partners) writeSetting("partners", partners, number);
  switchProfile(number);
}
