// The job editor: plan first, then run exactly what was planned.

widgets.editor = async (editor, signal) => {
  const [source, run, numbers] = [$("#source"), $("#run-job"), $(".numbered pre")];
  if (editor.dataset.template) source.value = (await get(editor.dataset.template, signal)).Items.template ?? "";

  const draft = new Draft(editor);
  $("#draft").hidden = !draft.restore();
  $("#draft button").onclick = () => {
    draft.write(draft.original);
    $("#draft").hidden = true;
    editor.oninput();
  };
  if ($("#values").value) $("details", editor).open = true;
  source.onkeydown = indentOnTab;

  let edits = 0;
  editor.oninput = () => {
    draft.save();
    [run.disabled, edits] = [true, edits + 1];
    numbers.textContent = source.value.split("\n").map((_, at) => `${at + 1}\n`).join("") + "\n";
  };
  source.onscroll = () => (numbers.scrollTop = source.scrollTop);
  const plan = async () => {
    const planned = edits;
    for (const old of $$("#problems, #plan")) old.replaceChildren();
    const { Job, Submission } = await readJob(source.value, $("#values").value, editor.dataset.namespace);
    const [id, namespace] = [Job.ID, Job.Namespace || editor.dataset.namespace].map(encodeURIComponent);
    const { html, index } = await call("POST", `/v1/ui/plan/${id}?namespace=${namespace}`, { Job, Diff: true });
    $("#plan").replaceChildren(parse(html));
    const register = () => call("POST", `/v1/jobs?namespace=${namespace}`, { Job, Submission, EnforceIndex: true, JobModifyIndex: index });
    const region = Job.Region && Job.Region !== "global" ? `?region=${encodeURIComponent(Job.Region)}` : "";
    const showJob = () => {
      draft.remove();
      go(address(`/ui/jobs/${id}@${namespace}${region}`));
    };
    run.onclick = () => register().then(showJob, showProblems);
    run.disabled = planned !== edits;
  };
  $("#plan-job").onclick = () => plan().catch(showProblems);
  editor.oninput();
  if ("plan" in editor.dataset) $("#plan-job").click();
};

// Tab indents, at the cursor or every selected line. Escape moves on to the next control, so the keyboard is not trapped.
function indentOnTab(event) {
  if (event.key === "Escape") {
    event.preventDefault();
    $("#job-editor summary").focus();
  }
  if (event.key !== "Tab" || event.shiftKey || event.ctrlKey || event.altKey || event.metaKey) return;
  event.preventDefault();

  // Unlike setRangeText, insertText can be undone.
  const insert = (text) => document.execCommand("insertText", false, text);
  const field = event.target;
  if (field.selectionStart === field.selectionEnd) {
    insert("  ");
    return;
  }

  const lineStart = field.value.slice(0, field.selectionStart).lastIndexOf("\n") + 1;
  field.selectionStart = lineStart;
  insert(field.value.slice(lineStart, field.selectionEnd).replace(/^(?=.)/gm, "  "));
  field.selectionStart = lineStart;
}

// Defaults are not filled in: a job that names no namespace stays in the one that it is edited in.
async function readJob(Source, Variables, namespace) {
  if (Source.trimStart().startsWith("{")) return { Job: JSON.parse(Source).Job ?? JSON.parse(Source), Submission: { Source, Format: "json" } };
  const Job = await call("POST", `/v1/jobs/parse?namespace=${encodeURIComponent(namespace)}`, { JobHCL: Source, Variables });
  return { Job, Submission: { Source, Format: "hcl2", Variables } };
}

// Says what is wrong; a problem with a line leads there.
function showProblems(error) {
  const problems = error.message.replace(/^Failed to parse job: /, "").split("\n").filter((line) => line.trim()).map((problem) => {
    const [, line, text] = /^input\.hcl:(\d+),[\d,-]+: (.*)$/.exec(problem) ?? [0, 0, problem];
    return element("p", {}, line ? element("button", { onclick: () => selectLine(line - 1) }, `Line ${line}`) : "", " ", text);
  });
  $("#problems").replaceChildren(element("div", { className: "card bad" }, ...problems));
  $("#problems button")?.click();
}

function selectLine(index) {
  const [source, lines] = [$("#source"), $("#source").value.split("\n")];
  const start = lines.slice(0, index).reduce((sum, line) => sum + line.length + 1, 0);
  source.focus();
  source.setSelectionRange(start, start + (lines[index] ?? "").length);
  source.scrollTop = (source.scrollHeight / lines.length) * (index - 3);
}
