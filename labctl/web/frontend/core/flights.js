// Which messages move between two positions of a timeline, and in which order.
/** @import {Message} from "./types.js" */
/** @import {Timeline} from "./timeline.js" */
import { STORY, serverIn } from "./timeline.js";

const STALE_MS = 1500; // an older message on a working link is not drawn
const FLIGHTS_MAX = 40;
const LEGS_MAX = 3;

/** @typedef {Message & {target: number}} AddressedMessage */

/**
 * @typedef {object} Flight
 * @property {AddressedMessage} message
 * @property {"arrives" | "waits" | "lost"} outcome
 * @property {boolean} departs It leaves its sender in this step.
 * @property {number} leg An answer arrives one leg after its request.
 */

/**
 * @param {Message} message
 * @returns {message is AddressedMessage}
 */
const isAddressed = (message) => message.target !== null;

/** @param {Message} message */
const concernsWrite = (message) => message.purpose === "client" || Boolean(message.blocks);

/**
 * @param {Timeline} timeline
 * @param {number} from
 * @param {number} to
 * @param {number} depth
 * @returns {Flight[]}
 */
export function flightsBetween(timeline, from, to, depth) {
  const scene = timeline.sceneAt(to);
  const blocked = new Set(scene.faults.flatMap((fault) => fault.links.map(String)));
  const now = timeline.entry(to)?.ms ?? 0;
  /** @type {Flight[]} */
  const flights = [];
  for (const message of timeline.messages.values()) {
    const ended = message.arrived || message.lost || Infinity;
    if (message.sent > to || ended <= from || !isAddressed(message)) continue;
    if (depth === STORY && !concernsWrite(message)) continue;
    if (message.purpose === "election" && serverIn(scene, message.target).state === "DOWN") continue;
    const departs = message.sent > from;
    if (ended > to) {
      const age = now - (timeline.entry(message.sent)?.ms ?? now);
      if (age > STALE_MS && !blocked.has(String([message.source, message.target]))) continue;
      flights.push({ message, outcome: "waits", departs, leg: 0 });
    } else {
      flights.push({ message, outcome: message.arrived ? "arrives" : "lost", departs, leg: 0 });
    }
  }
  const drawn = oneWaitingPerLink(flights).slice(-FLIGHTS_MAX);
  assignLegs(drawn);
  return drawn;
}

/**
 * Of the messages that queue on a link, draw the first; it shows all queued proposals.
 * @param {Flight[]} flights
 */
function oneWaitingPerLink(flights) {
  /** @type {Map<string, Flight>} */
  const heads = new Map();
  return flights.filter((flight) => {
    if (flight.outcome !== "waits") return true;
    const { source, target, kind, blocks = [] } = flight.message;
    const head = heads.get(`${source}>${target}`);
    if (!head) {
      heads.set(`${source}>${target}`, flight);
    } else if (kind === "PROPOSAL" && head.message.kind === kind) {
      head.message = { ...head.message, blocks: [...(head.message.blocks ?? []), ...blocks] };
    }
    return !head;
  });
}

/** @param {Flight[]} flights In the order in which they were sent. */
function assignLegs(flights) {
  /** @type {Flight[]} */
  const earlier = [];
  for (const flight of flights.filter(({ outcome }) => outcome === "arrives")) {
    const { source, sent } = flight.message;
    const causes = earlier.filter(({ message }) => message.target === source && (message.arrived ?? 0) <= sent);
    flight.leg = Math.min(LEGS_MAX - 1, Math.max(0, ...causes.map(({ leg }) => leg + 1)));
    earlier.push(flight);
  }
}

/**
 * The number of legs that pass before everything has arrived.
 * @param {Flight[]} flights
 */
export function legsOf(flights) {
  return Math.max(0, ...flights.map(({ outcome, leg }) => (outcome === "arrives" ? leg + 1 : 0)));
}
