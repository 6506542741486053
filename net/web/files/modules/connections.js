// Browsers allow six connections to a host. Visible tabs tell each other how many they hold, and those that
// were opened later poll instead of streaming.

import { findAll } from "./dom.js";

const MAX_STREAMS = 4;
const STREAMS_PER_LOG = 2;
const ANNOUNCE_INTERVAL_MS = 10_000;
const ANNOUNCEMENT_LIFETIME_MS = 25_000;
/** Sent in place of a count, this asks the other tabs for theirs. */
const ROLL_CALL = -1;

const channel = new BroadcastChannel("nomadctl-connections");
/** @type {Map<number, { count: number, expiresAt: number }>} */
const earlierTabs = new Map();

export function shareConnections() {
  channel.onmessage = receiveAnnouncement;
  channel.postMessage([Infinity, ROLL_CALL]);
  setInterval(announceStreams, ANNOUNCE_INTERVAL_MS);
  document.addEventListener("visibilitychange", announceStreams);
}

export function announceStreams() {
  channel.postMessage([performance.timeOrigin, ownStreams()]);
}

/** Tells whether this tab's streams would leave too few connections for other requests. */
export function mustPoll() {
  let total = ownStreams();
  for (const { count, expiresAt } of earlierTabs.values()) {
    if (expiresAt > Date.now()) total += count;
  }
  return total > MAX_STREAMS;
}

function ownStreams() {
  return document.hidden ? 0 : 1 + STREAMS_PER_LOG * findAll(".log:not([hidden])").length;
}

/** @param {MessageEvent<[openedAt: number, count: number]>} event */
function receiveAnnouncement({ data: [openedAt, count] }) {
  if (openedAt < performance.timeOrigin) {
    earlierTabs.set(openedAt, { count, expiresAt: Date.now() + ANNOUNCEMENT_LIFETIME_MS });
  } else if (count === ROLL_CALL && !document.hidden) {
    announceStreams();
  }
}
