// The terminal: connects the keyboard and the screen to a command in a task.

/** @import { ScreenUpdate, TerminalModes } from "./types.js" */
/** @import { Widget } from "./widgets.js" */
import { dataOf, find, setOutput } from "./dom.js";
import { LineBuffer, toBase64 } from "./encoding.js";
import { ExecSession } from "./exec.js";
import { TerminalScreen } from "./screen.js";

const ESC = "\x1b";
/** The keys that give a control character with Ctrl. "v" is left to the browser, which pastes. */
const CONTROL_KEY = /^[ a-uw-z[\\\]^_]$/;
const CONTROL_MASK = 0x1f;

/** @type {Record<string, string | undefined>} */
const CURSOR_KEYS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D", Home: "H", End: "F" };

/** @type {Record<string, string | undefined>} */
const SPECIAL_KEYS = {
  Enter: "\r",
  Backspace: "\x7f",
  Tab: "\t",
  Escape: ESC,
  Insert: `${ESC}[2~`,
  Delete: `${ESC}[3~`,
  PageUp: `${ESC}[5~`,
  PageDown: `${ESC}[6~`,
  F1: `${ESC}OP`,
  F2: `${ESC}OQ`,
  F3: `${ESC}OR`,
  F4: `${ESC}OS`,
  F5: `${ESC}[15~`,
  F6: `${ESC}[17~`,
  F7: `${ESC}[18~`,
  F8: `${ESC}[19~`,
  F9: `${ESC}[20~`,
  F10: `${ESC}[21~`,
};

/** @type {Widget} */
export function taskTerminal(root, signal) {
  const terminal = new Terminal(root);
  const keyboard = find("textarea", root);

  /** @param {Event} event */
  function sendEnteredText(event) {
    const input = event instanceof InputEvent ? event : null;
    if (input?.isComposing || !keyboard.value) return;

    terminal.enterText(keyboard.value, { isPaste: input?.inputType === "insertFromPaste" });
    keyboard.value = "";
  }

  keyboard.addEventListener("keydown", (event) => terminal.pressKey(event));
  keyboard.addEventListener("input", sendEnteredText);
  keyboard.addEventListener("compositionend", sendEnteredText);
  addEventListener("resize", () => terminal.resize(), { signal });

  find("form", root).onsubmit = () => {
    terminal.connect(splitWords(find("input", root).value), signal);
    keyboard.focus();
  };
  find(".screen", root).onclick = () => {
    if (getSelection()?.isCollapsed) keyboard.focus({ preventScroll: true });
  };
}

class Terminal {
  #root;
  #screen;
  /** @type {ExecSession | null} */
  #session = null;
  #connection = new AbortController();
  /** @type {TerminalModes} */
  #modes = { applicationKeys: false, bracketedPaste: false };

  /** @param {HTMLElement} root */
  constructor(root) {
    this.#root = root;
    this.#screen = new TerminalScreen(find(".screen", root));
  }

  /**
   * Runs a command, in place of any earlier one.
   * @param {string[]} command
   * @param {AbortSignal} signal
   */
  connect(command, signal) {
    this.#connection.abort();
    this.#connection = new AbortController();

    const path = `${dataOf(this.#root, "source")}&command=${encodeURIComponent(JSON.stringify(command))}`;
    const buffer = new LineBuffer();
    this.#session = new ExecSession(path, {
      firstInput: { tty_size: this.#screen.size() },
      signal: AbortSignal.any([signal, this.#connection.signal]),
      onOutput: (text) => this.#receive(buffer, text),
      onEnd: (outcome) => setOutput(this.#root, outcome),
    });
    this.#session.open();
  }

  resize() {
    this.#session?.send({ tty_size: this.#screen.size() });
  }

  /** @param {KeyboardEvent} event */
  pressKey(event) {
    const sequence = keySequence(event, this.#modes);
    if (!sequence) return;

    event.preventDefault();
    this.#write(sequence);
    this.#screen.scrollToEnd();
  }

  /**
   * @param {string} text
   * @param {{ isPaste: boolean }} options
   */
  enterText(text, { isPaste }) {
    const plain = text.replaceAll("\n", "\r").replaceAll(ESC, "");
    this.#write(isPaste && this.#modes.bracketedPaste ? `${ESC}[200~${plain}${ESC}[201~` : plain);
  }

  /** @param {string} text */
  #write(text) {
    this.#session?.send({ stdin: { data: toBase64(text) } });
  }

  /**
   * @param {LineBuffer} buffer
   * @param {string} text
   */
  #receive(buffer, text) {
    // A client without the emulator sends the command's raw output instead of lines of JSON.
    if (!buffer.unfinished && !text.startsWith("{")) {
      setOutput(this.#root, "The client must be upgraded first. Use 'nomadctl alloc exec'.");
      this.#connection.abort();
      return;
    }

    setOutput(this.#root, "Connected.");
    for (const line of buffer.push(text)) {
      /** @type {ScreenUpdate & TerminalModes} */
      const { rows, scrolled, ...modes } = JSON.parse(line);
      this.#modes = modes;
      this.#screen.update({ rows, scrolled });
    }
  }
}

/**
 * Returns what a terminal sends for a key; `null` for text, and for the keys that paste or leave the terminal.
 * @param {KeyboardEvent} event
 * @param {TerminalModes} modes
 */
function keySequence({ key, ctrlKey, altKey, shiftKey, metaKey, isComposing }, modes) {
  if (metaKey || isComposing) return null;
  if (shiftKey && (key === "Tab" || key === "Insert")) return null;

  const direction = CURSOR_KEYS[key];
  if (direction) {
    if (ctrlKey) return `${ESC}[1;5${direction}`;
    return modes.applicationKeys ? `${ESC}O${direction}` : `${ESC}[${direction}`;
  }

  if (ctrlKey && !altKey && CONTROL_KEY.test(key)) {
    return String.fromCharCode(key.charCodeAt(0) & CONTROL_MASK);
  }
  if (altKey && !ctrlKey && /^[a-z.]$/.test(key)) return ESC + key;
  return SPECIAL_KEYS[key] ?? null;
}

/**
 * Splits a command line at spaces, except within quotes.
 * @param {string} line
 */
function splitWords(line) {
  const matches = line.matchAll(/"([^"]*)"|'([^']*)'|\S+/g);
  return Array.from(matches, ([word, doubleQuoted, singleQuoted]) => doubleQuoted ?? singleQuoted ?? word);
}
