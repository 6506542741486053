// A field for code: a transparent text area over a coloured copy of its text, with line numbers and indentation.
// Selection, undo, input methods and screen readers are those of the text area.

import { element, find } from "./dom.js";
import { renderTokens, tokenize } from "./highlight.js";

const INDENT = "  ";
/** Lines that stay visible above a selected one. */
const CONTEXT_LINES = 3;

export class CodeField {
  #field;
  #copy;
  /** @type {string[]} The tokens of each line of the copy, to leave unchanged lines alone. */
  #drawn = [];

  /**
   * @param {HTMLTextAreaElement} field
   * @param {HTMLElement} next Gets the focus on Escape, since Tab does not leave the field.
   */
  constructor(field, next) {
    this.#field = field;
    this.#copy = find("pre", field.parentNode ?? document);
    field.onscroll = () => this.#copy.scrollTo(field.scrollLeft, field.scrollTop);
    field.onkeydown = (event) => this.#onKey(event, next);
  }

  get text() {
    return this.#field.value;
  }

  /**
   * Replaces the whole text, in a way that can be undone.
   * @param {string} text
   */
  replace(text) {
    this.#field.focus();
    this.#field.select();
    insertText(text);
    this.#field.setSelectionRange(0, 0);
    this.#field.scrollTo(0, 0);
  }

  /** Brings the copy up to date, and removes the marks of problems. */
  draw() {
    const lines = tokenize(this.text);
    const keys = lines.map((tokens) => JSON.stringify(tokens));
    const shown = [...this.#copy.children];
    for (const line of shown) line.classList.remove("problem");

    const common = Math.min(keys.length, shown.length);
    let start = 0;
    while (start < common && keys[start] === this.#drawn[start]) start += 1;
    let tail = 0;
    while (tail < common - start && keys.at(-1 - tail) === this.#drawn.at(-1 - tail)) tail += 1;

    for (const line of shown.slice(start, shown.length - tail)) line.remove();
    for (const tokens of lines.slice(start, lines.length - tail)) {
      this.#copy.insertBefore(
        element("div", {}, ...renderTokens(tokens)),
        shown[shown.length - tail] ?? null,
      );
    }
    this.#drawn = keys;
  }

  /** @param {number} index */
  markProblem(index) {
    this.#copy.children[index]?.classList.add("problem");
  }

  /** @param {number} index */
  selectLine(index) {
    const field = this.#field;
    const lines = field.value.split("\n");
    const start = lines.slice(0, index).reduce((sum, line) => sum + line.length + 1, 0);

    field.closest("details")?.setAttribute("open", "");
    field.focus();
    field.setSelectionRange(start, start + (lines[index] ?? "").length);
    const top = this.#copy.children[Math.max(index - CONTEXT_LINES, 0)];
    if (top instanceof HTMLElement) field.scrollTop = top.offsetTop;
  }

  /**
   * @param {KeyboardEvent} event
   * @param {HTMLElement} next
   */
  #onKey(event, next) {
    if (event.ctrlKey || event.altKey || event.metaKey || event.isComposing) return;
    const { value, selectionStart, selectionEnd } = this.#field;
    const lineStart = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
    const before = value.slice(lineStart, selectionStart);

    if (event.key === "Escape") {
      next.focus();
    } else if (event.key === "Tab" && event.shiftKey) {
      this.#changeLines(lineStart, (lines) => lines.replace(/^(?: {1,2}|\t)/gm, ""));
    } else if (event.key === "Tab" && selectionStart < selectionEnd) {
      this.#changeLines(lineStart, (lines) => lines.replace(/^(?=.)/gm, INDENT));
    } else if (event.key === "Tab") {
      insertText(INDENT);
    } else if (event.key === "Enter") {
      const indentation = before.slice(0, before.length - before.trimStart().length);
      insertText(`\n${indentation}${/[{[(]$/.test(before.trimEnd()) ? INDENT : ""}`);
    } else if ("}])".includes(event.key) && before.endsWith(INDENT) && !before.trim()) {
      this.#field.selectionStart -= INDENT.length;
      insertText(event.key);
    } else {
      return;
    }
    event.preventDefault();
  }

  /**
   * Changes the selected lines, or that of the cursor.
   * @param {number} lineStart
   * @param {(lines: string) => string} change
   */
  #changeLines(lineStart, change) {
    const field = this.#field;
    const { selectionStart, selectionEnd } = field;
    const indentationEnd = lineStart + field.value.slice(lineStart).search(/[^ \t]|$/);
    const end = Math.max(selectionEnd, indentationEnd);
    const lines = field.value.slice(lineStart, end);
    if (change(lines) === lines) return;

    field.setSelectionRange(lineStart, end);
    insertText(change(lines));
    if (selectionStart < selectionEnd) field.selectionStart = lineStart;
  }
}

/**
 * Replaces the selection. Unlike `setRangeText`, this can be undone.
 * @param {string} text
 */
function insertText(text) {
  document.execCommand(text ? "insertText" : "delete", false, text);
}
