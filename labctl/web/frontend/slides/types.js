// The slides' data. labctl/classroom/projector/ produces it, and describes the fields.
/** @import {Recording, Scene, Subject, Translated} from "../core/types.js" */

/** @typedef {Recording & {subject: Subject, commands: [number, string][]}} Film A recording, and the position at which each command begins. */
/** @typedef {[style: string, margin: string, words: Translated][]} Sheet */
/** @typedef {{what: Translated, why: Translated, who: string, time: string, is_cited: boolean, is_context: boolean}} EvidenceRow */
/**
 * @typedef {Record<"recording" | "start" | "rest", number> & {
 *   command: string, pins: Record<number, Translated>, hides: ("outcome" | "leader" | "epochs")[], majorities: Scene["majorities"], keeps: Partial<Scene>,
 * }} Shot
 * @typedef {Record<"part" | "title" | "say" | "rule" | "asked", Translated> & Record<"points" | "notes", Translated[]> & {
 *   kind: "title" | "tell" | "ask" | "answer", shot: Shot | null, sheets: Sheet[], commands: string[],
 *   poll: string, choices: [answer: string, label: Translated][], right: string[], evidence: EvidenceRow[], omitted: number,
 * }} Slide
 */

export {};
