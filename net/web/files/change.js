// Changes: a form carries the call of the public API that it makes. The server decides whether it is there, and checks again.

const names = ({ value }) => value.split(/[\s,]+/).filter(Boolean);
// How the value of a field goes into the body, by its `data-as`.
const encodings = {
  text: ({ value }) => value,
  omissible: ({ value }) => value || undefined,
  json: ({ value }) => JSON.parse(value || "null"),
  base64: ({ value }) => toBase64(value),
  flag: ({ checked }) => checked,
  list: names,
  links: (field) => names(field).map((Name) => ({ Name })),
};

function bodyOf(form) {
  const body = JSON.parse(form.dataset.body ?? "{}");
  for (const field of $$("[name]", form)) {
    const [, outer, key] = /^(?:(\w+)\.)?(.*)$/s.exec(field.name);
    (outer ? (body[outer] ??= {}) : body)[key] = encodings[field.dataset.as ?? "text"](field);
  }
  return body;
}

const fill = (template, values, encode = encodeURIComponent) => template.replace(/\{(\w+)\}/g, (_, name) => encode(values[name] ?? ""));
const shellWord = (word) => (/^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
const getIfExists = (path) => get(path).catch((error) => (error.status === 404 ? null : Promise.reject(error)));

// Changes that take more than one plain call: (path, body, form) => promise.
const procedures = {
  // Registers a stopped job again, with the source that it was made from.
  async start(path) {
    const job = await get(path);
    if (!job.Stop) return;
    const source = (version) => getIfExists(`${path.replace("?", "/submission?")}&version=${version}`);
    const Submission = (job.Version > 0 && (await source(job.Version - 1))) || (await source(job.Version));
    // The API returns these decoded, but expects them percent-encoded.
    const flags = Submission?.VariableFlags ?? {};
    for (const name of Object.keys(flags)) flags[name] = encodeURIComponent(flags[name]);
    await call("POST", path, { Job: { ...job, Stop: false }, Submission, EnforceIndex: true, JobModifyIndex: job.JobModifyIndex });
  },
  async restart(path, _, form) {
    const allocs = (await get(path)).filter((alloc) => alloc.ClientStatus === "running" && alloc.DesiredStatus === "run");
    for (const [at, alloc] of allocs.entries()) {
      if (!form.isConnected) return;
      say(form, `${alloc.Name}, ${at + 1} of ${allocs.length} …`);
      await restartAndWait(alloc);
    }
  },
  async scale(path, { Count }) {
    const { ID, TaskGroups } = await get(path);
    if (TaskGroups.length > 1) throw new Error(`"${ID}" has several groups. Scale them on its page.`);
    await call("POST", path.replace("?", "/scale?"), { Count, Target: { Group: TaskGroups[0].Name }, Message: "scaled in the web interface" });
  },
  async drainAll(_, { Nodes, ...drain }) {
    await markIneligible(Nodes);
    for (const id of Nodes) await call("POST", `/v1/node/${id}/drain`, drain);
  },
  async drainSelected(path, drain, form) {
    if (!form.areRowsIneligible) await markIneligible(form.rows.map((row) => row.dataset.id));
    form.areRowsIneligible = true;
    await call("POST", path, drain);
  },
  // The API would overwrite what has the same name.
  async create(path, body) {
    const list = path.startsWith("/v1/acl") ? "/v1/acl/policies" : "/v1/namespaces";
    if ((await get(list)).some(({ Name }) => Name === body.Name)) throw new Error(`"${body.Name}" already exists.`);
    await call("POST", path, body);
  },
  createToken: async (path, body) => saveFile(`${body.Name || "nomadctl"}.token`, new Blob([(await call("POST", path, body)).SecretID])),
  setMetadata: (path, { Key, Value }) => call("POST", path, { Meta: { [Key]: Value || null } }),
  saveTemplate: (path) => call("POST", path, { Items: { template: $("#source").value } }),
};

// Comes before the first of several drains, so that nothing moves to a client whose turn is still to come.
async function markIneligible(ids) {
  for (const id of ids) await call("POST", `/v1/node/${id}/eligibility`, { Eligibility: "ineligible" });
}

async function restartAndWait({ ID, Name, TaskStates }) {
  const before = Object.entries(TaskStates).filter(([, task]) => task.State === "running");
  await call("POST", `/v1/client/allocation/${ID}/restart`, {});
  for (let tries = 0; tries < 600; tries++) {
    await sleep(500);
    const now = await get(`/v1/allocation/${ID}`);
    if (before.every(([name, { Restarts }]) => now.TaskStates[name].State === "running" && now.TaskStates[name].Restarts > Restarts)) return;
    if (!["running", "pending"].includes(now.ClientStatus)) break;
  }
  throw new Error(`${Name} is not running again. The remaining allocations were not restarted.`);
}

// Opens a copy of the button's dialog, which updates of the page do not touch.
handlers.confirm = (button) => {
  const dialog = document.body.appendChild(button.nextElementSibling.cloneNode(true));
  const form = $("form", dialog);
  if (form.dataset.command) form.rows = $$(".pick:checked");
  dialog.onclose = () => dialog.remove();
  dialog.oninput = () => preview(form);
  dialog.showModal();
  return preview(form);
};

// Shows the commands that do the same as a change, and what would follow from it.
async function preview(form) {
  const rows = form.rows?.filter((row) => row.checked);
  const command = form.dataset.command?.replace(/^\w+ \w+/, `nomadctl $& -region ${$("#main").dataset.region}`);
  if (rows) $(".command", form).textContent = rows.map((row) => fill(command, { ...bodyOf(form), ...row.dataset }, shellWord)).join("\n");
  const place = $("[data-preview]", form);
  if (!place) return;
  const source = (place.source = fill(place.dataset.preview, { ...bodyOf(form), id: rows?.map((row) => row.dataset.id) }));
  const outcome = await excerpt(source).catch((error) => error.message);
  if (place.source === source) place.replaceChildren(outcome);
}

handlers.send = (button) => handlers.change($("form", button.nextElementSibling));

handlers.change = async (form) => {
  const { method, path, procedure, then } = form.dataset;
  const body = bodyOf(form);
  const send = procedures[procedure] ?? ((path) => call(method, path, body));
  let response;
  // A row is deselected once it is done, so that another try after an error goes on with the rest.
  for (const row of form.rows?.filter((row) => row.checked) ?? [{}]) {
    if (!form.isConnected) return;
    response = await send(fill(path, { ...body, ...row.dataset }), body, form);
    row.checked = false;
    // It left the page after the dialog was opened, and is changed all the same.
    if (row.isConnected === false) countLostTicks(-1);
  }
  form.closest("dialog")?.close();
  if (then || form.closest(".editor")) markSaved();
  if (then) go(address(fill(then, { ...body, ...response })));
};

handlers.selectAll = ({ checked }) => $$(".pick").forEach((box) => (box.checked = checked));
handlers.forgetLostTicks = () => $("#lost-ticks")?.replaceChildren();
