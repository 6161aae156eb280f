// The large pane of a slide: a picture that stays from slide to slide, or sheets to read.
/** @import {Client} from "../core/client-frame.js" */
/** @import {Entry} from "../core/types.js" */
/** @import {Film, Shot, Slide} from "./types.js" */
import { ClientPicture } from "../clients/picture.js";
import { serverStrip } from "../clients/strip.js";
import { el, fill } from "../core/dom.js";
import { Player } from "../core/player.js";
import { STORY, Timeline } from "../core/timeline.js";
import { Picture } from "../picture/picture.js";
import { conceal } from "../picture/secrets.js";
import { fitText, isLong, marked, sheetElement } from "./words.js";

const UNHURRIED_STOPS_MAX = 8; // with more, playback is faster, and takes about as long

/** @param {Client[]} clients If some have names, the story is theirs. */
function cast(clients) {
  if (clients.every(({ name }) => Number(name))) return clients;
  return clients.filter(({ name, link }) => !Number(name) || link !== "closed");
}

/** @type {(entry: Entry, shot: Shot) => Entry} */
const keeping = (entry, { keeps }) => ({ ...entry, changes: { ...entry.changes, ...keeps } });

export class Viewer {
  player = new Player();
  picture = new Picture(this.player, () => {});
  #clients = new ClientPicture("clients");
  #sheets = el("div", { class: "sheets" });
  #caption = el("p", { id: "say" });
  #command = el("code", { id: "command" });
  #footer = el("footer", {}, this.#caption, this.#command);
  element = el("div", { id: "stage", "data-depth": STORY }, this.picture.element, this.#clients.element, this.#sheets, this.#footer);

  /** @param {Film[]} films */
  constructor(films) {
    this.films = films;
    this.picture.marksUnstarted = true;
  }

  /**
   * Play to a shot's resting position, or jump there.
   * @param {Shot} shot
   * @param {Shot | null} previous The picture goes on from there if it can.
   * @param {boolean} plays
   */
  load(shot, previous, plays) {
    const { player } = this;
    const film = this.films[shot.recording];
    const continues = previous?.recording === shot.recording && previous.rest <= shot.rest;
    const start = continues ? previous.rest : Math.min(shot.start, shot.rest);
    const entries = film.entries?.slice(0, shot.rest) ?? [];
    const timeline = new Timeline({ ...film, entries: entries.map((entry, index) => (index + 1 === shot.rest ? keeping(entry, shot) : entry)) });
    this.picture.hall = { hasClient: Boolean(film.entries?.some(({ changes }) => changes?.receipts?.length)) };
    player.start = start;
    player.timeline.subject = film.subject;
    player.load(timeline, plays ? start : shot.rest);
    player.haste = Math.max(1, timeline.stops(STORY, start).length / UNHURRIED_STOPS_MAX);
    if (!player.atEnd) player.play();
  }

  /** @param {Slide} slide */
  draw({ shot, sheets, say }) {
    const { player, picture } = this;
    const showsClients = player.timeline.subject === "clients";
    this.element.hidden = !shot && !sheets.length;
    this.element.toggleAttribute("data-resting", !player.playing);
    picture.element.hidden = !shot || showsClients;
    this.#clients.element.hidden = !shot || !showsClients;
    this.#footer.hidden = !shot;
    this.#sheets.hidden = Boolean(shot);
    fill(this.#sheets, ...sheets.map(sheetElement));
    if (!shot) return;
    this.#drawFooter(shot, say);
    picture.secrets = ["frozen", ...shot.hides.filter((part) => part !== "epochs")];
    picture.isSimple = shot.hides.includes("epochs");
    picture.majorities = player.playing ? null : shot.majorities;
    picture.pins = player.playing ? {} : shot.pins;
    picture.measure();
    if (!showsClients) return;
    const scene = conceal(player.scene, picture.secrets);
    this.#clients.draw({ ...scene.clients, clients: cast(scene.clients.clients), unrecorded: [] }, { strip: serverStrip(scene, player.timeline.sids, picture) });
    fitText(this.#clients.element);
  }

  /**
   * @param {Shot} shot
   * @param {Slide["say"]} say
   */
  #drawFooter({ recording, command, hides }, say) {
    const { player, picture } = this;
    const isNarrated = player.playing && hides.every((part) => part === "epochs");
    const caption = isNarrated ? player.captionAt(picture.position)?.what : say;
    const running = this.films[recording].commands.findLast(([start]) => start < player.position)?.[1];
    fill(this.#caption, ...marked(caption));
    this.#caption.toggleAttribute("data-long", isLong(caption));
    this.#command.textContent = isNarrated ? running ?? "" : command;
  }
}
