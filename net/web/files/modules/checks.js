// Results of health checks, which only an allocation's client has.

/** @import { Check } from "./types.js" */
/** @import { Widget } from "./widgets.js" */
import { get } from "./api.js";
import { dataOf, element, find, tableRow } from "./dom.js";
import { sleep } from "./time.js";
import { createQueue, poll } from "./widgets.js";

const TABLE_INTERVAL_MS = 3000;
const LIST_INTERVAL_MS = 10_000;
const REQUEST_TIMEOUT_MS = 2000;
const REQUEST_GAP_MS = 100;
const SHORT_ID_LENGTH = 8;
const MAX_OUTPUT_LENGTH = 200;

/** @type {Record<string, string | undefined>} */
const STATUS_CLASSES = { success: "ok", failure: "bad" };

const inTurn = createQueue();

/**
 * Lists all checks of an allocation.
 * @type {Widget}
 */
export function checksTable(root, signal) {
  async function refresh() {
    const checks = await getChecks(dataOf(root, "source"), signal);
    find("tbody", root).replaceChildren(...checks.map(checkRow));
    root.hidden = checks.length === 0;
  }

  return poll(refresh, { signal, intervalMs: TABLE_INTERVAL_MS, onError: () => hide(root) });
}

/**
 * Shows the output of a job's first failing check in its row of the list.
 * @type {Widget}
 */
export function failingChecks(root, signal) {
  async function refresh() {
    for (const id of dataOf(root, "allocs").split(" ")) {
      if (signal.aborted || document.hidden) return;
      const path = `/v1/client/allocation/${id}/checks`;
      const checks = await getChecks(path, AbortSignal.timeout(REQUEST_TIMEOUT_MS)).catch(() => []);
      await sleep(REQUEST_GAP_MS);

      const failing = checks.find((check) => check.Status === "failure");
      if (failing) {
        root.textContent = `health check of ${id.slice(0, SHORT_ID_LENGTH)}: ${outputOf(failing)}`;
        root.hidden = false;
        return;
      }
    }
    hide(root);
  }

  return poll(() => inTurn(refresh), { signal, intervalMs: LIST_INTERVAL_MS, onError: () => hide(root) });
}

/**
 * @param {string} path
 * @param {AbortSignal} signal
 */
async function getChecks(path, signal) {
  /** @type {Record<string, Check> | null} */
  const checks = await get(path, signal);
  return Object.values(checks ?? {});
}

/** @param {Check} check */
function checkRow(check) {
  const className = `signed ${STATUS_CLASSES[check.Status] ?? "wait"}`;
  return tableRow(element("span", { className }, check.Status), check.Check, check.Service, outputOf(check));
}

/**
 * Puts a check's output into one line. An error page says no more than its status does.
 * @param {Check} check
 */
function outputOf({ Status, StatusCode, Output }) {
  const text = Output.replace(/\s+/g, " ").trim().slice(0, MAX_OUTPUT_LENGTH);
  if (!StatusCode || Status !== "failure") return text;
  return text && !text.startsWith("<") ? `HTTP ${StatusCode}: ${text}` : `HTTP ${StatusCode}`;
}

/** @param {HTMLElement} root */
function hide(root) {
  root.hidden = true;
}
