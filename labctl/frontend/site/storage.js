// What the browser keeps for this site: small settings, and saved labs.
/** @import {Recording} from "../core/types.js" */
/** @import {Span} from "./session.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";

/**
 * A stored format. The first released site wrote the fields up to `chapter`; releases also wrote some that are not read.
 * @typedef {object} SavedLab
 * @property {number} id When it was saved.
 * @property {string} link
 * @property {{files: Record<string, string>}} state Python's files.
 * @property {Span[][]} screen The terminal's last outputs.
 * @property {string[]} history
 * @property {string | number} [chapter] The reader's place in the course, with `card`; only releases wrote these.
 * @property {number} [card]
 * @property {number} [key] The same in every save of one lab.
 * @property {string} [exercise] The title of the exercise that is under way.
 * @property {string} [owner] The screen that it belongs to; by default the Lab.
 * @property {Recording} [preview] Shown until Python has started.
 */

const siteName = () => `quorumlab ${location.pathname.replace(/index\.html$/, "")}`;

/**
 * @param {string} name
 * @returns {any} Null if it was never written, or if the browser keeps nothing.
 */
export function readSetting(name) {
  try {
    return JSON.parse(localStorage.getItem(`${siteName()} ${name}`) ?? "null");
  } catch {
    return null;
  }
}

/**
 * @param {string} name
 * @param {unknown} value
 */
export function writeSetting(name, value) {
  try {
    localStorage.setItem(`${siteName()} ${name}`, JSON.stringify(value));
  } catch (error) {
    console.info(error); // the site works without it
  }
}

/**
 * Note the running command in this tab, so that it can be reported if a reload loses it.
 * @param {string} line
 */
export function setUnsavedCommand(line) {
  try {
    sessionStorage.setItem(`${siteName()} command`, line);
  } catch (error) {
    console.info(error);
  }
}

/** Return the noted command, if any, and forget it. */
export function takeUnsavedCommand() {
  try {
    const line = sessionStorage.getItem(`${siteName()} command`);
    sessionStorage.removeItem(`${siteName()} command`);
    return line;
  } catch {
    return null;
  }
}

/**
 * Run one transaction on the saved labs.
 * @param {(labs: IDBObjectStore) => IDBRequest} use
 * @returns {Promise<any>}
 */
function transact(use) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(siteName());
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

/** @returns {Promise<SavedLab[]>} Those of one screen, the newest first. */
export async function savedLabs(owner = "lab") {
  /** @type {SavedLab[]} */
  const labs = await transact((store) => store.getAll()).catch(() => []);
  return labs.filter((lab) => (lab.owner ?? "lab") === owner).sort((a, b) => b.id - a.id);
}

/**
 * Each save has a new id, so two tabs that go on from one lab do not overwrite each other.
 * @param {SavedLab} lab
 * @param {SavedLab | null} previous
 */
export function saveLab(lab, previous) {
  return transact((store) => {
    if (previous) store.delete(previous.id);
    return store.put(lab);
  });
}

/** @param {SavedLab} lab */
export const keyOf = (lab) => lab.key ?? lab.id;

/** @param {SavedLab} lab */
export const deleteLab = (lab) => transact((store) => store.delete(lab.id));

/** @type {Promise<void> | undefined} */
let persistence;

/**
 * Without this permission a browser may delete the saved labs. Firefox asks the reader, who may
 * never answer, and plain http has no storage manager: the notice stays until it is granted.
 */
export function requestPersistence() {
  persistence ??= Promise.resolve(navigator.storage?.persist?.()).then((granted) => {
    document.body.dataset.persistent = String(Boolean(granted));
  }, console.info);
}

export const storageNotice = () => el("p", { class: "storage-notice" }, t("storage"));
