// The student's name. Exercises, levels and code share it, so it is typed only once.
// A dialog corrects it, or hands the browser to another student.
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { language, t } from "../core/i18n.js";
import { setPartners } from "./partners.js";
import { onSettingChange, profile, profileCount, readSetting, switchProfile, writeSetting } from "./storage.js";

const CORRECTIONS = "name corrections";
const NAME_FIELD = { type: "text", autocomplete: "name", required: true, pattern: ".*\\S.*", maxlength: 200 };
const changes = new EventTarget();

/** @returns {string} */
export const studentName = () => readSetting("student") ?? "";

/** @returns {Record<string, string>} By former name. An attempt takes its new name when it is next opened. */
export const nameCorrections = () => readSetting(CORRECTIONS) ?? {};

/** @param {string} name */
export function rememberStudent(name) {
  writeSetting("student", name);
  const corrections = nameCorrections();
  delete corrections[name];
  writeSetting(CORRECTIONS, corrections);
}

/** @param {() => unknown} listener Called when a name has been corrected, in any tab. */
export function onNameChange(listener) {
  changes.addEventListener("change", listener);
  onSettingChange((name) => name === CORRECTIONS && listener());
}

/**
 * @param {string} former
 * @param {string} name
 */
function correctName(former, name) {
  const earlier = Object.entries(nameCorrections()).map(([from, to]) => [from, to === former ? name : to]);
  writeSetting(CORRECTIONS, Object.fromEntries([...earlier, [former, name]]));
  rememberStudent(name);
  changes.dispatchEvent(new Event("change"));
}

/**
 * @param {number} number A profile.
 * @param {string} name Of a new student, if it is known.
 */
function handOver(number, name = "") {
  if (!readSetting("language", number)) writeSetting("language", language(), number);
  if (name) writeSetting("student", name, number);
  switchProfile(number);
}

/**
 * @param {string} shownName None if this student has given none yet.
 * @param {string} typedName
 */
function openStudentDialog(shownName, typedName = shownName) {
  const others = [...Array(profileCount()).keys()].filter((number) => number !== profile);
  /** @param {number} number */
  const nameOf = (number) => readSetting("student", number) ?? t("student.unnamed", { number: number + 1 });
  const field = el("input", { id: "student-name", ...NAME_FIELD, value: typedName });
  const isTaken = () => others.some((number) => nameOf(number) === field.value.trim());
  const newName = () => (field.value.trim() === shownName || isTaken() ? "" : field.value.trim());
  // Enter does nothing: only the student knows whether this name is a correction, or somebody else's.
  const correct = () => {
    field.setCustomValidity(isTaken() ? t("student.taken") : "");
    if (!field.reportValidity()) return;
    correctName(shownName, field.value.trim());
    closeDialog();
  };
  openDialog(t("student.title"),
    shownName && el("div", { class: "student-form" }, el("label", {}, t("code.student"), field)),
    el("p", {}, t("student.others")),
    el("div", { id: "students", class: "buttons" },
      ...others.map((number) => button({}, () => handOver(number), t("student.continue", { name: nameOf(number) }))),
      button({ id: "student-new" }, () => handOver(profileCount(), newName()), t("student.new"))),
    shownName && el("p", {}, t("student.same", { name: shownName })),
    shownName && el("div", { class: "buttons" }, button({ id: "student-correct" }, correct, t("student.correct"))));
}

/** @param {string} name As the work on the screen is signed. */
export function studentButton(name = studentName()) {
  if (!name && profileCount() === 1) return null;
  return button({ class: "student plain" }, () => openStudentDialog(name), name ? t("student.not", { name }) : t("student.title"));
}

/**
 * The form that starts an exercise. It offers the last one's names.
 * @param {{field: string, button: string, why: string}} form The first two are ids.
 * @param {(student: string) => unknown} start
 * @param {() => string} exercise Its id.
 */
export function nameForm({ field, button: buttonId, why }, start, exercise) {
  const name = el("input", { id: field, ...NAME_FIELD });
  const partners = el("input", { id: `${field}-partners`, type: "text", autocomplete: "off" });
  [name.value, partners.value] = [studentName(), readSetting("last partners") ?? ""];
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const [student, others] = [name.value.trim(), partners.value.trim()];
    if (!student) return;
    if (studentName() && student !== studentName()) {
      openStudentDialog(studentName(), student);
      return;
    }
    rememberStudent(student);
    writeSetting("last partners", others);
    if (others) setPartners(exercise(), others);
    start(student);
  };
  return el("form", { onsubmit }, el("p", {}, why), el("label", {}, t("code.student"), name),
    el("label", {}, t("ex.partners"), partners), el("button", { id: buttonId, class: "primary" }, t("ex.begin")), studentButton());
}
