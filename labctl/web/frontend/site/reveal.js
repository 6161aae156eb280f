// Matches a command's output with the recording, so that lines appear with the picture.
/** @import {Timeline} from "../core/timeline.js" */
/** @import {Span} from "./session.js" */
import { local } from "../core/i18n.js";

const ROUNDING_MS = 10; // a line gives its time in hundredths of a second

/**
 * @param {Span[]} spans
 * @returns {Span[][]} Each line keeps its line break.
 */
export function splitLines(spans) {
  /** @type {Span[][]} */
  const lines = [[]];
  for (const [text, styles] of spans) {
    for (const part of text.split(/(?<=\n)/)) {
      lines[lines.length - 1].push([part, styles]);
      if (part.endsWith("\n")) lines.push([]);
    }
  }
  return lines.filter((line) => line.length);
}

/**
 * The position from which each line is shown. A line that narrates an event appears with it,
 * what follows the last such line appears at the end, and any other with the line before.
 * @param {string[]} lines
 * @param {Timeline} timeline
 * @param {number} from The position before the command.
 */
export function revealPositions(lines, timeline, from) {
  const narrated = [];
  for (let position = from + 1; position <= timeline.last; position++) {
    const line = timeline.entry(position)?.line;
    if (line?.depth) narrated.push({ position, node: line.node !== null ? `n${line.node} ` : "", what: local(line.what), ms: timeline.entry(position)?.ms ?? 0 });
  }
  let reached = from;
  let lastMatch = -1;
  const positions = [];
  for (const [index, text] of lines.entries()) {
    let match = narrated.findIndex(({ node, what }) => text.includes(node) && text.includes(what));
    // A row of the summary has its own words, so go by its time and its servers.
    const row = /^ +t\+([\d.]+) +((?:n\d+ )+)/.exec(text);
    if (row) {
      const rowMs = (timeline.entry(from + 1)?.ms ?? 0) + Number(row[1]) * 1000;
      const isThen = (/** @type {number} */ ms) => Math.abs(ms - rowMs) <= ROUNDING_MS;
      const simultaneous = narrated.findIndex(({ node, ms }) => node !== "" && row[2].includes(node) && isThen(ms));
      if (simultaneous >= 0 && (match < 0 || !isThen(narrated[match].ms))) match = simultaneous;
    }
    if (match >= 0) {
      reached = Math.max(reached, narrated.splice(match, 1)[0].position);
      lastMatch = index;
    }
    positions.push(reached);
  }
  return positions.map((position, index) => (index > lastMatch ? timeline.last : position));
}
