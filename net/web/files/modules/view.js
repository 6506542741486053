// Puts pages and the connection's status on the screen without disturbing the reader.

import { announceStreams } from "./connections.js";
import { closestTarget, element, find, findAll, findOptional } from "./dom.js";
import { parseHtml } from "./markup.js";
import { countLostRows, selectedRows } from "./selection.js";
import { relativeTime, sleep } from "./time.js";
import { updateChildren } from "./update.js";
import { syncWidgets } from "./widgets.js";

const POINTER_REST_MS = 500;
const POINTER_CHECK_MS = 100;
const POINTER_TIMEOUT_MS = 2000;
const ANNOUNCEMENT_GAP_MS = 10_000;

let shownKey = "";
let pointerMovedAt = 0;
let announcedAt = 0;

/**
 * Updates the page in place if it has the key of the one on the screen, and otherwise replaces that.
 * @param {{ key: string, title: string, html: string }} page
 */
export function drawPage({ key, title, html }) {
  const isNewPage = key !== shownKey;
  if (isNewPage) {
    for (const outdated of findAll("#main, body > dialog:not([id])")) outdated.remove();
  }

  const focused = document.activeElement;
  const selected = selectedRows();
  updateChildren(find("#page"), parseHtml(html));
  countLostRows(selected.filter((row) => !row.isConnected).length);

  if (isNewPage && shownKey) {
    scrollTo(0, 0);
    find("#main").focus({ preventScroll: true });
  } else if (focused instanceof HTMLElement) {
    focused.focus({ preventScroll: true });
  }

  shownKey = key;
  document.title = title;
  syncWidgets();
  if (isNewPage) announceStreams();
}

/**
 * Reports that a page could not be loaded.
 * @param {string} key
 * @param {string} message
 */
export function drawFailure(key, message) {
  if (key === shownKey) {
    setStatus("bad", "no connection");
    return;
  }

  // What is on the screen belongs to another address, and its buttons must not be pressed for this one.
  const outdated = findOptional("#main") ?? find("#page noscript");
  const heading = element("h1", {}, "This page cannot be shown");
  outdated.replaceWith(element("main", { id: "main" }, heading, element("p", {}, message)));
  shownKey = "";
  syncWidgets();
}

/**
 * Says in the header whether the page is current. Screen readers are not told of every brief change.
 * @param {"ok" | "wait" | "bad"} level
 * @param {string} text
 * @param {number} [currentAsOf]
 */
export function setStatus(level, text, currentAsOf) {
  const indicator = find("#live");
  indicator.className = level;
  indicator.textContent = currentAsOf ? `${text}, as of ${relativeTime(currentAsOf)}` : text;

  const announcement = find("#announcement");
  const hasChanged = (announcement.textContent || "live") !== text;
  if (hasChanged && Date.now() - announcedAt >= ANNOUNCEMENT_GAP_MS) {
    announcement.textContent = text;
    announcedAt = Date.now();
  }
}

export function trackPointer() {
  addEventListener("pointermove", (event) => {
    if (closestTarget(event, "#rows")) pointerMovedAt = Date.now();
  });
}

/** Waits for the pointer to rest, so that rows do not move while it is on its way to one. */
export async function waitForPointer() {
  for (let waited = 0; waited < POINTER_TIMEOUT_MS; waited += POINTER_CHECK_MS) {
    if (Date.now() - pointerMovedAt >= POINTER_REST_MS) return;
    await sleep(POINTER_CHECK_MS);
  }
}
