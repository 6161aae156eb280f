// Builds elements. Strings always become text, never markup.

/** @typedef {Node | string | null | undefined | false} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

/** @param {Child[]} children */
const present = (children) => /** @type {(Node | string)[]} */ (children.filter(Boolean));

/**
 * @template {Element} T
 * @param {T} element
 * @param {Attributes} attributes A function is a listener, as in `onclick`.
 * @param {Child[]} children
 */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") {
      element.addEventListener(name.slice(2), value);
    } else if (name.startsWith("aria-") && typeof value === "boolean") {
      element.setAttribute(name, String(value));
    } else if (value !== false && value !== null && value !== undefined) {
      element.setAttribute(name, value === true ? "" : String(value));
    }
  }
  element.append(...present(children));
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export function el(tag, attributes = {}, ...children) {
  return build(document.createElement(tag), attributes, children);
}

/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export function svg(tag, attributes = {}, ...children) {
  return build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * @param {Attributes} attributes
 * @param {(event: MouseEvent) => unknown} onclick
 * @param {Child[]} children
 */
export function button(attributes, onclick, ...children) {
  return el("button", { type: "button", ...attributes, onclick }, ...children);
}

/**
 * Wrap a click handler so that the second click of a double click does nothing.
 * Use it where a click replaces its button with another.
 * @param {() => unknown} action
 */
export function singleClick(action) {
  return (/** @type {MouseEvent} */ event) => event.detail > 1 || action();
}

/**
 * Replace only the children that differ, so that focus stays and screen readers do not
 * repeat themselves. A child that looks the same keeps its old listeners.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function fill(parent, ...children) {
  const wanted = present(children).map((child) => (typeof child === "string" ? new Text(child) : child));
  const old = [...parent.childNodes];
  wanted.forEach((child, index) => {
    if (!old[index]) parent.append(child);
    else if (!old[index].isEqualNode(child)) old[index].replaceWith(child);
  });
  for (const child of old.slice(wanted.length)) child.remove();
}

/**
 * Like `fill`; if that removes the focused element, focus the first button instead.
 * @param {HTMLElement} parent
 * @param {Child[]} children
 */
export function fillKeepingFocus(parent, ...children) {
  const focused = parent.contains(document.activeElement);
  fill(parent, ...children);
  if (focused && !parent.contains(document.activeElement)) {
    parent.querySelector("button")?.focus({ preventScroll: true });
  }
}

/**
 * Redraw a container. If that removes or disables the focused control, focus its successor, or else the fallback.
 * @param {HTMLElement} container
 * @param {() => void} redraw
 * @param {HTMLElement} fallback It needs a `tabindex`.
 */
export function keepingFocus(container, redraw, fallback = container) {
  const before = document.activeElement;
  const hadFocus = container.contains(before);
  redraw();
  /** @type {(element: Element | null) => boolean} */
  const isUsable = (element) => container.contains(element) && !element?.closest(":disabled, [hidden]");
  if (!hadFocus || isUsable(document.activeElement)) return;
  const successor = before?.id ? document.getElementById(before.id) : null;
  (successor && isUsable(successor) ? successor : fallback).focus({ preventScroll: true });
}

/**
 * Scroll only this container: `scrollIntoView` would also move a phone's page away from the picture.
 * @param {Element} container
 * @param {Element} child
 */
export function scrollWithin(container, child) {
  const outer = container.getBoundingClientRect();
  const inner = child.getBoundingClientRect();
  const margin = parseFloat(getComputedStyle(container).paddingBottom);
  container.scrollTop += Math.max(0, inner.bottom + margin - outer.bottom) + Math.min(0, inner.top - outer.top);
}

const ICONS = {
  back: "M10 3L5 8l5 5",
  forward: "M6 3l5 5-5 5",
  end: "M4 3l5 5-5 5M12 3v10",
  play: "M5 3l8 5-8 5z",
  pause: "M5 3v10M11 3v10",
  more: "M3 8h.5M7.75 8h.5M12.5 8h.5",
  crown: "M2 13L1 4l4 3 3-5 3 5 4-3-1 9z",
  cross: "M4 4l8 8M12 4l-8 8",
  tick: "M3 8.5l3.5 3.5L13 4.5",
  clock: "M8 2a6 6 0 100 12A6 6 0 008 2zM8 5v3l2 2",
  scissors: "M6 6l8 6M6 10l8-6M4 2.5a2 2 0 100 4 2 2 0 000-4zM4 9.5a2 2 0 100 4 2 2 0 000-4z",
  lock: "M3.5 7.5h9v6h-9zM5.5 7.5V5a2.5 2.5 0 015 0v2.5",
  eye: "M1 8c3.5-6 10.5-6 14 0-3.5 6-10.5 6-14 0zM8 7a1 1 0 100 2 1 1 0 000-2z",
  bell: "M2.5 12h11L12 9.5V6a4 4 0 00-8 0v3.5zM7 14.5h2",
  laptop: "M3 3.5h10v7H3zM1 13h14",
};

/** @param {keyof typeof ICONS} name */
export function icon(name) {
  const attributes = { class: `icon ${name}`, viewBox: "0 0 16 16", "aria-hidden": true };
  return svg("svg", attributes, svg("path", { d: ICONS[name] }));
}

/** @param {string} id An element of index.html. */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * Show a modal dialog, for what has nothing to do with the picture.
 * @param {string} title
 * @param {Child[]} children
 */
export function openDialog(title, ...children) {
  byId("dialog-title").textContent = title;
  byId("dialog-body").replaceChildren(...present(children));
  /** @type {HTMLDialogElement} */ (byId("dialog")).showModal();
}

export function closeDialog() {
  /** @type {HTMLDialogElement} */ (byId("dialog")).close();
}

const PAINT_WAIT_MS = 300; // a hidden tab never paints

/** Resolves once the page has been painted. */
export function painted() {
  return new Promise((resolve) => {
    requestAnimationFrame(() => setTimeout(resolve));
    setTimeout(resolve, PAINT_WAIT_MS);
  });
}
