// Commands in tasks: over a WebSocket, or over plain requests where a proxy lets none through.

/** @import { ExecInput, ExecOutput } from "./types.js" */
import { address } from "./address.js";
import { hasStatus, messageOf, request } from "./api.js";
import { dataOf, element, find, setOutput } from "./dom.js";
import { fromBase64, jsonLines } from "./encoding.js";
import { LogBuffer } from "./log-buffer.js";
import { token } from "./token.js";
import { widgetSignal } from "./widgets.js";

/**
 * @typedef {object} SessionOptions
 * @property {ExecInput} firstInput Sent along when the session opens.
 * @property {AbortSignal} signal Closes the session, without a call of `onEnd`.
 * @property {(text: string) => void} onOutput
 * @property {(outcome: string) => void} onEnd
 */

/**
 * Runs a job's action in each task that the button names, and shows the outputs.
 * @param {HTMLElement} button
 */
export function runAction(button) {
  const outputs = find("#outputs");
  /** @type {[title: string, path: string][]} */
  const targets = JSON.parse(dataOf(button, "sessions"));

  const panels = targets.map(([title, path]) => {
    const log = element("pre", { className: "source tail", tabIndex: 0 });
    const status = element("p", { className: "muted" }, "Running …");
    const buffer = new LogBuffer(log);

    new ExecSession(path, {
      firstInput: { stdin: { close: true } },
      signal: widgetSignal(outputs),
      onOutput: (text) => buffer.append(text),
      onEnd: (outcome) => setOutput(status, outcome),
    }).open();
    return element("section", {}, element("h3", {}, title), log, status);
  });
  outputs.prepend(...panels);
}

export class ExecSession {
  #path;
  #options;
  #decoder = new TextDecoder();
  /** @type {ExecInput[]} */
  #queue;
  /** @type {(() => void) | null} Sends the queued input. Set once the session is connected. */
  #flush = null;
  #outcome = "";
  #hasEnded = false;

  /**
   * @param {string} path
   * @param {SessionOptions} options
   */
  constructor(path, options) {
    this.#path = path;
    this.#options = options;
    this.#queue = [options.firstInput];
  }

  open() {
    if ("sockets" in document.body.dataset) {
      this.#runOverWebSocket();
    } else {
      this.#runOverHttp();
    }
  }

  /** @param {ExecInput} input */
  send(input) {
    if (this.#hasEnded) return;
    this.#queue.push(input);
    this.#flush?.();
  }

  #runOverWebSocket() {
    const { signal } = this.#options;
    const url = address(`${this.#path}&ws_handshake=true`, ["region"]).replace(/^http/, "ws");
    const socket = new WebSocket(url);
    signal.addEventListener("abort", () => socket.close());

    socket.onopen = () => {
      // Browsers cannot set a WebSocket's headers, so the token goes into the first message.
      socket.send(JSON.stringify({ version: 1, auth_token: token() }));
      this.#flush = () => {
        if (socket.readyState !== WebSocket.OPEN) return;
        for (const frame of this.#takeFrames()) socket.send(frame);
      };
      this.#flush();
    };

    socket.onmessage = ({ data }) => this.#receive(JSON.parse(data));

    socket.onclose = ({ reason }) => {
      const wasConnected = this.#flush !== null;
      if (wasConnected || signal.aborted) {
        this.#end(reason);
      } else {
        this.#runOverHttp();
      }
    };
  }

  /** One long request brings the output, and further ones carry the input. */
  async #runOverHttp() {
    const connection = new AbortController();
    try {
      const response = await this.#postInput("", AbortSignal.any([this.#options.signal, connection.signal]));
      for await (const frame of jsonLines(response)) {
        if (frame.session) {
          this.#forwardInput(frame.session, connection);
        } else {
          this.#receive(frame);
        }
      }
      this.#end();
    } catch (error) {
      if (hasStatus(error, 405)) {
        this.#end("Upgrade the agents, or set the proxy up as in the manual.");
      } else {
        this.#end(connection.signal.aborted ? "" : messageOf(error));
      }
    }
  }

  /**
   * Posts input from now on, one request at a time to keep its order.
   * @param {string} sessionId
   * @param {AbortController} connection Aborted if input is lost.
   */
  #forwardInput(sessionId, connection) {
    const postQueued = async () => {
      try {
        if (this.#queue.length > 0) await this.#postInput(sessionId, this.#options.signal);
      } catch (error) {
        // A command that has ended takes no more input, but its exit code is still to come.
        if (!hasStatus(error, 404)) connection.abort();
      }
    };

    let previous = postQueued();
    this.#flush = () => {
      previous = previous.then(postQueued);
    };
  }

  /**
   * @param {string} sessionId Empty to open a session.
   * @param {AbortSignal} signal
   */
  #postInput(sessionId, signal) {
    const body = this.#takeFrames().join("\n");
    return request(`${this.#path}&session=${sessionId}`, { method: "POST", body, signal });
  }

  #takeFrames() {
    return this.#queue.splice(0).map((input) => JSON.stringify(input));
  }

  /** @param {ExecOutput} frame */
  #receive({ stdout, stderr, exited, result, error }) {
    const data = (stdout ?? stderr)?.data;
    if (data) this.#options.onOutput(this.#decoder.decode(fromBase64(data), { stream: true }));
    if (exited || error) this.#outcome = error ?? `Exited with code ${result?.exit_code ?? 0}.`;
  }

  #end(reason = "") {
    this.#hasEnded = true;
    const { signal, onEnd } = this.#options;
    if (!signal.aborted) onEnd(this.#outcome || reason || "The connection was lost.");
  }
}
