// Times in the reader's zone, by the server's clock.

import { findAll } from "./dom.js";

/** The `Date` header has whole seconds, so a smaller difference between the clocks means nothing. */
const MIN_SKEW_MS = 2000;
const REFRESH_INTERVAL_MS = 1000;
const UNITS = [
  { name: "d", seconds: 86_400 },
  { name: "h", seconds: 3600 },
  { name: "min", seconds: 60 },
  { name: "s", seconds: 1 },
];

let skewMs = 0;
/** @type {Intl.DateTimeFormat | undefined} */
let cachedFormatter;

/**
 * @param {number} ms
 * @returns {Promise<void>}
 */
export function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

export function serverTime() {
  return Date.now() + skewMs;
}

/** @param {Response} response */
export function synchroniseClock(response) {
  const difference = Date.parse(response.headers.get("Date") ?? "") - Date.now();
  skewMs = Math.abs(difference) > MIN_SKEW_MS ? difference : 0;
}

/** @param {number} time */
export function relativeTime(time) {
  const age = (serverTime() - time) / 1000;
  const unit = UNITS.find(({ seconds }) => Math.abs(age) >= 2 * seconds);
  if (!unit) return "just now";

  const duration = `${Math.floor(Math.abs(age) / unit.seconds)} ${unit.name}`;
  return age < 0 ? `in ${duration}` : `${duration} ago`;
}

/** @param {number} time */
export function timeOfDay(time) {
  return formatter().format(time).split(" ")[1];
}

/**
 * Fills in `<time>` elements.
 * @param {ParentNode} within
 */
export function writeTimes(within, { absolute = false } = {}) {
  for (const stamp of findAll("time", within)) {
    const time = Date.parse(stamp.dateTime);
    const text = absolute || stamp.closest(".clock") ? formatter().format(time) : relativeTime(time);
    if (stamp.textContent !== text) stamp.textContent = text;
    if (stamp.isConnected) {
      stamp.title ||= `${formatter().format(time)} (${formatter().resolvedOptions().timeZone})`;
    }
  }
}

export function keepTimesCurrent() {
  setInterval(() => {
    if (!document.hidden) writeTimes(document);
  }, REFRESH_INTERVAL_MS);
  addEventListener("beforeprint", () => writeTimes(document, { absolute: true }));
}

/** Creating a formatter is slow, so it is put off until a page needs one. */
function formatter() {
  // Swedish writes dates as ISO 8601 does.
  cachedFormatter ??= new Intl.DateTimeFormat("sv-SE", {
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    timeZoneName: "shortOffset",
  });
  return cachedFormatter;
}
