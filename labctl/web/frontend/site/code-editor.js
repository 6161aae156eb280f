// The field in which code is written: a plain text area until the editor library has loaded.
import { inColourOf } from "../clients/cards.js";
import { el } from "../core/dom.js";

/** @typedef {{modules: Record<string, string>, style: string}} Library As labctl/site/editor.py packs it. */

const MISTAKE = /# (This is wrong|这(样写)?是错的)/; // how the starter files mark it

export class CodeEditor {
  element = el("div", { id: "editor" });
  /** @type {HTMLTextAreaElement} */
  textarea = el("textarea");
  /** @type {((value: string) => any) | null} Creates the library's editor. */
  #create = null;
  /** @type {HTMLCollection | null} */
  #lines = null;

  /** @param {{change: (value: string) => void, submit: () => void, leave: () => void}} handlers */
  constructor(handlers) {
    this.handlers = handlers;
    this.element.addEventListener("keydown", (event) => this.#press(event), { capture: true });
  }

  get value() {
    return this.textarea.value;
  }

  /**
   * Show another text, with an empty undo history.
   * @param {string} value
   * @param {string} label
   */
  open(value, label) {
    const editor = this.#create?.(value);
    this.textarea = editor?.textarea ?? el("textarea", { class: "plain", spellcheck: "false", autocapitalize: "off", wrap: "off" }, value);
    this.#lines = editor?.lines ?? null;
    const attributes = { id: "source", "aria-label": label, "aria-describedby": "editor-keys", autocorrect: "off" };
    for (const [name, text] of Object.entries(attributes)) this.textarea.setAttribute(name, text);
    const changed = () => {
      this.markLine(0);
      this.markClients([]);
      this.handlers.change(this.value);
    };
    if (editor) editor.on("update", changed);
    else this.textarea.addEventListener("input", changed);
    this.element.replaceChildren(editor?.container ?? this.textarea);
    this.#scrollToLine(value.split("\n").findIndex((line) => MISTAKE.test(line)) + 1, 0.6);
  }

  /**
   * Switch to the library's editor, keeping the text and the cursor.
   * @param {Library} library
   */
  async upgrade({ modules, style }) {
    /** @type {Record<string, string>} */
    const urls = {};
    for (const [name, source] of Object.entries(modules)) {
      const linked = source.replace(/"editor:([^"]+)"/g, (_, imported) => JSON.stringify(urls[imported]));
      urls[name] = URL.createObjectURL(new Blob([linked], { type: "text/javascript" }));
    }
    const names = ["index.js", "extensions/commands/index.js", "languages/python.js", "prism/languages/python.js"];
    const [{ createEditor }, { editorCommands, defaultKeymap, editHistory }] = await Promise.all(names.map((name) => import(urls[name])));
    document.head.prepend(el("style", {}, style));
    this.#create = (value) => createEditor(null, { language: "python", tabSize: 4, value }, editorCommands(defaultKeymap), editHistory());
    const { selectionStart, selectionEnd, disabled } = this.textarea;
    const focused = document.activeElement === this.textarea;
    this.open(this.value, this.textarea.getAttribute("aria-label") ?? "");
    this.textarea.disabled = disabled;
    this.textarea.setSelectionRange(selectionStart, selectionEnd);
    if (focused) this.textarea.focus();
  }

  /**
   * @param {number} number The line to highlight, from 1; 0 for none.
   * @param {"blamed" | "current"} style
   */
  markLine(number, style = "blamed") {
    this.element.querySelector(".blamed, .current")?.classList.remove("blamed", "current");
    if (number) this.#lines?.[number]?.classList.add(style);
    this.#scrollToLine(number, style === "blamed" ? 0.25 : 0.75); // a blamed `def` needs room for its body
  }

  /**
   * @param {number} number From 1; 0 for none.
   * @param {number} lowest How far down the view it may be, from 0 to 1.
   */
  #scrollToLine(number, lowest) {
    const view = this.element.firstElementChild;
    if (!number || !view) return;
    const { top, height } = view.getBoundingClientRect();
    const line = this.#lines?.[number];
    const offset = line ? line.getBoundingClientRect().top - top : number * parseFloat(getComputedStyle(view).lineHeight) - view.scrollTop;
    if (offset < 0 || offset > height * lowest) view.scrollBy(0, offset - height * lowest * 0.8);
  }

  /** @param {{name: string, line: number}[]} clients Each gets a badge at the end of its line. */
  markClients(clients) {
    for (const badge of this.element.querySelectorAll(".at")) badge.remove();
    for (const { name, line } of clients) {
      if (line) this.#lines?.[line]?.prepend(el("i", { class: "at", ...inColourOf(name) }));
    }
  }

  /** @param {number} number Put the cursor at the end of this line. */
  goToLine(number) {
    const position = this.value.split("\n").slice(0, number).join("\n").length;
    this.textarea.setSelectionRange(position, position);
    this.textarea.focus({ preventScroll: Boolean(this.#lines) });
    this.#lines?.[number]?.scrollIntoView({ block: "center" });
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const submits = event.key === "Enter" && (event.ctrlKey || event.metaKey);
    if (event.isComposing || (!submits && event.key !== "Escape")) return;
    event.preventDefault();
    event.stopPropagation();
    if (submits) this.handlers.submit();
    else this.handlers.leave();
  }
}
