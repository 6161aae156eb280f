// Files that enter and leave the tab.
import { blobOf } from "../core/bytes.js";
import { el } from "../core/dom.js";

const KEEP_URL_MS = 60_000;

/**
 * @param {string} name
 * @param {string} base64
 */
export function download(name, base64) {
  const href = URL.createObjectURL(blobOf(base64));
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_URL_MS);
}

/**
 * @param {Blob} file
 * @returns {Promise<string>}
 */
export function base64Of(file) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}
