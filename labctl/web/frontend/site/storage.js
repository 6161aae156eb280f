// What the browser keeps for this site: settings, and the labs of saved-labs.js. Each student at this browser has a profile.
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";

const SITE = `quorumlab ${location.pathname.replace(/index\.html$/, "")}`;
const PROFILE_KEY = `${SITE} profile`;

/** @param {number} number The first student's storage has the name that releases used. */
const nameOfProfile = (number) => (number ? `${SITE} #${number}` : SITE);

/**
 * @param {string} key
 * @returns {any} Null if it was never written, or if the browser keeps nothing.
 */
function read(key) {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/**
 * @param {string} key
 * @param {unknown} value
 * @returns {boolean} Whether the browser has stored it.
 */
function write(key, value) {
  try {
    localStorage.setItem(key, JSON.stringify(value));
    return true;
  } catch (error) {
    console.info(error); // the site works without it
    return false;
  }
}

/** @type {number} Whose storage this page uses. It never changes, so no page writes into another student's. */
export const profile = read(PROFILE_KEY) ?? 0;
export const storageName = nameOfProfile(profile);

/** @returns {number} */
export const profileCount = () => read(`${SITE} profiles`) ?? 1;

/** @param {number} number That of a student, or `profileCount()` for a new one. Every tab follows. */
export function switchProfile(number) {
  write(`${SITE} profiles`, Math.max(profileCount(), number + 1));
  write(PROFILE_KEY, number);
  reloadForOtherStudent();
}

function reloadForOtherStudent() {
  history.replaceState(null, ""); // it may hold a level's moves
  location.reload();
}

export function followProfile() {
  window.addEventListener("storage", ({ key }) => key === PROFILE_KEY && reloadForOtherStudent());
  window.addEventListener("pageshow", ({ persisted }) => { // a page that Back restores has missed all events
    if (persisted && (read(PROFILE_KEY) ?? 0) !== profile) reloadForOtherStudent();
  });
}

/**
 * @param {string} name
 * @param {number} owner A profile.
 */
export const readSetting = (name, owner = profile) => read(`${nameOfProfile(owner)} ${name}`);

/** @type {(name: string, value: unknown, owner?: number) => boolean} */
export const writeSetting = (name, value, owner = profile) => write(`${nameOfProfile(owner)} ${name}`, value);

/** @param {(name: string) => unknown} listener Called when another tab has written a setting. */
export function onSettingChange(listener) {
  window.addEventListener("storage", ({ key }) => key?.startsWith(`${storageName} `) && listener(key.slice(storageName.length + 1)));
}

/**
 * Note the running command in this tab, so that it can be reported if a reload loses it.
 * @param {string} line
 */
export function setUnsavedCommand(line) {
  try {
    sessionStorage.setItem(`${storageName} command`, line);
  } catch (error) {
    console.info(error);
  }
}

/** Return the noted command, if any, and forget it. */
export function takeUnsavedCommand() {
  try {
    const line = sessionStorage.getItem(`${storageName} command`);
    sessionStorage.removeItem(`${storageName} command`);
    return line;
  } catch {
    return null;
  }
}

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
