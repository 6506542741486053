// The job editor: plan first, then run exactly what was planned.

/** @import { Group, Job, Submission, Variable } from "./types.js" */
import { address } from "./address.js";
import { get, messageOf, post } from "./api.js";
import { CodeField } from "./code-field.js";
import { dataOf, element, find, findOptional, saveFile } from "./dom.js";
import { Draft } from "./draft.js";
import { isJsonSource, locate, parseJob, readFile } from "./job-source.js";
import { parseHtml } from "./markup.js";
import { navigate } from "./navigation.js";

/** @typedef {{ job: Job, submission: Submission, namespace: string, modifyIndex: number }} Plan */
/** @typedef {{ name: string, written: number, current: number }} ScaledGroup */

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
  #runButton;
  #draft;
  #scaledGroups;
  /** Counts edits, so that a plan of an earlier text cannot be run. */
  #revision = 0;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.#root = root;
    this.#source = new CodeField(find("textarea#source", root), find("summary", root));
    this.#values = new CodeField(find("textarea#values", root), find("#plan-job", root));
    this.#runButton = find("button#run-job", root);
    this.#draft = new Draft(root);
    this.#scaledGroups = this.#findScaledGroups();

    root.oninput = () => this.#onEdit();
    // Wrapping is no edit, so a plan stays valid.
    find("#wrap", root).oninput = (event) => event.stopPropagation();
    find("#plan-job", root).onclick = () => this.plan();
    this.#acceptFiles();
    find("#save-file", root).onclick = () => this.#save();

    this.#restoreDraft();
    this.#onEdit();
  }

  async plan() {
    const revision = this.#revision;
    const output = find("#plan", this.#root);
    output.replaceChildren(element("p", { className: "none" }, "Planning …"));
    find("#problems", this.#root).replaceChildren();

    try {
      const { job, submission } = await this.#parse();
      if (find("#counts input", this.#root).checked) keepCounts(job, await this.#scaledGroups);
      const namespace = job.Namespace || dataOf(this.#root, "namespace");
      const path = `/v1/ui/plan/${encodeURIComponent(job.ID)}?namespace=${encodeURIComponent(namespace)}`;
      /** @type {{ html: string, index: number }} */
      const { html, index } = await post(path, { Job: job, Submission: submission, Diff: true });

      output.replaceChildren(parseHtml(html));
      const isSameJob = job.ID === this.#root.dataset.job && namespace === dataOf(this.#root, "namespace");
      const isOvertaken = isSameJob && index !== Number(find("input#base-index", this.#root).value);
      find("#overtaken", this.#root).hidden = !isOvertaken;
      this.#runButton.onclick = () => this.#run({ job, submission, namespace, modifyIndex: index });
      this.#runButton.disabled = revision !== this.#revision;
    } catch (error) {
      output.replaceChildren();
      this.#showProblems(error);
    }
  }

  #parse() {
    return parseJob(this.#source.text, this.#values.text, dataOf(this.#root, "namespace"));
  }

  /** @param {Plan} plan */
  async #run({ job, submission, namespace, modifyIndex }) {
    const warning = find("#overtaken", this.#root);
    if (!warning.hidden && !confirm(`${warning.textContent} Run it anyway?`)) return;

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

  /**
   * Compares the counts in the stored file with those of the job, and says where they differ.
   * @returns {Promise<ScaledGroup[]>}
   */
  async #findScaledGroups() {
    if (!this.#root.dataset.counts) return [];
    const counts = new Map(Object.entries(JSON.parse(this.#root.dataset.counts)));
    // A file that does not parse says so when it is planned.
    const parsed = await this.#parse().catch(() => null);
    const scaled = (parsed?.job.TaskGroups ?? [])
      .map((group) => ({ name: group.Name, written: countOf(group), current: counts.get(group.Name) }))
      .filter(({ written, current }) => current !== undefined && current !== written);

    const notice = find("#counts", this.#root);
    notice.hidden = scaled.length === 0;
    find("p", notice).textContent = scaled
      .map(
        ({ name, written, current }) => `Group "${name}" was scaled to ${current}; the file says ${written}.`,
      )
      .join(" ");
    return scaled;
  }

  /** Opens files that are picked, or dropped on the editor. */
  #acceptFiles() {
    const picker = find("input#file", this.#root);
    find("#open-file", this.#root).onclick = () => picker.click();
    picker.onchange = async () => {
      await this.#open(picker.files?.[0]);
      picker.value = "";
    };

    this.#root.ondragover = (event) => {
      if (event.dataTransfer?.types.includes("Files")) event.preventDefault();
    };
    this.#root.ondrop = (event) => {
      const file = event.dataTransfer?.files[0];
      if (file) event.preventDefault();
      return this.#open(file);
    };
  }

  /** @param {File | undefined} file */
  async #open(file) {
    try {
      if (file) this.#source.replace(await readFile(file));
    } catch (error) {
      this.#showProblems(error);
    }
  }

  #save() {
    const { text } = this.#source;
    const name = /^job\s+"([\w.-]+)"/m.exec(text)?.[1] ?? "job";
    saveFile(`${name}.nomad.${isJsonSource(text) ? "json" : "hcl"}`, new Blob([text]));
  }

  #restoreDraft() {
    const notice = find("#draft", this.#root);
    notice.hidden = !this.#draft.restore();
    if (this.#values.text) find("details", this.#root).open = true;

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
    this.#source.draw();
    this.#values.draw();
  }

  /**
   * Lists what is wrong, marks its lines, and selects the first of them.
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
    const place = locate(problem, this.#source.text);
    if (!place) return element("p", {}, problem);

    const field = place.isInValues ? this.#values : this.#source;
    field.markProblem(place.line);
    const label = `Line ${place.line + 1}${place.isInValues ? " of the values" : ""}`;
    const button = element("button", { onclick: () => field.selectLine(place.line) }, label);
    return element("p", {}, button, " ", place.text);
  }
}

/** @param {Group} group */
function countOf(group) {
  return group.Count ?? group.Scaling?.Min ?? 1;
}

/**
 * Gives scaled groups their current count, unless the count in the file was edited.
 * @param {Job} job
 * @param {ScaledGroup[]} scaledGroups
 */
function keepCounts(job, scaledGroups) {
  for (const { name, written, current } of scaledGroups) {
    const group = job.TaskGroups?.find(({ Name }) => Name === name);
    if (group && countOf(group) === written) group.Count = current;
  }
}
