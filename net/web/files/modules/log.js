// Logs: followed at their end, searched, or read from an offset.

/** @import { LogFrame, LogMatches } from "./types.js" */
/** @import { Widget } from "./widgets.js" */
import { address } from "./address.js";
import { coloured, printable } from "./ansi.js";
import { isJson, request } from "./api.js";
import { mustPoll } from "./connections.js";
import { dataOf, element, find, findOptional, setOutput } from "./dom.js";
import { fromBase64, logFrames } from "./encoding.js";
import { LogBuffer } from "./log-buffer.js";
import { serverTime, timeOfDay } from "./time.js";
import { poll } from "./widgets.js";

/**
 * @typedef {object} LogSource
 * @property {string} url
 * @property {"stdout" | "stderr"} [stream]
 * @property {string} [label] Precedes each line where several allocations share the view.
 * @property {string} [page] The page that shows only this source.
 * @property {number} [tailBytes] The distance from the end at which following begins.
 */

const DEFAULT_TAIL_BYTES = 32 * 1024;
/** More sources than this are polled, since each stream holds a connection. */
const MAX_STREAMED_SOURCES = 2;
const POLL_INTERVAL_MS = 2000;
const RECONNECT_DELAY_MS = 1000;
/** Starting over after this much data skips what a flood writes faster than it can be shown. */
const MAX_DATA_PER_REQUEST = 500_000;
const MAX_TRACKED_FILES = 100;
const LAST_OUTPUT_BYTES = 2000;
const LAST_OUTPUT_LINES = 8;

/** @type {Widget} */
export function logViewer(root, signal) {
  /** @type {LogSource[]} */
  const sources = JSON.parse(dataOf(root, "sources"));
  if (root.dataset.find) return showMatches(root, sources, signal);
  if (root.dataset.at) return showWindow(root, sources[0], signal);
  return followLogs(root, sources, signal);
}

/**
 * Shows the last lines of a failed task. Either stream may hold the cause, so both get their share.
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 */
export async function lastOutput(root, signal) {
  const streams = [];
  for (const name of ["stdout", "stderr"]) {
    const path = `${dataOf(root, "source")}&plain=true&type=${name}&origin=end&offset=${LAST_OUTPUT_BYTES}`;
    const response = await request(path, { signal });
    const text = await response.text();
    if (text.trim()) streams.push({ name, lines: printable(text).trimEnd().split("\n") });
  }

  root.textContent = streams.length > 0 ? "" : "The task has logged nothing.";
  for (const [index, { name, lines }] of streams.entries()) {
    if (index > 0) root.append("\n");
    if (streams.length > 1) root.append(element("span", { className: "muted" }, `── ${name}\n`));
    root.append(lines.slice(-LAST_OUTPUT_LINES / streams.length).join("\n"));
  }
}

/**
 * Follows the ends of logs or files.
 * @param {HTMLElement} root
 * @param {LogSource[]} sources
 * @param {AbortSignal} signal
 */
export function followLogs(root, sources, signal) {
  const buffer = new LogBuffer(find("pre", root));
  const isStreamed = sources.length <= MAX_STREAMED_SOURCES;

  /**
   * @param {LogSource} source
   * @param {LogCursor} cursor
   */
  async function read({ url, stream, label = "", tailBytes = DEFAULT_TAIL_BYTES }, cursor) {
    if (isPaused()) return;
    const follow = isStreamed && !mustPoll();
    const response = await request(`${url}&follow=${follow}&origin=end&offset=${tailBytes}`, { signal });
    setOutput(root, "Following the end. New lines appear as they are written.");

    let received = 0;
    for await (const frame of logFrames(response)) {
      received += frame.Data?.length ?? 0;
      if (isPaused() || received > MAX_DATA_PER_REQUEST) return;

      const text = cursor.advance(frame, arrivalTime() + label);
      if (text) buffer.append(text, stream);
    }
  }

  for (const source of sources) {
    const cursor = new LogCursor();
    poll(() => read(source, cursor), {
      signal,
      intervalMs: isStreamed ? RECONNECT_DELAY_MS : POLL_INTERVAL_MS,
      onError: (message) => setOutput(root, message),
    });
  }
}

/** Remembers how much of a log was shown, to continue there after a pause or a lost connection. */
class LogCursor {
  /** @type {Map<string, number>} */
  #offsets = new Map();
  #decoder = new TextDecoder();
  #isAtLineStart = true;

  /**
   * Returns the text of a frame that was not shown yet. An ellipsis marks a gap before it.
   * @param {LogFrame} frame
   * @param {string} linePrefix
   */
  advance({ Data = "", File = "", Offset, FileEvent }, linePrefix) {
    // The file was truncated or deleted.
    if (FileEvent) this.#offsets.delete(File);

    const bytes = fromBase64(Data);
    const start = Offset === undefined ? 0 : Offset - bytes.length;
    const overlap = (this.#offsets.get(File) ?? 0) - start;
    if (bytes.length === 0 || overlap >= bytes.length) return "";

    this.#offsets.set(File, Offset ?? 0);
    if (this.#offsets.size > MAX_TRACKED_FILES) {
      const [oldest] = this.#offsets.keys();
      this.#offsets.delete(oldest);
    }

    const text = this.#decoder.decode(bytes.subarray(Math.max(overlap, 0)), { stream: true });
    return this.#prefixLines(overlap < 0 ? `… ${text}` : text, linePrefix);
  }

  /**
   * @param {string} text
   * @param {string} prefix
   */
  #prefixLines(text, prefix) {
    const startsLine = this.#isAtLineStart;
    this.#isAtLineStart = text.endsWith("\n");
    if (!prefix) return text;

    return text.replace(/^(?=.)/gm, (_, position) => (position > 0 || startsLine ? prefix : ""));
  }
}

function isPaused() {
  return document.hidden || findOptional("input#pause")?.checked;
}

/** Logs hold no times, so a reader who wants them gets the time at which a line arrived. */
function arrivalTime() {
  return findOptional("input#times")?.checked ? `${timeOfDay(serverTime())} ` : "";
}

/**
 * Asks the client to search whole logs. Each match links to its position.
 * @param {HTMLElement} root
 * @param {LogSource[]} sources
 * @param {AbortSignal} signal
 */
async function showMatches(root, sources, signal) {
  const term = encodeURIComponent(dataOf(root, "find"));
  const results = find("pre", root);
  setOutput(root, "Searching …");

  let isTruncated = false;
  for (const { url, page, label = "", stream } of sources) {
    const response = await request(`${url}&plain=true&find=${term}`, { signal });
    if (!isJson(response)) throw new Error("The client must be upgraded before its logs can be searched.");

    /** @type {LogMatches} */
    const { Matches, Truncated } = await response.json();
    for (const { Offset, Line } of Matches) {
      const href = address(`${page}&at=${Offset}`);
      results.append(element("a", { className: stream, href }, label, printable(Line)));
    }

    isTruncated = Truncated;
    if (isTruncated) break;
  }

  const count = `${results.childElementCount}${isTruncated ? " or more" : ""}`;
  setOutput(root, `${count} found. Click a line to read on from there.`);
}

/**
 * Shows a range of bytes.
 * @param {HTMLElement} root
 * @param {LogSource} source
 * @param {AbortSignal} signal
 */
async function showWindow(root, { url, stream }, signal) {
  const offset = Number(dataOf(root, "at"));
  const length = Number(dataOf(root, "window"));
  const response = await request(`${url}&origin=start&offset=${offset}`, { signal });

  let content = new Blob();
  for await (const { Data = "" } of logFrames(response)) {
    content = new Blob([content, fromBase64(Data)]);
    if (content.size >= length) break;
  }

  find("pre", root).replaceChildren(...coloured(await content.slice(0, length).text()));
  const extent = content.size < length ? " to its end" : "";
  setOutput(root, `${stream} from byte ${offset.toLocaleString("en")}${extent}`);
}
