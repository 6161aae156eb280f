// The Messages view: a space-time diagram that Python lays out. Only the rows in sight
// are in the document.
/** @import {Player} from "../core/player.js" */
import { el, svg } from "../core/dom.js";
import { t } from "../core/i18n.js";

/** @typedef {{width: number, lanes: [string, number][], pieces: [number, number, number, string][]}} Drawing */
/** @typedef {Drawing & {before: number, height: number, y: number[], narrow: Drawing | null}} Diagram */

const OVERSCAN = 600; // diagram units above and below the view
const SCALE_MIN = 0.68; // below this the narrow drawing is easier to read
const NARROW_SCALE_MAX = 1.5;

/** @param {string} purpose */
function arrowHead(purpose) {
  const attributes = { id: `to-${purpose}`, viewBox: "0 0 8 8", refX: 7, refY: 4, markerWidth: 7, markerHeight: 7, orient: "auto" };
  return svg("marker", attributes, svg("path", { class: purpose, d: "M0 0L8 4L0 8z" }));
}

/** @param {Element} piece */
const positionsOf = (piece) => (piece.getAttribute("data-n") ?? "").split(" ").map(Number);

export class DiagramView {
  /** @type {Diagram | null} */
  diagram = null;
  /** @type {Drawing | null} */
  #drawing = null;
  #scale = 1;
  #range = "";
  #pieces = svg("g");
  #cursor = svg("line", { id: "cursor-line", x1: 0, x2: "100%" });

  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.element = el("div", {
      id: "view-diagram", tabindex: 0,
      onscroll: () => this.#drawInSight(),
      onclick: (event) => {
        const piece = event.target.closest("[data-n]");
        if (piece && this.diagram) player.seek(this.diagram.before + positionsOf(piece)[0]);
      },
    });
    new ResizeObserver(() => requestAnimationFrame(() => this.setDiagram(this.diagram))).observe(this.element);
  }

  /**
   * Fit all lanes into the view's width.
   * @param {Diagram | null} diagram
   */
  setDiagram(diagram) {
    this.diagram = diagram;
    const room = this.element.clientWidth - 8;
    if (!diagram || room <= 0) return;
    const narrow = room / diagram.width < SCALE_MIN && diagram.narrow;
    const drawing = narrow || diagram;
    const scale = Math.max(SCALE_MIN, Math.min(room / drawing.width, narrow ? NARROW_SCALE_MAX : 1));
    const { lanes } = drawing;
    const size = { viewBox: `0 0 ${drawing.width} ${diagram.height}`, width: drawing.width * scale, height: diagram.height * scale };
    this.element.replaceChildren(
      el("div", { id: "lanes", "aria-hidden": true, style: `width:${size.width}px` },
        ...lanes.map(([name, x]) => el("b", { style: `left:${x * scale}px` }, name))),
      svg("svg", { class: "spacetime", role: "img", "aria-label": t("view.diagram"), ...size },
        svg("defs", {}, ...["election", "sync", "broadcast", "client"].map(arrowHead)),
        ...lanes.map(([, x]) => svg("line", { class: "lane", x1: x, y1: 0, x2: x, y2: diagram.height })),
        this.#cursor, this.#pieces));
    this.#drawing = drawing;
    this.#scale = scale;
    this.#range = "";
    this.draw();
  }

  draw() {
    const { diagram, element } = this;
    if (!diagram || !this.#drawing) return;
    const y = diagram.y[Math.max(0, Math.min(this.player.position - diagram.before, diagram.y.length - 1))];
    const top = y * this.#scale;
    if (top < element.scrollTop + 60 || top > element.scrollTop + element.clientHeight - 60) {
      element.scrollTop = top - element.clientHeight * 0.6;
    }
    this.#cursor.setAttribute("y1", String(y + 11));
    this.#cursor.setAttribute("y2", String(y + 11));
    this.#drawInSight();
  }

  #drawInSight() {
    const { diagram, element } = this;
    if (!diagram || !this.#drawing) return;
    const from = (Math.floor(element.scrollTop / this.#scale / OVERSCAN) - 1) * OVERSCAN;
    const to = from + element.clientHeight / this.#scale + 3 * OVERSCAN;
    if (this.#range !== `${from} ${to}`) {
      this.#range = `${from} ${to}`;
      const inSight = this.#drawing.pieces.filter(([, top, bottom]) => bottom >= from && top <= to);
      inSight.sort(([layer], [otherLayer]) => layer - otherLayer);
      this.#pieces.innerHTML = inSight.map(([, , , markup]) => markup).join(""); // escaped by pictures/svg.py
    }
    const { position, timeline } = this.player;
    const causes = new Set(timeline.causes(position));
    for (const piece of this.#pieces.querySelectorAll("[data-n]")) {
      const positions = positionsOf(piece).map((number) => number + diagram.before);
      piece.classList.toggle("later", Math.min(...positions) > position);
      piece.classList.toggle("here", positions.includes(position));
      piece.classList.toggle("cause", positions.some((number) => causes.has(number)));
    }
  }
}
