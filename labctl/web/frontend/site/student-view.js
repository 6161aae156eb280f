// The line that says who is working, and the dialog that changes it.
/** @import {Signature, Work} from "./student.js" */
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { profile, profileCount, readSetting } from "./storage.js";
import { changeSignature, handOver, signatureOf, studentName } from "./student.js";

const TEXT_FIELD = { type: "text", maxlength: 200 };
// Wherever the grader may split (lms/name_lists.py). Only its roster can tell whether "Lee, Ada" is one name, so here it is two.
const NAME_SEPARATOR = /[;；,，、&/]|\+(?![^\s@]*@)|\s(?:and|和|与)\s/i;
const AND_BETWEEN_CHINESE_NAMES = /(\p{sc=Han}{2})[和与](?=\p{sc=Han}{2})/gu; // 王和平 is one name
let partnersMax = 0;

/** @param {number} limit How many partners the grader credits. */
export function setPartnersMax(limit) {
  partnersMax = limit;
}

const otherProfiles = () => [...Array(profileCount()).keys()].filter((number) => number !== profile);

/** @type {(number: number) => string} */
const nameOf = (number) => readSetting("student", number) ?? t("student.unnamed", { number: number + 1 });

/** @param {string} name */
const isTaken = (name) => otherProfiles().some((number) => nameOf(number) === name);

/** @param {HTMLInputElement} field */
const valueOf = (field) => field.value.trim().replace(/\s+/g, " ");

/**
 * Everyone whom a file saved now would credit.
 * @param {Work} work
 */
export function namesIn(work) {
  const { student, partners } = signatureOf(work);
  return [student || t("student.nobody"), partners].filter(Boolean).join("; ");
}

/**
 * Every screen that records work shows this line. Only a lone visitor without a name or an attempt gets none.
 * @param {Work} work
 */
export function studentLine(work = {}) {
  if (!studentName() && profileCount() === 1 && work.student === undefined) return null;
  // `fill` keeps a button that looks the same, so the work's id must be part of it.
  return el("div", { class: "working", "data-work": work.id },
    el("span", {}, t("student.working"), " ", el("b", {}, namesIn(work))),
    button({ class: "student plain" }, () => openStudentDialog(work), t("student.change")));
}

/**
 * @param {string} id Of the name's field.
 * @param {Signature} signature
 */
function signatureFields(id, signature) {
  const name = el("input", { id, ...TEXT_FIELD, autocomplete: "name", required: true, pattern: ".*\\S.*", value: signature.student });
  const partners = el("input", { id: `${id}-partners`, ...TEXT_FIELD, autocomplete: "off", value: signature.partners });
  partners.addEventListener("input", () => {
    const count = partners.value.replace(AND_BETWEEN_CHINESE_NAMES, "$1;").split(NAME_SEPARATOR).filter((part) => part.trim()).length;
    partners.setCustomValidity(count > partnersMax ? t("student.many", { limit: partnersMax }) : "");
  });
  return {
    name,
    partners,
    labels: [el("label", {}, t("code.student"), name), el("label", {}, t("ex.partners"), partners)],
    read: () => ({ student: valueOf(name), partners: valueOf(partners) }),
  };
}

/**
 * @param {Work} work
 * @param {{typed?: Signature, onSaved?: () => unknown}} options
 */
function openStudentDialog(work, { typed, onSaved } = {}) {
  const shown = signatureOf(work);
  const { name, partners: partnersField, labels, read } = signatureFields("student-name", typed ?? shown);
  const isRenamed = () => Boolean(shown.student) && read().student !== shown.student;
  const save = () => {
    const isOthers = read().student !== shown.student && isTaken(read().student);
    name.setCustomValidity(isOthers ? t("student.taken") : "");
    if (!name.reportValidity() || !partnersField.reportValidity()) return;
    closeDialog();
    changeSignature(shown, read());
    onSaved?.();
  };
  const beginAsNew = () => { // nothing of the present student's carries over
    const { student, partners } = read();
    const hasName = student !== shown.student && !isTaken(student);
    handOver(profileCount(), { student: hasName ? student : "", partners: partners === shown.partners ? "" : partners });
  };
  const saveButton = button({ id: "student-save" }, save);
  const note = el("p", {});
  const draw = () => {
    saveButton.textContent = t(isRenamed() ? "student.correct" : "file.save");
    saveButton.classList.toggle("primary", !isRenamed());
    note.textContent = isRenamed() ? t("student.same", { name: shown.student }) : t("student.applies");
  };
  // Only the student knows whether another name is a correction or somebody else's, so then Enter does nothing.
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    if (!isRenamed()) save();
  };
  draw();
  openDialog(t("student.title"),
    el("div", { class: "student-form", oninput: draw, onkeydown }, ...labels),
    note,
    el("div", { class: "buttons" }, saveButton),
    el("p", { class: "other-students" }, t("student.others")),
    el("div", { id: "students", class: "buttons" },
      ...otherProfiles().map((number) => button({}, () => handOver(number), t("student.continue", { name: nameOf(number) }))),
      button({ id: "student-new" }, beginAsNew, t("student.new"))));
  name.focus();
}

/**
 * Run an action that needs the student's name, after asking for it if there is none.
 * @param {Work} work
 * @param {() => unknown} action
 */
export function withName(work, action) {
  if (studentName()) action();
  else openStudentDialog(work, { onSaved: action });
}

/**
 * The form that starts an exercise. It has fields only until the student has given a name.
 * @param {{field: string, button: string, why: string}} form The first two are ids.
 * @param {Work} work
 * @param {(student: string) => unknown} start
 */
export function startForm({ field, button: buttonId, why }, work, start) {
  const shown = signatureOf(work);
  const fields = shown.student ? null : signatureFields(field, shown);
  const begin = () => start(studentName());
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const typed = fields?.read();
    if (typed && (studentName() || isTaken(typed.student))) {
      openStudentDialog(work, { typed, onSaved: begin });
      return;
    }
    if (typed) changeSignature(shown, typed);
    begin();
  };
  return el("form", { onsubmit }, el("p", {}, why), ...(fields?.labels ?? []), el("button", { id: buttonId, class: "primary" }, t("ex.begin")));
}
