// Hands a link to the reader.
import { el, openDialog } from "../core/dom.js";
import { t } from "../core/i18n.js";

/**
 * Copy a link to the clipboard, and show it too: the browser may refuse to copy.
 * @param {string} address Without the `#`.
 * @param {string} explanation
 */
export async function shareLink(address, explanation) {
  const url = new URL(`#${address}`, location.href).href;
  const copied = await navigator.clipboard?.writeText(url).then(() => true, () => false);
  const field = el("input", { type: "text", readonly: true, value: url, size: 60, "aria-label": t("copy") });
  openDialog(t(copied ? "copied" : "copy"), el("p", {}, explanation), field);
  field.select();
}
