// Finding and creating elements.

/** @import { ElementOf } from "./types.js" */

const DOWNLOAD_LIFETIME_MS = 60_000;
const END_TOLERANCE_PX = 40;

/**
 * Returns an element that the page must have.
 * @template {string} Selector
 * @param {Selector} selector
 * @param {ParentNode} within
 */
export function find(selector, within = document) {
  const found = findOptional(selector, within);
  if (!found) throw new Error(`The page has no element that matches "${selector}".`);
  return found;
}

/**
 * @template {string} Selector
 * @param {Selector} selector
 * @param {ParentNode} within
 */
export function findOptional(selector, within = document) {
  return /** @type {ElementOf<Selector> | null} */ (within.querySelector(selector));
}

/**
 * @template {string} Selector
 * @param {Selector} selector
 * @param {ParentNode} within
 */
export function findAll(selector, within = document) {
  return /** @type {ElementOf<Selector>[]} */ ([...within.querySelectorAll(selector)]);
}

/**
 * Returns the target of an event or its nearest ancestor that matches a selector.
 * @template {string} Selector
 * @param {Event} event
 * @param {Selector} selector
 */
export function closestTarget({ target }, selector) {
  if (!(target instanceof Element)) return null;
  return /** @type {ElementOf<Selector> | null} */ (target.closest(selector));
}

/**
 * Returns a `data-` attribute that the element must have.
 * @param {HTMLElement} owner
 * @param {string} name
 */
export function dataOf(owner, name) {
  const value = owner.dataset[name];
  if (value === undefined) throw new Error(`The element <${owner.localName}> has no data-${name}.`);
  return value;
}

/**
 * Creates an element. Strings among its children become text, never markup.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {(Node | string)[]} children
 */
export function element(tag, properties, ...children) {
  const created = document.createElement(tag);
  Object.assign(created, properties);
  created.append(...children);
  return created;
}

/** @param {(Node | string)[]} cells */
export function tableRow(...cells) {
  return element("tr", {}, ...cells.map((cell) => element("td", {}, cell)));
}

/**
 * Shows a text in a container's `<output>`, or in the container itself if it has none.
 * @param {HTMLElement} container
 * @param {string} text
 */
export function setOutput(container, text) {
  const output = findOptional("output", container) ?? container;
  output.textContent = text;
}

/**
 * Changes a container's content, and keeps it scrolled to its end unless the reader has scrolled up.
 * @param {HTMLElement} container
 * @param {() => void} change
 */
export function keepAtEnd(container, change) {
  const distance = container.scrollHeight - container.scrollTop - container.clientHeight;
  change();
  if (distance < END_TOLERANCE_PX) container.scrollTop = container.scrollHeight;
}

/**
 * Moves the focus to the next or the previous row of a list.
 * @param {HTMLElement[]} rows
 * @param {1 | -1} step
 */
export function moveFocus(rows, step) {
  const current = rows.findIndex((row) => row.contains(document.activeElement));
  const row = rows.at(Math.max(0, current + step));
  if (row) (findOptional(":is(a, button)", row) ?? row).focus();
}

/**
 * @param {string} name
 * @param {Blob} content
 */
export function saveFile(name, content) {
  const href = URL.createObjectURL(content);
  element("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_LIFETIME_MS);
}
