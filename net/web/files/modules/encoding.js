// Base64, and the framing of the API's streams.

/** @import { LogFrame, Page } from "./types.js" */

const LENGTH_BYTES = 4;
/** A flat JSON object. Logs are streamed as a series of them, with no separator. */
const LOG_FRAME = /\s*\{(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^"}])*\}/gy;

/** @param {string} text */
export function toBase64(text) {
  const bytes = new TextEncoder().encode(text);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/** @param {string} data */
export function fromBase64(data) {
  return Uint8Array.from(atob(data), (character) => character.charCodeAt(0));
}

/** Splits text that arrives in pieces into lines. */
export class LineBuffer {
  unfinished = "";

  /**
   * Returns the lines that a piece completes.
   * @param {string} piece
   */
  push(piece) {
    const lines = (this.unfinished + piece).split("\n");
    this.unfinished = lines.pop() ?? "";
    return lines;
  }
}

/**
 * Yields a body as it arrives. Leaving the loop early closes the connection.
 * @param {Response} response
 */
async function* chunks(response) {
  if (!response.body) return;
  const reader = response.body.getReader();
  try {
    while (true) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } finally {
    // This only fails for a broken stream, whose error `read` has already thrown.
    reader.cancel().catch(() => {});
  }
}

/** @param {Response} response */
async function* textChunks(response) {
  const decoder = new TextDecoder();
  for await (const chunk of chunks(response)) yield decoder.decode(chunk, { stream: true });
}

/** @param {Response} response */
export async function* jsonLines(response) {
  const buffer = new LineBuffer();
  for await (const chunk of textChunks(response)) {
    for (const line of buffer.push(chunk)) yield JSON.parse(line);
  }
}

/**
 * @param {Response} response
 * @returns {AsyncGenerator<LogFrame>}
 */
export async function* logFrames(response) {
  let buffer = "";
  for await (const chunk of textChunks(response)) {
    buffer += chunk;
    for (const frame of buffer.match(LOG_FRAME) ?? []) {
      buffer = buffer.slice(frame.length);
      yield JSON.parse(frame);
    }
  }
}

/**
 * Yields the versions of a page, each sent as a big-endian length and that many bytes of gzip.
 * Of several that arrive together, only the newest is decoded.
 * @param {Response} response
 * @returns {AsyncGenerator<Page>}
 */
export async function* pageFrames(response) {
  let buffer = new Uint8Array();
  for await (const chunk of chunks(response)) {
    buffer = concatenate(buffer, chunk);

    let newest;
    while (buffer.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + new DataView(buffer.buffer, buffer.byteOffset).getUint32(0);
      if (end > buffer.length) break;
      newest = buffer.subarray(LENGTH_BYTES, end);
      buffer = buffer.subarray(end);
    }

    if (newest) {
      const json = new Response(newest).body?.pipeThrough(new DecompressionStream("gzip"));
      yield new Response(json).json();
    }
  }
}

/**
 * @param {Uint8Array} head
 * @param {Uint8Array} tail
 */
function concatenate(head, tail) {
  const joined = new Uint8Array(head.length + tail.length);
  joined.set(head);
  joined.set(tail, head.length);
  return joined;
}
