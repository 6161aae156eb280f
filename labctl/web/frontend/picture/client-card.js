// The clients' card: one receipt for each recent request, with who asked which server.
/** @import {Receipt, Scene} from "../core/types.js" */
/** @import {Box, Layout} from "./layout.js" */
import { el, fill, icon } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { TEXT_PX_MIN, place } from "./cards.js";

const LABEL_MAX = 5; // a longer label leaves room only for the outcome's sign
const RECEIPTS_MAX = { wide: 4, tall: 3, hall: 2 };
const SIGNS = { waiting: "…", ok: "✓", read: "←", missing: "∅", unknown: "?", unrecorded: "→", error: "✕", refused: "✕", lost: "✕", stale: "!", diverged: "≠" };

/** @param {Receipt} receipt */
function receiptElement({ label, status, client, node }) {
  const outcome = `${SIGNS[status]} ${t(`receipt.${status === "error" ? "refused" : status}`)}`;
  const name = t(client ? "client.named" : "client.unnamed", { client });
  const sender = typeof node === "number" ? `${name} · n${node}` : name;
  const isLong = label.length > LABEL_MAX;
  return el("span", { class: "receipt", "data-status": status, "data-long": isLong, title: `${sender}: ${label} ${outcome}` },
    el("small", {}, sender), " ", el("b", {}, label), " ", el("span", {}, isLong ? SIGNS[status] : outcome));
}

/**
 * How many receipts fit; their text does not shrink with a small picture.
 * @param {Box} box
 * @param {Layout} layout
 */
function countFitting(box, { em, shape }) {
  if (shape !== "wide") return RECEIPTS_MAX[shape];
  const rowHeight = 2.7 * Math.max(0.85 * em, TEXT_PX_MIN) + 0.28 * em;
  return Math.max(1, Math.min(RECEIPTS_MAX.wide, Math.floor((box.height - 2.5 * em) / rowHeight)));
}

export class ClientCard {
  /** @param {() => void} onClick */
  constructor(onClick) {
    this.element = el("button", { type: "button", class: "card client", "data-key": "client", onclick: onClick });
  }

  /**
   * @param {Scene} scene
   * @param {Box} box
   * @param {Layout} layout
   */
  draw(scene, box, layout) {
    place(this.element, box);
    const receipts = scene.receipts.slice(-countFitting(box, layout));
    fill(this.element,
      el("span", { class: "heading" }, icon("laptop"), el("b", {}, t("client"))),
      ...receipts.map(receiptElement),
      !receipts.length && el("span", { class: "role" }, t("client.idle")));
  }
}
