// The student's name. Exercises, levels and code share it, so it is typed only once.
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { setPartners } from "./partners.js";
import { readSetting, writeSetting } from "./storage.js";

/** @returns {string} */
export const studentName = () => readSetting("student") ?? "";

/** @param {string} name */
export const rememberStudent = (name) => writeSetting("student", name);

/**
 * The form that starts an exercise. It offers the last one's names.
 * @param {{field: string, button: string, why: string}} form The first two are ids.
 * @param {(student: string) => unknown} start
 * @param {() => string} exercise Its id.
 */
export function nameForm({ field, button, why }, start, exercise) {
  const name = el("input", { id: field, type: "text", autocomplete: "name", required: true, pattern: ".*\\S.*" });
  const partners = el("input", { id: `${field}-partners`, type: "text", autocomplete: "off" });
  [name.value, partners.value] = [studentName(), readSetting("last partners") ?? ""];
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const [student, others] = [name.value.trim(), partners.value.trim()];
    if (!student) return;
    rememberStudent(student);
    writeSetting("last partners", others);
    if (others) setPartners(exercise(), others);
    start(student);
  };
  return el("form", { onsubmit }, el("p", {}, why), el("label", {}, t("code.student"), name),
    el("label", {}, t("ex.partners"), partners), el("button", { id: button, class: "primary" }, t("ex.begin")));
}
