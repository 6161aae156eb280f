// A chapter, as labctl/site/chapter_blocks.py and chapter_recording.py define and explain it.
/** @import {Entry, Subject} from "../core/types.js" */
/** @import {Diagram} from "../stage/diagram.js" */
/** @import {Span} from "./session.js" */

/**
 * @typedef {{kind: "lab", link: string, experiment: string, subject: Subject | "messages", started: boolean, step: string}} LabPicture
 * @typedef {{kind: "figure", url: string, alt: string, width: number, height: number}} FigurePicture
 * @typedef {LabPicture | FigurePicture} Picture
 * @typedef {{line: string, shown: string[]}} Command
 * @typedef {{section: string, picture: number | null}} Placed
 * @typedef {Placed & {kind: "heading", text: string}} Heading
 * @typedef {Placed & {kind: "prose", html: string}} Prose
 * @typedef {Placed & {kind: "figure", caption: string, picture: number}} Figure
 * @typedef {Placed & {kind: "prediction", key: string, question: string, choices: string[], right: number}} Prediction
 * @typedef {Placed & {kind: "outcome", prediction: string}} Outcome
 * @typedef {Placed & {kind: "step", key: string, label: string, setup: Command[], commands: Command[],
 *   prediction: string, link: string, result: number | null, question: string, is_discussed: boolean}} Step
 * @typedef {Heading | Prose | Figure | Prediction | Outcome | Step} Block
 * @typedef {{id: string, title: string, number: number | null, blocks: Block[], pictures: Picture[], terms: Record<string, string>}} Chapter
 * @typedef {{run: number, end: number, voters: number[], observers: number[]}} RecordedLab
 * @typedef {{runs: Entry[][], labs: Record<string, RecordedLab>, moments: Record<string, number>,
 *   diagrams: Record<string, Record<string, Diagram>>, outputs: Record<string, Record<string, Span[]>>}} ChapterRecording
 * @typedef {{chapter: string, section: string}} Place
 */

export {};
