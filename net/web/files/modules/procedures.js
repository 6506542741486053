// Changes that take more than one plain API call. A form names one with `data-procedure`.

/** @import { Job, Token } from "./types.js" */
import { get, post } from "./api.js";
import { dataOf, find, saveFile } from "./dom.js";

/**
 * @template [Body=object]
 * @typedef {object} Change
 * @property {string} path
 * @property {Body} body
 * @property {HTMLElement[]} selection All selected rows. The procedure is called once for each of them.
 */

/** @type {Record<string, (change: Change<any>) => Promise<void>>} */
export const PROCEDURES = {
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
 * Comes before the first of several drains, so that nothing moves to a client that is about to be drained.
 * @param {string[]} nodeIds
 */
async function markIneligible(nodeIds) {
  for (const id of nodeIds) await post(`/v1/node/${id}/eligibility`, { Eligibility: "ineligible" });
}
