// The stories: a question, the recording that answers it, and the rule. No Python is needed.
/** @import {Recording, Translated} from "../core/types.js" */
/** @import {App} from "./app.js" */
import { button, el, fill, fillKeepingFocus, scrollWithin, singleClick } from "../core/dom.js";
import { local, onLanguageChange, t } from "../core/i18n.js";
import { STORY } from "../core/timeline.js";
import { readSetting, writeSetting } from "./storage.js";

/** @typedef {{label: Translated, right: boolean, sid: number}} Choice */
/**
 * @typedef {Record<"title" | "setting" | "question" | "rule" | "reason" | "outcome", Translated>
 *   & {name: string, choices: Choice[], links: string[], intro: number, recording: Recording}} Story
 *   The first `intro` entries play before the question is answered. A single choice is a dare, not a prediction.
 */

/** Released sites numbered their stories, as in `#story=2`. */
const NUMBERED = ["crash", "survive", "four", "split", "late", "final"];
const FIRST_WITH_EPOCHS = 2; // the index of the story that explains them

export class StoriesScreen {
  name = "stories";
  index = 0;
  /** @type {Choice | null} */
  choice = null;
  /** The recording has played to its end, so the rule is shown. */
  finished = false;
  /** @type {Record<string, boolean>} Whether each story was answered correctly. */
  results = readSetting("stories") ?? {};
  #progress = el("nav", { id: "progress", "data-label": "screen.stories" });
  #text = el("div", { id: "telling" });
  #steps = el("ol", { id: "steps" });
  #buttons = el("div", { id: "answers" });
  #onward = el("div", { id: "onward" });
  #tagline = el("p", { id: "tagline", "data-text": "tagline" });
  panel = el("div", { class: "story" }, this.#progress, this.#text, this.#steps, this.#buttons, this.#onward);
  tools = this.#tagline;

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    /** @type {Story[]} */
    this.stories = app.data.stories;
    app.stage.player.addEventListener("change", () => this.#draw());
    onLanguageChange(() => this.#draw());
  }

  get story() {
    return this.stories[this.index];
  }

  get isDare() {
    return this.story.choices.length === 1;
  }

  home() {
    return `story=${this.story.name}`;
  }

  /** @param {URLSearchParams} route */
  matches(route) {
    return route.has("story");
  }

  /** @param {URLSearchParams} route */
  open(route) {
    const name = NUMBERED[Number(route.get("story")) - 1] ?? route.get("story");
    const { stage } = this.app;
    this.index = Math.max(0, this.stories.findIndex((story) => story.name === name));
    this.choice = null;
    this.finished = false;
    this.#tagline.toggleAttribute("data-first", this.index === 0);
    if (this.index) this.app.remember(this.home());
    stage.configure({
      simple: this.index < FIRST_WITH_EPOCHS,
      heartbeats: this.story.name === "silence",
      idleCaption: () => (this.isDare ? "" : t("story.predict")),
      onTouch: (target) => {
        const choice = this.story.choices.find(({ sid }) => target.kind === "server" && target.sid === sid);
        return choice && (() => this.#answer(choice));
      },
    });
    const { recording, intro } = this.story;
    stage.load({ ...recording, entries: recording.entries?.slice(0, intro) });
    if (intro) stage.player.play();
  }

  /** @param {Choice} choice */
  #answer(choice) {
    const { stage } = this.app;
    const { recording, intro, question } = this.story;
    if (intro) stage.player.end();
    stage.player.setDefaultPace("slow");
    stage.player.append(recording.entries?.slice(intro) ?? []);
    this.choice = choice;
    stage.configure({ simple: stage.options.simple, transport: true, idleCaption: () => local(question) });
    this.#draw();
    window.scrollTo(0, 0);
  }

  #draw() {
    if (this.app.screen !== this) return;
    const { player } = this.app.stage;
    if (this.choice && !this.finished && player.atEnd && !player.playing) {
      this.finished = true;
      this.results = { ...this.results, ...readSetting("stories"), [this.story.name]: this.choice.right }; // of other tabs too
      writeSetting("stories", this.results);
    }
    document.title = `${local(this.story.title)} · quorumlab`;
    this.panel.dataset.phase = this.finished ? "rule" : this.choice ? "playing" : "question";
    fill(this.#progress, ...this.stories.map(({ name, title }, index) => button({
      "aria-label": local(title), title: local(title), "aria-current": index === this.index,
      "data-right": String(this.results[name] ?? ""),
    }, () => this.app.navigate(`story=${name}`))));
    fill(this.#text, ...this.#sentences());
    fill(this.#onward, ...(this.index === 0 && !this.choice ? this.#shortcuts() : []));
    fill(this.#steps, ...this.#stepsSoFar());
    const focused = this.#buttons.contains(document.activeElement);
    fillKeepingFocus(this.#buttons, ...this.#actions());
    this.#showCurrentStep();
    if (this.finished && focused) this.#buttons.scrollIntoView({ block: "nearest" });
  }

  /** The first screen shows where the site leads. */
  #shortcuts() {
    /** @type {{levels: unknown[]}[]} */
    const chapters = this.app.data.chapters;
    const count = chapters.flatMap(({ levels }) => levels).length;
    return [
      el("a", { href: `#story=${this.stories[1].name}` }, t("story.to-three")),
      el("a", { href: "#levels" }, t("story.to-levels", { count })),
      el("p", { class: "note" }, t("story.background")),
    ];
  }

  #showCurrentStep() {
    const step = this.#steps.querySelector("[aria-current=true]");
    if (step) scrollWithin(this.#steps, step);
  }

  #sentences() {
    const { story, choice } = this;
    const topic = el("p", { class: "topic" }, `${this.index + 1} / ${this.stories.length} · ${local(story.title)}`);
    if (!choice) return [topic, el("p", { class: "setting" }, local(story.setting)), el("h2", {}, local(story.question))];
    if (!this.finished) {
      return [topic, el("h2", {}, local(story.question)), !this.isDare && el("p", { class: "note" }, t("predicted", { answer: local(choice.label) }))];
    }
    const outcome = local(story.outcome);
    const verdict = this.isDare ? outcome : t(choice.right ? "story.right" : "story.wrong", { outcome });
    return [
      topic,
      el("p", { class: "verdict", role: "status", "data-right": this.isDare ? "dare" : String(choice.right) }, verdict),
      el("h2", {}, local(story.rule)),
      el("p", {}, local(story.reason)),
    ];
  }

  #stepsSoFar() {
    const { player, picture } = this.app.stage;
    const { timeline } = player;
    const { position } = picture;
    const current = timeline.stopAt(position, STORY);
    const stops = this.choice ? timeline.stops(STORY).filter((stop) => this.finished || stop <= position) : [];
    return stops.map((stop) => el("li", { "aria-current": stop === current },
      button({ "data-position": stop }, () => player.seek(stop), local(timeline.entry(stop)?.caption?.what))));
  }

  #actions() {
    const { app, story } = this;
    const { player } = app.stage;
    /** @type {(id: string, style: string, action: () => unknown) => HTMLElement} */
    const action = (id, style, onClick) =>
      button({ id: `story-${id}`, class: style, "data-story": story.name }, singleClick(onClick), t(`story.${id}`));
    if (!this.choice) {
      return story.choices.map((choice) =>
        button({ class: this.isDare ? "choice dare" : "choice", "data-story": story.name }, singleClick(() => this.#answer(choice)), local(choice.label)));
    }
    if (!this.finished) return [action("skip", "plain", () => player.end())];
    const next = this.stories[this.index + 1];
    return [
      next ? action("next", "primary", () => app.navigate(`story=${next.name}`)) : action("done", "primary", () => app.navigate("course")),
      action("again", "plain", () => {
        player.end();
        player.play();
      }),
      action("explore", "plain", () => app.navigate(story.links[1])),
    ];
  }
}
