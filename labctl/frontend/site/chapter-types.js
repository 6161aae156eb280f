// A chapter, as labctl/site/chapter_blocks.py defines and explains it.
/** @import {Subject} from "../core/types.js" */

/**
 * @typedef {{kind: "lab", link: string, subject: Subject, started: boolean}} LabPicture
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
 *   prediction: string, link: string, result: number | null, question: string}} Step
 * @typedef {Heading | Prose | Figure | Prediction | Outcome | Step} Block
 * @typedef {{id: string, title: string, blocks: Block[], pictures: Picture[], terms: Record<string, string>}} Chapter
 * @typedef {{chapter: string, section: string}} Place
 */

export {};
