// A bounded view of a program's output. The output is shown as text and never becomes markup.

import { coloured } from "./ansi.js";
import { element, keepAtEnd } from "./dom.js";

const MAX_LINES = 5000;
const MAX_CHARACTERS = 1_000_000;

export class LogBuffer {
  #container;
  /** @type {number[]} The number of lines that each child of the container counts as. */
  #weights = [];
  #totalWeight = 0;

  /** @param {HTMLElement} container */
  constructor(container) {
    this.#container = container;

    // A log shrinks when the page above it grows. Its last visible line stays in sight, so that it goes on following.
    let height = container.clientHeight;
    new ResizeObserver(() => {
      container.scrollTop += Math.max(height - container.clientHeight, 0);
      height = container.clientHeight;
    }).observe(container);
  }

  /**
   * Adds text at the end, and drops the oldest beyond the limits.
   * @param {string} text
   */
  append(text, className = "") {
    const lines = text.slice(-MAX_CHARACTERS).split("\n").slice(-MAX_LINES);
    const kept = lines.join("\n");

    // Long lines count as several, so that one total enforces both limits.
    const weight = Math.max(1, lines.length - 1, Math.ceil((kept.length * MAX_LINES) / MAX_CHARACTERS));
    this.#weights.push(weight);
    this.#totalWeight += weight;

    keepAtEnd(this.#container, () => {
      this.#container.append(element("span", { className }, ...coloured(kept)));
      while (this.#totalWeight > MAX_LINES) {
        this.#container.firstChild?.remove();
        this.#totalWeight -= this.#weights.shift() ?? 0;
      }
    });
  }
}
