// The labs that the browser keeps, in IndexedDB.
/** @import {Recording} from "../core/types.js" */
/** @import {Span} from "./session.js" */
import { storageName } from "./storage.js";

/**
 * A stored format. The first released site wrote the fields up to `chapter`; releases also wrote some that are not read.
 * @typedef {object} SavedLab
 * @property {number | string} id When it was saved; for an attempt, see attempts.js.
 * @property {string} link
 * @property {{files: Record<string, string>}} state Python's files.
 * @property {Span[][]} screen The terminal's last outputs.
 * @property {string[]} history
 * @property {string | number} [chapter] The reader's place in the course, with `card`; only releases wrote these.
 * @property {number} [card]
 * @property {number} [key] The same in every save of one lab.
 * @property {string} [owner] The screen that it belongs to; by default the Lab.
 * @property {Recording} [preview] Shown until Python has started.
 * @property {number} [savedAt]
 * @property {string} [attempt] The id of the one exercise that is done in it.
 */

/**
 * Run one transaction on the saved labs.
 * @param {(labs: IDBObjectStore) => IDBRequest} use
 * @returns {Promise<any>}
 */
function transact(use) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(storageName);
    opening.onupgradeneeded = () => opening.result.createObjectStore("labs", { keyPath: "id" });
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction("labs", "readwrite");
      const request = use(transaction.objectStore("labs"));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(transaction.error);
      opening.result.close();
    };
  });
}

/** @param {SavedLab} lab */
export const timeOf = (lab) => lab.savedAt ?? Number(lab.id);

/** @param {SavedLab} lab */
export const keyOf = (lab) => lab.key ?? timeOf(lab);

/** @type {Map<SavedLab["id"], {lab: SavedLab, stored: SavedLab | null}>} What the browser refused to store lasts until a reload. */
const unsaved = new Map();
const otherTabs = new BroadcastChannel(storageName);

/** @param {() => unknown} listener Called when another tab has saved or deleted a lab. */
export const onLabsChange = (listener) => otherTabs.addEventListener("message", listener);

/** @returns {Promise<SavedLab[]>} Those of one screen, the newest first. */
export async function savedLabs(owner = "lab") {
  /** @type {SavedLab[]} */
  const stored = await transact((store) => store.getAll()).catch(() => []);
  const labs = [...stored.filter(({ id }) => !unsaved.has(id)), ...[...unsaved.values()].map(({ lab }) => lab)];
  return labs.filter((lab) => (lab.owner ?? "lab") === owner).sort((a, b) => timeOf(b) - timeOf(a));
}

/**
 * @param {SavedLab["id"]} id
 * @returns {Promise<SavedLab | null>} Rejects if the browser cannot read it.
 */
export async function savedLab(id) {
  return unsaved.get(id)?.lab ?? await transact((store) => store.get(id)) ?? null;
}

/**
 * Each save of a lab without an exercise has a new id, so two tabs that go on from it do not overwrite each other.
 * @param {SavedLab} lab
 * @param {SavedLab | null} previous
 */
export function saveLab(lab, previous) {
  return transact((store) => {
    if (previous) store.delete(previous.id);
    return store.put(lab);
  });
}

/**
 * Replace labs in one transaction. It does nothing if another tab has changed one of the old ones, or has taken a new one's id.
 * Unlike a Web Lock, this works over plain http, and a tab that a phone has frozen keeps no other waiting.
 * @param {SavedLab[]} old
 * @param {SavedLab[]} labs
 * @returns {Promise<boolean>} Whether they were replaced.
 */
export async function replaceLabs(old, labs) {
  const ids = [...new Set([...old, ...labs].map(({ id }) => id))];
  /** @param {SavedLab | undefined} lab */
  const versionOf = (lab) => lab && timeOf(lab);
  let isUnchanged = false;
  await transact((store) => {
    const reads = ids.map((id) => store.get(id));
    const lastRead = reads[reads.length - 1];
    lastRead.onsuccess = () => {
      isUnchanged = ids.every((id, index) => versionOf(reads[index].result) === versionOf(old.find((lab) => lab.id === id)));
      if (!isUnchanged) return;
      for (const { id } of old) store.delete(id);
      for (const lab of labs) store.put(lab);
    };
    return lastRead;
  });
  if (isUnchanged) otherTabs.postMessage(null);
  return isUnchanged;
}

/**
 * As `replaceLabs`, for a lab that keeps its id.
 * @param {SavedLab | null} previous
 * @param {SavedLab} lab
 */
export async function updateLab(previous, lab) {
  const { stored } = unsaved.get(lab.id) ?? { stored: previous };
  unsaved.set(lab.id, { lab, stored });
  const isReplaced = await replaceLabs(stored ? [stored] : [], [lab]);
  unsaved.delete(lab.id);
  return isReplaced;
}

/** @param {SavedLab} lab */
export async function deleteLab(lab) {
  unsaved.delete(lab.id);
  await transact((store) => store.delete(lab.id));
  otherTabs.postMessage(null);
}
