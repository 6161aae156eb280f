// What every page starts with: its data, its language and its header.
import { byId } from "../core/dom.js";
import { language, loadPhrases, onLanguageChange, toggleLanguage, translate } from "../core/i18n.js";
import { showKeys } from "../stage/keys.js";

/**
 * Read the data that Python put into the page, and wire the header.
 * @returns {any}
 */
export function startPage(showHelp = showKeys) {
  const data = JSON.parse(byId("data").textContent ?? "");
  loadPhrases(data.phrases);
  byId("language").addEventListener("click", toggleLanguage);
  byId("help").addEventListener("click", showHelp);
  onLanguageChange(() => {
    const chinese = language() === "zh";
    document.documentElement.lang = chinese ? "zh-CN" : "en";
    Object.assign(byId("language"), chinese ? { textContent: "English", lang: "en" } : { textContent: "中文", lang: "zh-CN" });
    translate(document);
  });
  return data;
}

/** @param {string} title */
export function setTitle(title) {
  byId("name").textContent = title;
  document.title = title;
}

/**
 * Make a page's objects available to tests, benchmarks and the browser's console.
 * @param {object} parts
 */
export function expose(parts) {
  Object.assign(window, { quorumlab: parts });
}
