// The site: screens, and the address that chooses among them.
/** @import {Stage} from "../stage/stage.js" */
/** @import {Session} from "./session.js" */
import { button, byId, el } from "../core/dom.js";
import { translate } from "../core/i18n.js";
import { readSetting, writeSetting } from "./storage.js";

/**
 * @typedef {object} Screen
 * @property {string} name Its button in the header shows the phrase `tab.screen.NAME`.
 * @property {HTMLElement} panel Shown beside the stage; on a phone, below it.
 * @property {HTMLElement} [drawer] Shown under both.
 * @property {HTMLElement} [tools] Shown in the header.
 * @property {() => string} home The address that its button opens, without the `#`.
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
    byId("screens").append(...screens.map((screen) => button(
      { id: `to-${screen.name}`, "data-text": `screen.${screen.name}` },
      () => this.navigate(screen.home()))));
    window.addEventListener("hashchange", () => this.#open());
    if (!location.hash.slice(1)) this.setAddress(readSetting("place") ?? screens[0].home());
    this.#open();
    this.hasStarted = true;
  }

  /**
   * Go to an address; the browser's Back button returns.
   * @param {string} address
   */
  navigate(address) {
    if (location.hash !== `#${address}`) history.pushState(null, "", `#${address}`);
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

  #open() {
    const address = location.hash.slice(1) || this.screens[0].home();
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
    for (const { name } of this.screens) byId(`to-${name}`).setAttribute("aria-pressed", String(name === screen.name));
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
