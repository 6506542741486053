// Unsaved work: leaving an edited form asks first, and the tab keeps a draft of each edited job.
// Other forms get no draft, because they may hold secrets.

const DRAFT_PREFIX = `nomadctl${PREFIX}-draft:`;

/** @type {Element | null} */
let editedForm = null;

const hasUnsavedWork = () => Boolean(editedForm?.isConnected);

function markSaved() {
  editedForm = null;
}

function confirmLeaving() {
  return !hasUnsavedWork() || confirm("You have unsaved changes. Leave this page?");
}

addEventListener("input", ({ target }) => {
  editedForm = target.closest(".editor") ?? editedForm;
});

addEventListener("beforeunload", (event) => {
  if (hasUnsavedWork()) event.preventDefault();
});

// The text areas of one editor, stored under the address of its page.
class Draft {
  /** @param {Element} editor */
  constructor(editor) {
    this.editor = editor;
    this.key = DRAFT_PREFIX + location.pathname + location.search;
    this.original = this.read();
  }

  read() {
    return JSON.stringify($$("textarea", this.editor).map((field) => field.value));
  }

  /** @param {string} content */
  write(content) {
    const texts = JSON.parse(content);
    for (const [index, field] of $$("textarea", this.editor).entries()) field.value = texts[index];
  }

  // Returns whether there was anything to restore.
  restore() {
    const content = sessionStorage.getItem(this.key) ?? this.original;
    this.write(content);
    return content !== this.original;
  }

  save() {
    this.remove();
    const content = this.read();
    if (content === this.original) return;

    editedForm = this.editor;
    try {
      sessionStorage.setItem(this.key, content);
    } catch {
      // The storage is full. Leaving still asks first.
    }
  }

  remove() {
    sessionStorage.removeItem(this.key);
    markSaved();
  }
}

function removeAllDrafts() {
  for (const key of Object.keys(sessionStorage)) {
    if (key.startsWith(DRAFT_PREFIX)) sessionStorage.removeItem(key);
  }
  markSaved();
}
