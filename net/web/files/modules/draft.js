// Unsaved work: leaving an edited form asks first, and the tab keeps a draft of each edited job.
// Other forms get no draft, because they may hold secrets.

import { PREFIX } from "./address.js";
import { closestTarget, findAll } from "./dom.js";
import { holder } from "./token.js";

const DRAFT_PREFIX = `nomadctl${PREFIX}-draft:`;
const AUTHOR_KEY = `${DRAFT_PREFIX}author`;

/** @type {Element | null} */
let editedForm = null;
/** @type {WeakMap<HTMLFormElement, string | undefined>} */
const preconditions = new WeakMap();

export function guardUnsavedWork() {
  addEventListener("input", (event) => {
    editedForm = closestTarget(event, ".editor") ?? editedForm;
    const form = closestTarget(event, "form");
    if (form) preconditions.set(form, preconditionOf(form));
  });
  addEventListener("beforeunload", (event) => {
    if (unsavedForm()) event.preventDefault();
  });
}

/**
 * Returns a form's precondition as of its first edit: an edited field no longer follows the page.
 * @param {HTMLFormElement} form
 */
export function preconditionOf(form) {
  return preconditions.get(form) ?? form.dataset.precondition;
}

export function unsavedForm() {
  return editedForm?.isConnected ? editedForm : null;
}

export function markSaved() {
  editedForm = null;
}

export function confirmLeaving() {
  return !unsavedForm() || confirm("You have unsaved changes. Leave this page?");
}

export function removeAllDrafts() {
  for (const key of Object.keys(sessionStorage)) {
    if (key.startsWith(DRAFT_PREFIX)) sessionStorage.removeItem(key);
  }
  markSaved();
}

/**
 * Drafts outlast a token that expires, but only for their author. Those of an anonymous reader have none.
 * @param {(author: string) => boolean} mayKeep
 */
export function removeDraftsUnless(mayKeep) {
  const author = sessionStorage.getItem(AUTHOR_KEY);
  if (author && !mayKeep(author)) removeAllDrafts();
}

/** The text areas of one editor and the version that they began with, stored under the address of its page. */
export class Draft {
  #key = DRAFT_PREFIX + location.pathname + location.search;
  #editor;
  #original;

  /** @param {Element} editor */
  constructor(editor) {
    this.#editor = editor;
    this.#original = this.#read();
  }

  /** Returns whether there was anything to restore. */
  restore() {
    // The token may have come from a sign-in in another tab.
    removeDraftsUnless((author) => author === holder());
    const content = sessionStorage.getItem(this.#key) ?? this.#original;
    this.#write(content);
    return content !== this.#original;
  }

  revert() {
    this.#write(this.#original);
  }

  save() {
    this.remove();
    const content = this.#read();
    if (content === this.#original) return;

    editedForm = this.#editor;
    try {
      if (holder()) sessionStorage.setItem(AUTHOR_KEY, holder());
      sessionStorage.setItem(this.#key, content);
    } catch {
      // The storage is full. Leaving still asks first.
    }
  }

  remove() {
    sessionStorage.removeItem(this.#key);
    markSaved();
  }

  #fields() {
    return [...findAll("textarea", this.#editor), ...findAll("input#base-index", this.#editor)];
  }

  #read() {
    return JSON.stringify(this.#fields().map((field) => field.value));
  }

  /** @param {string} content */
  #write(content) {
    /** @type {string[]} */
    const texts = JSON.parse(content);
    for (const [index, field] of this.#fields().entries()) field.value = texts[index] ?? field.value;
  }
}
