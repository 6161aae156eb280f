// The field for the partners who share a submission. Each exercise has its own.
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { readSetting, writeSetting } from "./storage.js";

/** @type {Map<string, string>} What was typed, in case the browser stores nothing. */
const typed = new Map();

/**
 * @param {string} exercise
 * @returns {string | null} null if the field was never edited.
 */
export function partnersOf(exercise) {
  return typed.get(exercise) ?? readSetting(`partners ${exercise}`);
}

/**
 * @param {string} exercise
 * @param {string} names
 */
export function setPartners(exercise, names) {
  typed.set(exercise, names);
  writeSetting(`partners ${exercise}`, names);
}

/**
 * The options of `labctl ex submit`. An untouched field keeps the partners named in the terminal.
 * @param {string} exercise
 */
export function partnerOptions(exercise) {
  const names = partnersOf(exercise);
  return names === null ? [] : [`--partner=${names}`];
}

/**
 * @param {string} id
 * @param {string} exercise
 */
export function partnersField(id, exercise) {
  const field = el("input", { id, type: "text", autocomplete: "off" });
  field.value = partnersOf(exercise) ?? "";
  field.addEventListener("input", () => setPartners(exercise, field.value));
  return el("label", { class: "partners" }, t("ex.partners"), field);
}
