// Plays a failing run on the stage, in step with the editor and the list of steps.
/** @import {Entry} from "../core/types.js" */
/** @import {Stage} from "../stage/stage.js" */
/** @import {CodeEditor} from "./code-editor.js" */
/** @import {Lesson} from "./code-lesson.js" */
import { el, fill } from "../core/dom.js";
import { language, local, t, translations } from "../core/i18n.js";
import { ClientPicture } from "../clients/picture.js";

/** A recipe's run. Position 0 is its start, N is after step N, and the last one shows the violation. */
export class RecipeReplay {
  #picture = new ClientPicture("recipe");
  #sourceLine = el("p", { id: "recipe-line" });

  /**
   * @param {Stage} stage
   * @param {CodeEditor} editor
   * @param {Lesson} lesson
   * @param {string} source The code that was checked.
   */
  constructor(stage, editor, lesson, source) {
    this.stage = stage;
    this.editor = editor;
    this.lesson = lesson;
    this.source = source;
  }

  start() {
    const { stage } = this;
    const { steps = [], note } = this.lesson;
    /** @type {Entry[]} */
    const entries = steps.map(({ action, remark }, index) =>
      ({ ms: 0, caption: { what: action.map((text) => `${index + 1}. ${text}`), why: remark } }));
    stage.overlay.replaceChildren(this.#picture.element, this.#sourceLine);
    stage.configure({ transport: true, idleCaption: () => local(note) || t("recipe.start") });
    stage.load({ voters: [], observers: [], entries: [...entries, { ms: 0, caption: { what: translations("recipe.end") } }] });
    stage.player.setDefaultPace("slow"); // each step is a line of code to read
    stage.player.play();
  }

  /** Draw the player's position; return the index of its step. */
  draw() {
    const { frames = [], kind = "", line: blamed = 0 } = this.lesson;
    const { position, atEnd } = this.stage.player;
    const frame = frames[position];
    if (!frame) return -1;
    this.#picture.element.toggleAttribute("data-over", atEnd);
    this.#picture.draw(frame, { harm: kind });
    const line = atEnd ? blamed : frame.line;
    const code = this.source.split("\n")[line - 1]?.trim();
    fill(this.#sourceLine, code && el("span", {}, t("code.line", { line })), code && el("code", {}, code));
    if (this.editor.value === this.source) {
      this.editor.markLine(line, atEnd ? "blamed" : "current");
      this.editor.markClients(frame.clients);
    }
    return position - 1;
  }

  stop() {
    this.#picture.element.remove();
    this.#sourceLine.remove();
    this.editor.markClients([]);
  }
}

/** A run of the student's rules, which the tab's lab has repeated. */
export class RulesReplay {
  #decision = el("div", { id: "decision" });

  /**
   * @param {Stage} stage
   * @param {Lesson} lesson
   */
  constructor(stage, lesson) {
    this.stage = stage;
    this.lesson = lesson;
  }

  start() {
    const { player, element } = this.stage;
    if (this.lesson.decision) element.querySelector("#caption")?.before(this.#decision);
    player.setDefaultPace("normal");
    player.seek(Math.max(player.timeline.first, this.lesson.steps?.[0]?.from ?? 0));
    if (!player.atEnd) player.play();
  }

  /** Draw the player's position; return the index of its step. */
  draw() {
    const { steps = [], decision } = this.lesson;
    const { position } = this.stage.player;
    const index = steps.findIndex(({ from, to }) => from < position && position <= to);
    if (!decision) return index;
    const numbers = new Intl.ListFormat(language()).format(decision.steps.map(String));
    this.#decision.toggleAttribute("data-now", decision.steps.includes(index + 1));
    fill(this.#decision,
      el("p", {}, el("b", {}, t(decision.steps.length > 1 ? "code.decision.steps" : "code.decision", { numbers })), " ",
        el("code", {}, `${decision.call} → `, el("b", {}, decision.answer))),
      el("p", {}, local(decision.effect)));
    return index;
  }

  stop() {
    this.#decision.remove();
  }
}
