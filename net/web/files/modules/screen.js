// The terminal's screen. The client agent emulates the terminal and sends rows of styled text.

/** @import { ScreenRow, ScreenUpdate } from "./types.js" */
import { element, keepAtEnd } from "./dom.js";

// The same limits as in `terminal.rs`.
const MAX_COLUMNS = 500;
const MAX_ROWS = 200;
const SCROLLBACK = 1000;

/** Drawing is followed by a pause this many times as long, so that a flood does not hold up the keys. */
const PAUSE_FACTOR = 4;
const PROBE_LENGTH = 20;

export class TerminalScreen {
  #container;
  #scrollback;
  #viewport;
  /** @type {ScreenUpdate | null} */
  #pending = null;
  #nextDrawAt = 0;

  /** @param {HTMLElement} container */
  constructor(container) {
    this.#container = container;
    this.#scrollback = container.children[0];
    this.#viewport = container.children[1];
  }

  /**
   * Schedules an update. Those that arrive faster than they can be drawn are merged.
   * @param {ScreenUpdate} update
   */
  update({ rows, scrolled }) {
    const earlier = this.#pending;
    this.#pending = {
      rows: rows.map((row, index) => row ?? earlier?.rows[index] ?? null),
      scrolled: [...(earlier?.scrolled ?? []), ...scrolled].slice(-SCROLLBACK),
    };
    if (!earlier) setTimeout(() => this.#drawPending(), this.#nextDrawAt - performance.now());
  }

  /** Measures how many characters fit. */
  size() {
    const probe = element("span", {}, "0".repeat(PROBE_LENGTH));
    this.#container.append(probe);
    const cellWidth = probe.getBoundingClientRect().width / PROBE_LENGTH;
    const cellHeight = parseFloat(getComputedStyle(this.#container).lineHeight);
    probe.remove();

    return {
      width: Math.min(Math.floor(this.#viewport.clientWidth / cellWidth), MAX_COLUMNS),
      height: Math.min(Math.floor(this.#container.clientHeight / cellHeight), MAX_ROWS),
    };
  }

  scrollToEnd() {
    this.#container.scrollTop = this.#container.scrollHeight;
  }

  #drawPending() {
    const update = this.#pending;
    if (!update) return;
    this.#pending = null;

    const startedAt = performance.now();
    keepAtEnd(this.#container, () => this.#draw(update));
    const endedAt = performance.now();
    this.#nextDrawAt = endedAt + PAUSE_FACTOR * (endedAt - startedAt);
  }

  /** @param {ScreenUpdate} update */
  #draw({ rows, scrolled }) {
    this.#scrollback.append(...scrolled.map(renderRow));
    for (const surplus of [...this.#scrollback.children].slice(0, -SCROLLBACK)) surplus.remove();

    const shown = [...this.#viewport.children];
    for (const surplus of shown.slice(rows.length)) surplus.remove();
    for (const [index, row] of rows.entries()) {
      if (index >= shown.length) {
        this.#viewport.append(renderRow(row ?? []));
      } else if (row) {
        shown[index].replaceWith(renderRow(row));
      }
    }
  }
}

/** @param {ScreenRow} row */
function renderRow(row) {
  const spans = row.map((run) => {
    if (typeof run === "string") return run;

    const [text, flags, color, background] = run;
    const span = element("span", { className: [...flags].join(" ") }, text);
    span.style.color = color;
    span.style.backgroundColor = background;
    return span;
  });
  return element("div", {}, ...spans);
}
