// Bars of the CPU and memory in use, in the rows of a list of allocations.

/** @import { Widget } from "./widgets.js" */
import { get } from "./api.js";
import { dataOf, findAll } from "./dom.js";
import { sumOfTasks } from "./usage.js";
import { createQueue, poll } from "./widgets.js";

const INTERVAL_MS = 10_000;
const REQUEST_TIMEOUT_MS = 2000;

const inTurn = createQueue();

/** @type {Widget} */
export function usageBars(root, signal) {
  async function refresh() {
    // A narrow window hides the column.
    if (signal.aborted || !root.offsetParent) return;
    const series = await get(`${dataOf(root, "series")}&since=1m`, AbortSignal.timeout(REQUEST_TIMEOUT_MS));
    const { cpu = 0, memory = 0 } = sumOfTasks(series).at(-1)?.values ?? {};

    const [cpuBar, memoryBar] = findAll("meter", root);
    cpuBar.value = cpu;
    memoryBar.value = memory;
    root.title = `${cpu} of ${cpuBar.max} MHz, ${memory.toFixed(0)} of ${memoryBar.max} MiB`;
  }

  return poll(() => inTurn(refresh), {
    signal,
    intervalMs: INTERVAL_MS,
    onError: (message) => root.setAttribute("title", message),
  });
}
