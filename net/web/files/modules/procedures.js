// Changes that take more than one plain API call. A form names one with `data-procedure`.

/** @import { Allocation, Job, Submission, Token } from "./types.js" */
import { get, hasStatus, post } from "./api.js";
import { dataOf, find, saveFile, setOutput } from "./dom.js";
import { sleep } from "./time.js";

/**
 * @template [Body=object]
 * @typedef {object} Change
 * @property {string} path
 * @property {Body} body
 * @property {HTMLFormElement} form
 * @property {HTMLElement[]} selection All selected rows. The procedure is called once for each of them.
 */

const RESTART_CHECK_MS = 500;
const RESTART_TIMEOUT_MS = 300_000;

/** @type {Record<string, (change: Change<any>) => Promise<void>>} */
export const PROCEDURES = {
  start,
  restart,
  scale,
  drainAll,
  drainSelected,
  create,
  createToken,
  setMetadata,
  saveTemplate,
};

/** @type {WeakSet<HTMLElement[]>} */
const ineligibleSelections = new WeakSet();

/**
 * Registers a stopped job again, with the source that it was made from.
 * @param {Change} change
 */
async function start({ path }) {
  /** @type {Job} */
  const job = await get(path);
  if (!job.Stop) return;

  const beforeStop = job.Version > 0 ? await getSubmission(path, job.Version - 1) : null;
  const submission = beforeStop ?? (await getSubmission(path, job.Version));

  // The API returns these decoded, but expects them percent-encoded.
  const flags = submission?.VariableFlags ?? {};
  for (const [name, value] of Object.entries(flags)) flags[name] = encodeURIComponent(value);

  await post(path, {
    Job: { ...job, Stop: false },
    Submission: submission,
    EnforceIndex: true,
    JobModifyIndex: job.JobModifyIndex,
  });
}

/**
 * Restarts a job's allocations one at a time, until the dialog is closed.
 * @param {Change} change
 */
async function restart({ path, form }) {
  /** @type {Allocation[]} */
  const allocs = await get(path);
  const running = allocs.filter((alloc) => alloc.ClientStatus === "running" && alloc.DesiredStatus === "run");

  for (const [index, alloc] of running.entries()) {
    if (!form.isConnected) return;
    setOutput(form, `${alloc.Name}, ${index + 1} of ${running.length} …`);
    await restartAndWait(alloc);
  }
}

/** @param {Change<{ Count: number }>} change */
async function scale({ path, body }) {
  /** @type {Job} */
  const job = await get(path);
  if (job.TaskGroups.length > 1) throw new Error(`"${job.ID}" has several groups. Scale them on its page.`);

  await post(path.replace("?", "/scale?"), {
    Count: body.Count,
    Target: { Group: job.TaskGroups[0].Name },
    Message: "scaled in the web interface",
  });
}

/** @param {Change<{ Nodes: string[] }>} change */
async function drainAll({ body }) {
  const { Nodes: ids, ...drain } = body;
  await markIneligible(ids);
  for (const id of ids) await post(`/v1/node/${id}/drain`, drain);
}

/** @param {Change} change */
async function drainSelected({ path, body, selection }) {
  if (!ineligibleSelections.has(selection)) {
    await markIneligible(selection.map((row) => dataOf(row, "id")));
    ineligibleSelections.add(selection);
  }
  await post(path, body);
}

/**
 * Creates a policy or a namespace. The API alone would overwrite one of the same name.
 * @param {Change<{ Name: string }>} change
 */
async function create({ path, body }) {
  /** @type {{ Name: string }[]} */
  const existing = await get(path.startsWith("/v1/acl") ? "/v1/acl/policies" : "/v1/namespaces");
  if (existing.some(({ Name }) => Name === body.Name)) throw new Error(`"${body.Name}" already exists.`);

  await post(path, body);
}

/** @param {Change<{ Name: string }>} change */
async function createToken({ path, body }) {
  /** @type {Token} */
  const token = await post(path, body);
  saveFile(`${body.Name || "nomadctl"}.token`, new Blob([token.SecretID]));
}

/** @param {Change<{ Key: string, Value: string }>} change */
async function setMetadata({ path, body }) {
  await post(path, { Meta: { [body.Key]: body.Value || null } });
}

/** @param {Change} change */
async function saveTemplate({ path }) {
  await post(path, { Items: { template: find("textarea#source").value } });
}

/**
 * @param {string} jobPath
 * @param {number} version
 * @returns {Promise<Submission | null>}
 */
async function getSubmission(jobPath, version) {
  try {
    return await get(`${jobPath.replace("?", "/submission?")}&version=${version}`);
  } catch (error) {
    if (hasStatus(error, 404)) return null;
    throw error;
  }
}

/**
 * Comes before the first of several drains, so that nothing moves to a client that is about to be drained.
 * @param {string[]} nodeIds
 */
async function markIneligible(nodeIds) {
  for (const id of nodeIds) await post(`/v1/node/${id}/eligibility`, { Eligibility: "ineligible" });
}

/** @param {Allocation} alloc */
async function restartAndWait(alloc) {
  const tasks = Object.entries(alloc.TaskStates).filter(([, task]) => task.State === "running");
  await post(`/v1/client/allocation/${alloc.ID}/restart`, {});

  for (let waited = 0; waited < RESTART_TIMEOUT_MS; waited += RESTART_CHECK_MS) {
    await sleep(RESTART_CHECK_MS);
    /** @type {Allocation} */
    const current = await get(`/v1/allocation/${alloc.ID}`);
    const haveRestarted = tasks.every(([name, before]) => {
      const now = current.TaskStates[name];
      return now.State === "running" && now.Restarts > before.Restarts;
    });

    if (haveRestarted) return;
    if (!["running", "pending"].includes(current.ClientStatus)) break;
  }
  throw new Error(`${alloc.Name} is not running again. The remaining allocations were not restarted.`);
}
