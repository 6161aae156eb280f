// The page's own texts: the `page.*` and `tab.*` phrases of labctl/base/i18n/, without the prefix.
/** @import {Translated} from "./types.js" */

export const LANGUAGES = ["en", "zh"];

/** @type {Record<string, Translated>} */
let phrases = {};
let current = 0;
/** @type {(() => void)[]} */
const listeners = [];

/** @param {Record<string, Translated>} loaded */
export function loadPhrases(loaded) {
  phrases = loaded;
}

export const language = () => LANGUAGES[current];

/** @param {string} code */
export function setLanguage(code) {
  current = Math.max(0, LANGUAGES.indexOf(code));
  for (const listener of listeners) listener();
}

export function toggleLanguage() {
  setLanguage(LANGUAGES[1 - current]);
}

/** @param {() => void} listener */
export function onLanguageChange(listener) {
  listeners.push(listener);
}

/**
 * Choose the current language from a text that Python has translated.
 * @param {Translated | null | undefined} text
 */
export function local(text) {
  return text?.[current] ?? text?.[0] ?? "";
}

/** @param {string} key */
export const hasPhrase = (key) => key in phrases;

/** @param {string} key */
export const translations = (key) => phrases[key];

/**
 * Return a phrase with its `{parameters}` filled in.
 * @param {string} key
 * @param {Record<string, any>} params
 */
export function t(key, params = {}) {
  if (!hasPhrase(key)) console.error(`missing phrase: ${key}`);
  return local(phrases[key]).replace(/\{(\w+)\}/g, (_, name) => String(params[name] ?? ""));
}

/**
 * Translate the elements that name a phrase in `data-text` or `data-label`.
 * @param {ParentNode} root
 */
export function translate(root) {
  for (const element of root.querySelectorAll("[data-text]")) {
    element.textContent = t(element.getAttribute("data-text") ?? "");
  }
  for (const element of root.querySelectorAll("[data-label]")) {
    element.setAttribute("aria-label", t(element.getAttribute("data-label") ?? ""));
  }
}
