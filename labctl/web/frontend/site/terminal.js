// The terminal, folded until it is wanted. It shows styled text; nothing becomes markup.
/** @import {Player} from "../core/player.js" */
/** @import {Span} from "./session.js" */
import { button, el } from "../core/dom.js";
import { revealPositions, splitLines } from "./reveal.js";

/**
 * @typedef {object} TerminalActions
 * @property {(line: string) => void} submit
 * @property {(line: string) => void} complete
 * @property {() => void} endInput Ctrl-D.
 * @property {() => void} interrupt Ctrl-C, or Stop.
 * @property {(file: File) => void} upload
 */

const OUTPUTS_MAX = 100;
const COLUMNS_MIN = 40;
const WIDE_CHARACTER = /([\u2e80-\u9fff\uff01-\uff60])/;

/**
 * A Chinese character takes two cells, so that tables stay in line.
 * @param {Span} span
 */
export function spanElement([text, styles]) {
  const cells = text.split(WIDE_CHARACTER).map((part, index) => (index % 2 ? el("i", {}, part) : part));
  return el("span", { class: styles }, ...cells);
}

/** @param {Span[]} spans */
const lineElements = (spans) => splitLines(spans).map((line) => el("span", {}, ...line.map(spanElement)));

/**
 * A command's output as the terminal shows it, for a card.
 * @param {Span[]} spans
 */
export const printout = (spans) => el("pre", { class: "printout", tabindex: 0 }, ...lineElements(spans));

export class Terminal {
  /** @type {string[]} */
  history = [];
  #recalled = 0;
  /** @type {WeakMap<Element, Span[]>} */
  #spans = new WeakMap();
  /** @type {{element: HTMLElement, position: number}[]} Lines that wait for the picture. */
  #unrevealed = [];
  /** @type {HTMLElement | null} The last output, if it is read from its start. */
  #answer = null;
  screen = el("div", { id: "screen", role: "log", tabindex: 0, "data-label": "terminal" });
  prompt = el("span", { id: "prompt", "aria-hidden": true }, "$");
  #lastCommand = el("code");

  /**
   * @param {Player} player
   * @param {TerminalActions} actions
   */
  constructor(player, actions) {
    this.player = player;
    this.actions = actions;
    this.input = el("input", {
      id: "line", type: "text", "data-label": "line", placeholder: "labctl status", enterkeyhint: "go",
      autocomplete: "off", autocapitalize: "off", autocorrect: "off", spellcheck: "false",
      onkeydown: (event) => this.#onKey(event),
    });
    const files = el("input", {
      id: "files", type: "file", multiple: true, hidden: true,
      onchange: () => {
        for (const file of files.files ?? []) actions.upload(file);
        files.value = "";
      },
    });
    this.element = el("details", { id: "terminal", ontoggle: () => this.#onToggle(), onkeydown: (event) => this.#typeIntoLine(event) },
      el("summary", { onclick: (event) => this.#onSummaryClick(event) }, el("b", { "data-text": "terminal" }), this.#lastCommand),
      this.screen,
      el("form", { id: "entry", onsubmit: (event) => this.#submit(event) },
        this.prompt, this.input,
        button({ id: "stop", "data-text": "stop" }, actions.interrupt),
        button({ id: "attach", "data-text": "attach" }, () => files.click()), files));
    player.addEventListener("change", () => this.#reveal());
    new ResizeObserver(() => this.#scrollDown()).observe(this.screen); // a question on the last line stays in view
  }

  /**
   * How many characters fit on a line of the terminal, or of a printout as wide as this element.
   * @param {Element} element
   */
  columnsIn(element = this.element) {
    const style = getComputedStyle(this.element);
    const cell = parseFloat(style.fontSize) * 0.61;
    return Math.max(COLUMNS_MIN, Math.floor((element.clientWidth - 30) / cell) || 80);
  }

  /** The last outputs, to be saved. */
  get outputs() {
    return [...this.screen.children].slice(-20).map((output) => this.#spans.get(output) ?? []);
  }

  unfold() {
    this.element.open = true;
  }

  clear() {
    this.screen.replaceChildren();
    this.#lastCommand.textContent = "";
  }

  /** @param {string[]} history */
  setHistory(history) {
    this.history = history;
    this.#recalled = history.length;
  }

  /**
   * Start the output of a command.
   * @param {string} line
   */
  echo(line) {
    if (this.history.at(-1) !== line) this.history.push(line);
    this.#recalled = this.history.length;
    this.#lastCommand.textContent = `$ ${line}`;
    return this.print([[`$ ${line}\n`, "echo"]]);
  }

  /**
   * Add an output, or replace one.
   * @param {Span[]} spans
   */
  print(spans, output = this.screen.appendChild(el("pre"))) {
    this.#answer = null;
    this.#spans.set(output, spans);
    output.replaceChildren(...lineElements(spans));
    while (this.screen.children.length > OUTPUTS_MAX) this.screen.firstChild?.remove();
    this.#scrollDown();
    return output;
  }

  /**
   * Hide an output's lines until the picture has reached them.
   * @param {HTMLElement} output
   * @param {number} from The position before its command.
   */
  revealWithPicture(output, from) {
    const lines = /** @type {HTMLElement[]} */ ([...output.children].slice(1));
    const positions = revealPositions(lines.map((line) => line.textContent ?? ""), this.player.timeline, from);
    this.#unrevealed.push(...lines.map((element, index) => ({ element, position: positions[index] })));
    this.#reveal();
  }

  /** @param {HTMLElement} output An answer, such as that of `why`, whose first lines matter most. */
  showFromStart(output) {
    this.#answer = output;
    this.#scrollDown();
  }

  #reveal() {
    if (!this.#unrevealed.length) return;
    const { position, playing } = this.player;
    for (const line of this.#unrevealed) line.element.hidden = playing && line.position > position;
    this.#unrevealed = this.#unrevealed.filter(({ element }) => element.hidden);
    this.#scrollDown();
  }

  /** @param {Event} event The browser would unfold the terminal too late for the line to take the focus. */
  #onSummaryClick(event) {
    if (this.element.open) return;
    event.preventDefault();
    this.unfold();
    this.input.focus({ preventScroll: true });
  }

  /** @param {KeyboardEvent} event A character that is typed anywhere in the open terminal is no shortcut. */
  #typeIntoLine(event) {
    if (!this.element.open || !/^\S$/.test(event.key) || event.ctrlKey || event.metaKey) return;
    event.stopPropagation();
    this.input.focus();
  }

  #onToggle() {
    this.#scrollDown();
    if (this.element.open) this.element.scrollIntoView({ block: "nearest" }); // on a phone, it opens below the picture
  }

  #scrollDown() {
    if (!this.element.open) return;
    const { screen } = this;
    screen.style.setProperty("--answer", `${this.#answer?.offsetHeight ?? 0}px`);
    screen.scrollTo(0, screen.scrollHeight);
    if (this.#answer) screen.scrollTop += this.#answer.getBoundingClientRect().top - screen.getBoundingClientRect().top;
  }

  /** @param {Event} event */
  #submit(event) {
    event.preventDefault();
    const line = this.input.value.trim();
    this.input.value = "";
    this.actions.submit(line);
  }

  /** @param {number} by */
  #recall(by) {
    this.#recalled = Math.max(0, Math.min(this.#recalled + by, this.history.length));
    this.input.value = this.history[this.#recalled] ?? "";
  }

  /**
   * On an empty line Tab moves the focus on, as everywhere else.
   * @param {KeyboardEvent} event
   */
  #onKey(event) {
    const { value, selectionStart, selectionEnd } = this.input;
    const control = event.ctrlKey && selectionStart === selectionEnd && event.key;
    if (event.isComposing) return;
    if (event.key === "Tab" && value && !event.shiftKey) this.actions.complete(value);
    else if (event.key === "ArrowUp") this.#recall(-1);
    else if (event.key === "ArrowDown") this.#recall(1);
    else if (control === "d") this.actions.endInput();
    else if (control === "c" && !value) this.actions.interrupt();
    else if (event.key === "Escape" || control === "c") this.input.value = "";
    else return;
    event.preventDefault();
  }
}
