// The student's name. Exercises, levels and code share it, so it is typed only once.
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { setPartners } from "./partners.js";
import { readSetting, writeSetting } from "./storage.js";

/** @returns {string} Releases kept the name on the Code screen separately. */
export const studentName = () => readSetting("student") ?? readSetting("code student") ?? "";

/** @param {string} name */
export const rememberStudent = (name) => writeSetting("student", name);

/**
 * The form that starts an exercise. As in a terminal, a pair can give both names.
 * @param {{field: string, button: string, exercise: string, why: string}} form The first two are ids.
 * @param {(student: string) => void} start
 */
export function nameForm({ field, button, exercise, why }, start) {
  const input = el("input", { id: field, type: "text", autocomplete: "name", required: true, pattern: "\\s*[^\\s;；、].*" });
  const pair = readSetting("pair") ?? [];
  input.value = pair[0] === studentName() ? pair.join("; ") : studentName();
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const [student, ...partners] = input.value.split(/[;；、]/).map((name) => name.trim());
    rememberStudent(student);
    writeSetting("pair", [student, ...partners]);
    if (partners.length) setPartners(exercise, partners.join("; "));
    start(student);
  };
  return el("form", { onsubmit }, el("p", {}, why), el("label", {}, t("code.student"), input), el("button", { id: button, class: "primary" }, t("ex.begin")));
}
