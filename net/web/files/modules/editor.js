// The job editor: plan first, then run exactly what was planned.

/** @import { Job, Submission, Variable } from "./types.js" */
import { address } from "./address.js";
import { get, messageOf, post } from "./api.js";
import { dataOf, element, find, findOptional } from "./dom.js";
import { Draft } from "./draft.js";
import { parseHtml } from "./markup.js";
import { navigate } from "./navigation.js";

/** @typedef {{ job: Job, submission: Submission, namespace: string, modifyIndex: number }} Plan */

const INDENT = "  ";
/** Lines that stay visible above the one with a problem. */
const CONTEXT_LINES = 3;

/**
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 */
export async function jobEditor(root, signal) {
  if (root.dataset.template) {
    /** @type {Variable} */
    const variable = await get(root.dataset.template, signal);
    find("textarea#source", root).value = variable.Items?.template ?? "";
  }

  const editor = new JobEditor(root);
  if ("plan" in root.dataset) await editor.plan();
}

class JobEditor {
  #root;
  #source;
  #values;
  #lineNumbers;
  #runButton;
  #draft;
  /** Counts edits, so that a plan of an earlier text cannot be run. */
  #revision = 0;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.#root = root;
    this.#source = find("textarea#source", root);
    this.#values = find("textarea#values", root);
    this.#lineNumbers = find(".numbered pre", root);
    this.#runButton = find("button#run-job", root);
    this.#draft = new Draft(root);

    root.oninput = () => this.#onEdit();
    find("#plan-job", root).onclick = () => this.plan();
    this.#source.onkeydown = (event) => this.#onKey(event);
    this.#source.onscroll = () => {
      this.#lineNumbers.scrollTop = this.#source.scrollTop;
    };

    this.#restoreDraft();
    this.#onEdit();
  }

  async plan() {
    const revision = this.#revision;
    const defaultNamespace = dataOf(this.#root, "namespace");
    const output = find("#plan", this.#root);
    output.replaceChildren();
    find("#problems", this.#root).replaceChildren();

    try {
      const { job, submission } = await parseJob(this.#source.value, this.#values.value, defaultNamespace);
      const namespace = job.Namespace || defaultNamespace;
      const path = `/v1/ui/plan/${encodeURIComponent(job.ID)}?namespace=${encodeURIComponent(namespace)}`;
      /** @type {{ html: string, index: number }} */
      const { html, index } = await post(path, { Job: job, Diff: true });

      output.replaceChildren(parseHtml(html));
      this.#runButton.onclick = () => this.#run({ job, submission, namespace, modifyIndex: index });
      this.#runButton.disabled = revision !== this.#revision;
    } catch (error) {
      this.#showProblems(error);
    }
  }

  /** @param {Plan} plan */
  async #run({ job, submission, namespace, modifyIndex }) {
    try {
      await post(`/v1/jobs?namespace=${encodeURIComponent(namespace)}`, {
        Job: job,
        Submission: submission,
        EnforceIndex: true,
        JobModifyIndex: modifyIndex,
      });
    } catch (error) {
      this.#showProblems(error);
      return;
    }

    this.#draft.remove();
    const region = job.Region && job.Region !== "global" ? `?region=${encodeURIComponent(job.Region)}` : "";
    navigate(address(`/ui/jobs/${encodeURIComponent(job.ID)}@${encodeURIComponent(namespace)}${region}`));
  }

  #restoreDraft() {
    const notice = find("#draft", this.#root);
    notice.hidden = !this.#draft.restore();
    if (this.#values.value) find("details", this.#root).open = true;

    find("button", notice).onclick = () => {
      notice.hidden = true;
      this.#draft.revert();
      this.#onEdit();
    };
  }

  #onEdit() {
    this.#draft.save();
    this.#revision += 1;
    this.#runButton.disabled = true;

    const numbers = this.#source.value.split("\n").map((_, index) => index + 1);
    this.#lineNumbers.textContent = `${numbers.join("\n")}\n\n`;
  }

  /**
   * Tab indents. Escape moves on to the next control, so that the keyboard is not trapped.
   * @param {KeyboardEvent} event
   */
  #onKey(event) {
    const hasModifier = event.shiftKey || event.ctrlKey || event.altKey || event.metaKey;
    if (event.key === "Tab" && !hasModifier) {
      event.preventDefault();
      indent(this.#source);
    } else if (event.key === "Escape") {
      event.preventDefault();
      find("summary", this.#root).focus();
    }
  }

  /**
   * Lists what is wrong, and selects the first line that has a problem.
   * @param {unknown} error
   */
  #showProblems(error) {
    const problems = messageOf(error)
      .replace(/^Failed to parse job: /, "")
      .split("\n")
      .filter((problem) => problem.trim())
      .map((problem) => this.#renderProblem(problem));

    const card = element("div", { className: "card bad" }, ...problems);
    find("#problems", this.#root).replaceChildren(card);
    findOptional("button", card)?.click();
  }

  /** @param {string} problem */
  #renderProblem(problem) {
    const located = /^input\.hcl:(?<line>\d+),[\d,-]+: (?<text>.*)$/.exec(problem)?.groups;
    if (!located) return element("p", {}, problem);

    const onclick = () => selectLine(this.#source, Number(located.line) - 1);
    return element("p", {}, element("button", { onclick }, `Line ${located.line}`), " ", located.text);
  }
}

/**
 * Reads HCL or JSON. Defaults are not filled in, so a job without a namespace stays where it is edited.
 * @param {string} source
 * @param {string} variables
 * @param {string} namespace
 * @returns {Promise<{ job: Job, submission: Submission }>}
 */
async function parseJob(source, variables, namespace) {
  if (source.trimStart().startsWith("{")) {
    const parsed = JSON.parse(source);
    return { job: parsed.Job ?? parsed, submission: { Source: source, Format: "json" } };
  }

  const path = `/v1/jobs/parse?namespace=${encodeURIComponent(namespace)}`;
  const job = await post(path, { JobHCL: source, Variables: variables });
  return { job, submission: { Source: source, Format: "hcl2", Variables: variables } };
}

/**
 * Indents at the cursor, or every selected line.
 * @param {HTMLTextAreaElement} field
 */
function indent(field) {
  if (field.selectionStart === field.selectionEnd) {
    insertText(INDENT);
    return;
  }

  const lineStart = field.value.slice(0, field.selectionStart).lastIndexOf("\n") + 1;
  field.selectionStart = lineStart;
  insertText(field.value.slice(lineStart, field.selectionEnd).replace(/^(?=.)/gm, INDENT));
  field.selectionStart = lineStart;
}

/**
 * Replaces the selection. Unlike `setRangeText`, this can be undone.
 * @param {string} text
 */
function insertText(text) {
  document.execCommand("insertText", false, text);
}

/**
 * @param {HTMLTextAreaElement} field
 * @param {number} index
 */
function selectLine(field, index) {
  const lines = field.value.split("\n");
  const start = lines.slice(0, index).reduce((sum, line) => sum + line.length + 1, 0);

  field.focus();
  field.setSelectionRange(start, start + (lines[index] ?? "").length);
  field.scrollTop = (field.scrollHeight / lines.length) * (index - CONTEXT_LINES);
}
