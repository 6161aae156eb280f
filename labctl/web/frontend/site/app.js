// The site: screens, and the address that chooses among them.
/** @import {Stage} from "../stage/stage.js" */
/** @import {Session} from "./session.js" */
import { button, byId, el } from "../core/dom.js";
import { translate } from "../core/i18n.js";
import { readSetting, writeSetting } from "./storage.js";

/**
 * @typedef {object} Screen
 * @property {string} name
 * @property {string[]} [entries] Its buttons in the header, which show `tab.screen.ENTRY`; by default, its name.
 * @property {HTMLElement} panel Shown beside the stage; on a phone, below it.
 * @property {HTMLElement} [drawer] Shown under both.
 * @property {HTMLElement} [tools] Shown in the header.
 * @property {() => string} [home] The address that its button opens, without the `#`; by default, the entry.
 * @property {(route: URLSearchParams) => boolean} matches
 * @property {(route: URLSearchParams, address: string) => void} open
 * @property {() => void} [close]
 */

export class App {
  /** @type {Screen[]} */
  screens = [];
  /** @type {Screen | null} */
  screen = null;
  /** False while the page opens its first address. */
  hasStarted = false;
  #panel = el("section", { id: "panel", "data-label": "panel" });
  #drawer = el("div", { id: "drawer" });

  /**
   * @param {any} data What labctl/site/build.py put into the page.
   * @param {Stage} stage
   * @param {Session} session
   */
  constructor(data, stage, session) {
    this.data = data;
    this.stage = stage;
    this.session = session;
    byId("main").append(stage.element, this.#panel, this.#drawer);
  }

  /** @param {Screen[]} screens The first opens by default; the last takes any address that no other matches. */
  start(screens) {
    this.screens = screens;
    byId("screens").hidden = false;
    byId("screens").append(...screens.flatMap((screen) => (screen.entries ?? [screen.name]).map((entry) =>
      button({ id: `to-${entry}`, "data-text": `screen.${entry}` }, () => this.navigate(screen.home?.() ?? entry)))));
    window.addEventListener("hashchange", () => this.#open());
    if (!location.hash.slice(1)) this.setAddress(readSetting("place") ?? screens[0].home?.());
    this.#open();
    this.hasStarted = true;
  }

  /**
   * Go to an address; the browser's Back button returns, to an experiment too.
   * @param {string} address
   */
  navigate(address) {
    if (location.hash !== `#${address}` || history.state?.experiment) history.pushState(null, "", `#${address}`);
    this.#open();
  }

  /**
   * Change the address without opening it.
   * @param {string} address
   * @param {object | null} state Survives a reload, but is no part of a copied address.
   */
  setAddress(address, state = null) {
    history.replaceState(state, "", `#${address}`);
  }

  /**
   * Open this address the next time that the site is visited without one.
   * @param {string} address
   */
  remember(address) {
    writeSetting("place", address);
  }

  /** @param {"split" | "panel"} layout With "panel" there is no stage. Each address starts as "split". */
  setLayout(layout) {
    document.body.dataset.layout = layout;
  }

  /** @param {string} entry The header's button for the place where the reader is. */
  markEntry(entry) {
    for (const choice of byId("screens").children) choice.ariaPressed = String(choice.id === `to-${entry}`);
  }

  #open() {
    const address = location.hash.slice(1) || (this.screens[0].home?.() ?? "");
    const route = new URLSearchParams(address);
    const screen = this.screens.find((candidate) => candidate.matches(route)) ?? this.screens[this.screens.length - 1];
    this.screen?.close?.();
    if (screen !== this.screen) {
      this.#panel.replaceChildren(screen.panel);
      this.#drawer.replaceChildren(screen.drawer ?? "");
      byId("tools").replaceChildren(screen.tools ?? "");
    }
    this.screen = screen;
    document.body.dataset.screen = screen.name;
    this.markEntry(screen.name);
    this.setLayout("split");
    this.session.enter(screen.name);
    this.stage.player.pause();
    this.stage.player.setDefaultPace("normal");
    this.stage.overlay.replaceChildren();
    this.stage.configure({});
    window.scrollTo(0, 0);
    screen.open(route, address);
    translate(document);
  }
}
