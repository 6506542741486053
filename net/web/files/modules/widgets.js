// Widgets: elements whose content comes from the function that their `data-widget` names.
// With an empty name, the attribute only protects an element's content from updates of the page.

import { messageOf } from "./api.js";
import { dataOf, findAll, setOutput } from "./dom.js";
import { sleep } from "./time.js";

/**
 * @callback Widget
 * @param {HTMLElement} root
 * @param {AbortSignal} signal Aborted when the element leaves the page.
 * @returns {void | Promise<void>}
 */

/** @type {Map<string, Widget>} */
const registered = new Map();
/** @type {Map<HTMLElement, AbortController>} */
const running = new Map();

/** @param {Record<string, Widget>} widgets */
export function registerWidgets(widgets) {
  for (const [name, widget] of Object.entries(widgets)) registered.set(name, widget);
}

/** Stops the widgets that have left the page, and starts those that have appeared. */
export function syncWidgets() {
  for (const [root, controller] of running) {
    if (root.isConnected) continue;
    running.delete(root);
    controller.abort();
  }

  for (const root of findAll("[data-widget]")) {
    if (!running.has(root)) startWidget(root);
  }
}

/** @param {HTMLElement} root */
export function widgetSignal(root) {
  return running.get(root)?.signal ?? AbortSignal.abort();
}

/**
 * Repeats some work while the tab is visible, until the signal is aborted.
 * @param {() => Promise<void>} work
 * @param {{ signal: AbortSignal, intervalMs: number, onError: (message: string) => void }} options
 */
export async function poll(work, { signal, intervalMs, onError }) {
  while (!signal.aborted) {
    try {
      if (!document.hidden) await work();
    } catch (error) {
      onError(messageOf(error));
    }
    await sleep(intervalMs);
  }
}

/** Returns a function that runs the work it is given in turns, so that all of it holds one connection. */
export function createQueue() {
  let last = Promise.resolve();
  return (/** @type {() => Promise<void>} */ work) => {
    last = last.then(work, work);
    return last;
  };
}

/** @param {HTMLElement} root */
async function startWidget(root) {
  const controller = new AbortController();
  running.set(root, controller);

  const widget = registered.get(dataOf(root, "widget"));
  try {
    await widget?.(root, controller.signal);
  } catch (error) {
    setOutput(root, messageOf(error));
  }
}
