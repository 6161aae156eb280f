// Keyboard shortcuts for the stage.
/** @import {Stage} from "./stage.js" */
import { el, openDialog } from "../core/dom.js";
import { t, toggleLanguage } from "../core/i18n.js";
import { SOURCE } from "../core/timeline.js";
import { PACE_NAMES } from "./transport.js";

const DOCUMENTED = ["space", "arrows", "shift", "ends", "tabs", "speed", "detail", "subject", "lang", "step"];

export function showKeys() {
  const rows = DOCUMENTED.flatMap((key) => [el("dt", {}, t(`key.${key}`)), el("dd", {}, t(`does.${key}`))]);
  openDialog(t("help"), el("dl", {}, ...rows));
}

const VIEW_KEYS = ["1", "2", "3", "4", "c", "d"];

/**
 * @param {Stage} stage
 * @param {KeyboardEvent} event
 * @returns {Record<string, () => void>}
 */
function shortcuts(stage, event) {
  const { player, options } = stage;
  const depth = event.shiftKey ? SOURCE : player.depth;
  /** @param {number} by */
  const changePace = (by) => player.setPace(PACE_NAMES[PACE_NAMES.indexOf(player.pace) + by] ?? player.pace);
  const always = { l: toggleLanguage, "?": showKeys, Escape: () => stage.select(null), n: () => stage.deliverNext() };
  const playback = {
    " ": () => player.toggle(),
    ArrowRight: () => player.forward(depth),
    ArrowLeft: () => player.back(depth),
    Home: () => player.seek(0),
    End: () => player.end(),
    "+": () => changePace(1),
    "-": () => changePace(-1),
  };
  const details = {
    1: () => stage.openView("ring"),
    2: () => stage.openView("diagram"),
    3: () => stage.openView("logs"),
    4: () => stage.openView("votes"),
    c: () => stage.setSubject(player.timeline.subject === "servers" ? "clients" : "servers"),
    d: () => stage.setDepth((player.depth + 1) % (SOURCE + 1)),
  };
  return { ...always, ...(options.transport && playback), ...(options.details && details) };
}

/** @param {Stage} stage */
export function listenForKeys(stage) {
  let isFocusFromPointer = false; // then nobody means to press the focused control with a key
  document.addEventListener("pointerdown", () => (isFocusFromPointer = true));
  document.addEventListener("keydown", (event) => {
    if (event.key === "Tab" || event.key === "Enter") isFocusFromPointer = false;
    const target = /** @type {HTMLElement} */ (event.target);
    const isMenu = target.matches(isFocusFromPointer ? "select:not(#stage *)" : "select");
    const typing = isMenu || target.closest("textarea, input:not([type=range]), dialog, [contenteditable], .reading");
    const pressing = event.key === " " && !isFocusFromPointer && target.closest("button, summary");
    if (typing || pressing || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
    const keys = shortcuts(stage, event);
    if (!Object.hasOwn(keys, event.key) || !stage.element.offsetParent) return;
    event.preventDefault();
    if (VIEW_KEYS.includes(event.key)) stage.isViewChosen = true;
    keys[event.key]();
  });
}
