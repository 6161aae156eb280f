// The cards of the servers, and the blocks on them.
/** @import {Block, Scene, Server} from "../core/types.js" */
/** @import {Box, Layout} from "./layout.js" */
import { el, fill, icon } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { STORY, isTrying, serverIn } from "../core/timeline.js";

const EPOCH_COLOURS = 5;
const MARKS_MAX = 5;
const GAPS_MAX = 2; // outlines of missing blocks
const FOLD_MARK_EM = 0.7;
const BLOCK_LABEL_MAX = 3; // the layout has room for labels of this length
export const TEXT_PX_MIN = 12; // --smallest in picture.css
const HALL_TEXT_PX_MIN = 28; // and in hall.css
const STATE_AND_ZXID_EM = 13.4; // the width of "FOLLOWING 0x100000001"

/** @param {number} epoch */
const colourOf = (epoch) => (epoch ? ((epoch - 1) % EPOCH_COLOURS) + 1 : 0);

/**
 * A sequential znode is known by its number, so its block has little else: `job…1` for `job-…1=a`.
 * @param {string} label
 */
const blockText = (label) => label.replace(/^(.{0,3}).*(…\d+).*/, "$1$2");

/** @param {Pick<Block, "label" | "epoch" | "safe" | "unlogged">} block */
export function blockElement({ label, epoch, safe, unlogged }) {
  const attributes = { class: "block", "data-colour": colourOf(epoch), "data-safe": safe, "data-unlogged": unlogged, title: label };
  return el("span", attributes, el("b", {}, blockText(label)), " ", el("small", {}, unlogged ? t("block.memory") : `e${epoch}`), " ");
}

/**
 * The outline of a block that a server should have.
 * @param {string} label
 * @param {boolean} late It is not lost, and may still arrive.
 */
export function gapElement(label, late) {
  return el("span", { class: `block ${late ? "late" : "missing"}` }, el("b", {}, blockText(label)), " ");
}

/**
 * The writes that the scene's alarm misses on a server.
 * @param {Scene} scene
 * @param {number} sid
 */
export function missingOn({ alarm, blocks }, sid) {
  if (!alarm?.nodes.includes(sid) || alarm.kind === "diverged") return [];
  return alarm.missing.filter(({ zxid, label }) => !blocks[sid]?.some((held) => held.zxid === zxid && held.label === label));
}

/**
 * How many of the last blocks a disk shows. Long labels take the room of older blocks, so that they stay readable.
 * @param {{label: string}[]} blocks
 * @param {Box} card
 * @param {Layout} layout
 */
function countFitting(blocks, card, { em, blocks: most, shape }) {
  const labels = blocks.map(({ label }) => blockText(label)).reverse().slice(0, most);
  if (labels.every((label) => label.length <= BLOCK_LABEL_MAX)) return most;
  const characterWidth = 0.66 * Math.max(0.92 * em, shape === "hall" ? HALL_TEXT_PX_MIN : TEXT_PX_MIN);
  let room = card.width - 2.4 * em;
  let count = 0;
  for (const label of labels) {
    room -= Math.max(2.6 * em, label.length * characterWidth + 0.7 * em);
    if (room >= 0) count++;
  }
  const fitsUnfolded = labels.length === blocks.length && room + FOLD_MARK_EM * em >= 0;
  return Math.max(1, fitsUnfolded ? labels.length : count);
}

/**
 * Leave out the values of older writes, if the whole log then fits: a folded log hides that it is longer than another.
 * @param {Block[]} blocks
 * @param {(blocks: Block[]) => number} roomFor
 */
function abbreviated(blocks, roomFor) {
  if (roomFor(blocks) >= blocks.length) return blocks;
  const older = blocks.slice(0, -1).map((block) => ({ ...block, label: block.label.split("=")[0] }));
  const short = [...older, ...blocks.slice(-1)];
  return roomFor(short) >= blocks.length ? short : blocks;
}

/**
 * @param {HTMLElement} element
 * @param {Box} box
 */
export function place(element, { x, y, width, height }) {
  element.style.cssText = `left:${x - width / 2}px;top:${y - height / 2}px;width:${width}px;height:${height}px`;
}

/**
 * @param {number} sid
 * @param {Server} server
 */
function crownOf(sid, server) {
  if (server.state !== "LEADING" && server.leader !== sid) return "";
  return server.established ?? server.serving ? "established" : "elected";
}

/**
 * @param {number} sid
 * @param {Server} server
 */
export function roleOf(sid, server) {
  if (server.state === "LEADING" && crownOf(sid, server) === "elected") return t("role.elected");
  if (server.state === "FOLLOWING" && server.leader === null) return t("role.joining");
  // It has chosen a leader, which may be out of reach or may never win.
  if (server.state === "FOLLOWING" && isTrying(server)) return t("role.trying", server);
  if (server.state !== "LOOKING" || server.vote === null) return t(`role.${server.state}`, server);
  return t(server.vote === sid ? "node.self" : "node.vote", server);
}

export class ServerCard {
  /** @type {Box | undefined} */
  #box;

  /**
   * @param {number} sid
   * @param {() => void} onClick
   */
  constructor(sid, onClick) {
    this.sid = sid;
    this.heading = el("span", { class: "heading" });
    this.role = el("span", { class: "role" });
    this.disk = el("span", { class: "disk" });
    this.marks = el("span", { class: "marks" });
    this.pin = el("span", { class: "pin" });
    /** @type {Map<string, HTMLElement>} By zxid. */
    this.blocks = new Map();
    const attributes = { type: "button", class: "card server", "data-key": `n${sid}`, onclick: onClick };
    this.element = el("button", attributes, icon("crown"), this.heading, " ", this.role, " ", this.disk, " ", this.pin);
  }

  /**
   * @param {Scene} scene
   * @param {Layout} layout
   * @param {{depth: number, animated: boolean, simple: boolean, marksUnstarted: boolean, pin: string}} options
   */
  draw(scene, layout, { depth, animated, simple, marksUnstarted, pin }) {
    const { sid, element } = this;
    let server = serverIn(scene, sid);
    if (server.state === "DOWN" && scene.removed.includes(sid)) server = { ...server, state: "REMOVED" };
    else if (server.unstarted && marksUnstarted) server = { ...server, state: "UNSTARTED" };
    const blocks = scene.blocks[sid] ?? [];
    const alarm = scene.alarm?.nodes.includes(sid) ? scene.alarm : null;
    const missing = missingOn(scene, sid);
    const gaps = missing.slice(-GAPS_MAX);
    const box = /** @type {Box} */ (layout.boxes.get(sid));
    let role = simple && scene.voters === 1 && server.state !== "DOWN" ? "" : roleOf(sid, server);
    let epoch = server.epoch && !simple ? t("node.epoch", server) : "";
    if (depth !== STORY) {
      const hasRoom = box.width - 1.4 * layout.em >= STATE_AND_ZXID_EM * Math.max(0.72 * layout.em, TEXT_PX_MIN);
      role = `${server.state} ${hasRoom ? server.zxid : `e${server.epoch}`}`;
      if (!hasRoom) epoch = server.zxid;
    }
    this.#moveTo(box, animated);
    fill(this.pin, pin);
    element.dataset.state = server.state;
    element.dataset.crown = crownOf(sid, server);
    element.dataset.alarm = alarm?.kind ?? "";
    const described = blocks.map((block) => {
      if (block.unlogged) return t("block.unlogged", block);
      return t(block.safe ? "block.safe" : "block.pending", block);
    });
    described.push(...missing.map((block) => t("block.missing", block)));
    fill(this.heading, el("b", {}, `n${sid}`), " ", epoch && el("span", { class: "epoch", "data-colour": colourOf(server.epoch) }, epoch));
    fill(this.role, server.state === "DOWN" && icon("cross"), server.state === "PAUSED" && icon("pause"), role);
    /** @param {Block[]} log */
    const roomFor = (log) => Math.max(0, countFitting([...log, ...gaps], box, layout) - gaps.length);
    const drawn = abbreviated(blocks, roomFor);
    for (const gap of this.disk.querySelectorAll(".missing, .late")) gap.remove();
    this.#drawBlocks(drawn, roomFor(drawn), animated);
    const conflicts = scene.alarm?.kind === "diverged" ? scene.alarm.missing.map(({ zxid }) => zxid) : [];
    for (const [zxid, block] of this.blocks) block.toggleAttribute("data-conflict", conflicts.includes(zxid));
    for (const gap of gaps) {
      const later = drawn.filter(({ zxid }) => BigInt(zxid) > BigInt(gap.zxid));
      const next = later.map(({ zxid }) => this.blocks.get(zxid)).find(Boolean);
      this.disk.insertBefore(gapElement(gap.label, Boolean(alarm?.late)), next ?? null);
    }
    const common = Math.max(0, Math.min(...Object.values(scene.marks)) - 1); // only the difference matters
    const shown = sid in scene.marks ? Math.min(scene.marks[sid] - common, MARKS_MAX) : 0;
    fill(this.marks, ...Array.from({ length: shown }, () => el("i")));
    this.disk.append(this.marks);
    // For voice control, the name begins with the visible text.
    const visible = [...this.disk.querySelectorAll(simple || layout.shape === "hall" ? "b" : "b, small")].map((part) => part.textContent).join(" ");
    const details = server.state === "REMOVED" ? [role] : [epoch, role, visible, pin, ...described];
    element.setAttribute("aria-label", [`n${sid}`, ...details].filter(Boolean).join(", "));
  }

  /**
   * A card glides to its side of a partition, and back.
   * @param {Box} box
   * @param {boolean} animated
   */
  #moveTo(box, animated) {
    const from = this.#box ?? box;
    this.#box = box;
    place(this.element, box);
    if (!animated || (from.x === box.x && from.y === box.y)) return;
    this.element.animate({ translate: [`${from.x - box.x}px ${from.y - box.y}px`, "0 0"] }, { duration: 450, easing: "ease-out" });
  }

  /**
   * @param {Block[]} all
   * @param {number} room
   * @param {boolean} animated
   */
  #drawBlocks(all, room, animated) {
    const shown = room ? all.slice(-room) : [];
    this.disk.toggleAttribute("data-more", all.length > shown.length);
    const removed = [...this.blocks].filter(([zxid]) => !shown.some((block) => block.zxid === zxid));
    for (const [zxid, element] of removed) {
      const scrolledOut = all.some((block) => block.zxid === zxid);
      if (animated && !scrolledOut) this.#drop(element);
    }
    for (const [zxid, element] of removed) {
      element.remove();
      this.blocks.delete(zxid);
    }
    shown.forEach((block, index) => {
      let element = this.blocks.get(block.zxid);
      if (element?.title !== block.label || element.hasAttribute("data-unlogged") !== Boolean(block.unlogged)) {
        element?.remove();
        element = blockElement(block);
        this.blocks.set(block.zxid, element);
        if (animated) element.animate({ transform: ["scale(1.35)", "none"] }, 260);
      } else if (animated && block.safe && !element.hasAttribute("data-safe")) {
        element.animate({ transform: ["none", "scale(1.25)", "none"] }, 420);
      }
      element.toggleAttribute("data-safe", block.safe);
      if (this.disk.children[index] !== element) this.disk.insertBefore(element, this.disk.children[index] ?? null);
    });
  }

  /**
   * Let a copy of a block fall off the disk.
   * @param {HTMLElement} block
   */
  #drop(block) {
    const copy = /** @type {HTMLElement} */ (block.cloneNode(true));
    copy.classList.add("falling");
    copy.setAttribute("aria-hidden", "true");
    copy.style.cssText = `left:${block.offsetLeft}px;top:${block.offsetTop}px`;
    this.element.append(copy);
    const keyframes = {
      transform: ["none", "translate(.4em, -1.2em) rotate(8deg)", "translate(1.6em, 4.5em) rotate(50deg)"],
      opacity: [1, 1, 0],
    };
    copy.animate(keyframes, { duration: 1100, easing: "ease-in" }).onfinish = () => copy.remove();
  }
}
