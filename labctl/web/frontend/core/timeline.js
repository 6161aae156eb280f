// A recording in memory. A position is the number of entries that have happened.
/** @import {Entry, Message, Receipt, Recording, Scene, Server, Subject} from "./types.js" */
import { EMPTY_FRAME } from "./client-frame.js";

/** The depths: how much of a recording is shown. */
export const STORY = 0;
export const PROTOCOL = 1;
export const SOURCE = 2;

/** The client's id as the end of a message. */
export const CLIENT = -1;

const CHECKPOINT_EVERY = 200; // entries; going back is as quick as going forward

/** @type {Scene} */
const EMPTY_SCENE = {
  quorum: false, voters: 0, need: 0, have: 0, leader: null, epoch: 0,
  faults: [], sides: [], receipts: [], alarm: null, removed: [], majorities: null, marks: {},
  servers: {}, blocks: {}, votes: {}, logs: {}, clients: { ...EMPTY_FRAME, names: {} },
};

/** @type {Server} */
const NEVER_STARTED = {
  state: "DOWN", phase: "", leader: null, epoch: 0, serving: false, zxid: "0x0", vote: null, unstarted: true,
};

/**
 * @param {Scene} scene
 * @param {number} sid
 */
export const serverIn = (scene, sid) => scene.servers[sid] ?? NEVER_STARTED;

/**
 * Whether a server has yet to agree on an epoch with the leader that it chose.
 * @param {Server} server
 */
export const isTrying = (server) => ["election", "discovery"].includes(server.phase);

/**
 * @param {Scene} scene
 * @param {Partial<Scene> | undefined} changes
 * @returns {Scene}
 */
function applyChanges(scene, changes) {
  if (!changes) return scene;
  return {
    ...scene,
    ...changes,
    servers: { ...scene.servers, ...changes.servers },
    blocks: { ...scene.blocks, ...changes.blocks },
    votes: { ...scene.votes, ...changes.votes },
    logs: { ...scene.logs, ...changes.logs },
    clients: { ...scene.clients, ...changes.clients },
  };
}

/**
 * Whether playback at this depth stops at an entry.
 * @param {Entry | undefined} entry
 * @param {number} depth
 */
export function isStop(entry, depth) {
  if (entry?.caption) return true;
  return Boolean(entry?.line) && (entry?.line?.depth ?? SOURCE) <= depth;
}

export class Timeline {
  /** @type {number | null} The time of a simulated lab, which may have passed without an event. */
  nowMs = null;
  /** @type {Map<number, Partial<Scene>>} By position: changes that are in no recording. */
  #unrecorded = new Map();
  /** @type {Subject} Each picture has turning points of its own. */
  subject = "servers";
  /** @type {Entry[]} The entries with the captions of the picture of clients. */
  #clientEntries = [];

  /** @param {Recording} recording */
  constructor({ voters, observers, before = 0, scene, messages = [], entries = [] }) {
    this.voters = voters;
    this.observers = observers;
    this.sids = [...voters, ...observers].sort((a, b) => a - b);
    /** The earliest position. */
    this.first = before;
    /** @type {Entry[]} */
    this.entries = [];
    /** @type {Map<number, Message>} */
    this.messages = new Map(messages.map((message) => [message.number, { ...message }]));
    this.latest = applyChanges(EMPTY_SCENE, scene);
    this.checkpoints = [this.latest];
    this.append(entries);
  }

  /** The latest position. */
  get last() {
    return this.first + this.entries.length;
  }

  /** @param {Entry[]} entries */
  append(entries) {
    for (const entry of entries) {
      this.entries.push(entry);
      this.#addClientEntry(entry);
      this.latest = applyChanges(this.latest, entry.changes);
      if (this.entries.length % CHECKPOINT_EVERY === 0) this.checkpoints.push(this.latest);
      for (const update of entry.messages ?? []) {
        const known = this.messages.get(update.number);
        if (known) Object.assign(known, update);
        else if (update.kind) this.messages.set(update.number, /** @type {Message} */ ({ ...update }));
      }
    }
  }

  /** @param {Entry} entry */
  #addClientEntry(entry) {
    const series = entry.clientCaption?.series;
    const previous = series ? this.#clientEntries.findLast(({ caption }) => caption) : undefined;
    if (previous && previous.clientCaption?.series === series) previous.caption = undefined;
    this.#clientEntries.push({ ...entry, caption: entry.clientCaption });
  }

  /**
   * Show the receipt of a request that no server took, until a server takes another.
   * @param {Receipt | null | undefined} refusal
   * @param {Scene} before The scene in which the request was made.
   */
  addRefusal(refusal, before = this.latest) {
    const { receipts } = this.latest;
    if (!refusal || receipts !== before.receipts) return ""; // it has a recorded receipt
    const asked = this.sids.filter((sid) => sid === (refusal.node ?? sid));
    if (!asked.length) return "";
    // A server that was serving may have taken it after all.
    const status = asked.some((sid) => serverIn(before, sid).serving) ? "unknown" : "refused";
    /** @type {Partial<Scene>} */
    const changes = { receipts: [...receipts, { ...refusal, status }] };
    this.#unrecorded.set(this.last, changes);
    this.latest = applyChanges(this.latest, changes);
    return status;
  }

  /**
   * @param {number} position
   * @returns {Entry | undefined} The entry that leads to this position.
   */
  entry(position) {
    const entries = this.subject === "clients" ? this.#clientEntries : this.entries;
    return entries[position - this.first - 1];
  }

  /** @param {number} position */
  sceneAt(position) {
    if (position >= this.last) return this.latest;
    const count = Math.max(0, position - this.first);
    const checkpoint = Math.floor(count / CHECKPOINT_EVERY);
    let scene = applyChanges(this.checkpoints[checkpoint], this.#unrecorded.get(this.first + checkpoint * CHECKPOINT_EVERY));
    for (let index = checkpoint * CHECKPOINT_EVERY; index < count; index++) {
      scene = applyChanges(scene, this.entries[index].changes);
      scene = applyChanges(scene, this.#unrecorded.get(this.first + index + 1));
    }
    return scene;
  }

  /**
   * The first stop after a position, or the end.
   * @param {number} position
   * @param {number} depth
   */
  nextStop(position, depth) {
    let next = position + 1;
    while (next < this.last && !isStop(this.entry(next), depth)) next++;
    return Math.min(next, this.last);
  }

  /**
   * The last stop at or before a position, or the start.
   * @param {number} position
   * @param {number} depth
   */
  stopAt(position, depth) {
    let stop = position;
    while (stop > this.first && !isStop(this.entry(stop), depth)) stop--;
    return Math.max(stop, this.first);
  }

  /**
   * All stops after a position.
   * @param {number} depth
   */
  stops(depth, after = this.first) {
    const stops = [];
    for (let position = after + 1; position <= this.last; position++) {
      if (isStop(this.entry(position), depth)) stops.push(position);
    }
    return stops;
  }

  /**
   * The chain of entries that led to one, oldest first.
   * @param {number} position
   */
  causes(position) {
    const chain = [];
    let cause = this.entry(position)?.cause;
    while (cause && this.entry(cause)) {
      chain.unshift(cause);
      cause = this.entry(cause)?.cause;
    }
    return chain;
  }

  /**
   * Return a timeline without the entries up to a position.
   * @param {number} position
   */
  from(position) {
    const { voters, observers } = this;
    const entries = this.entries.slice(position - this.first);
    return new Timeline({ voters, observers, before: position, scene: this.sceneAt(position), entries });
  }
}
