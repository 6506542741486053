// Widgets about whole clusters: the label in the header, and the summaries of other regions.

/** @import { Widget } from "./widgets.js" */
import { dataOf, element } from "./dom.js";
import { fetchExcerpt } from "./markup.js";
import { poll } from "./widgets.js";

const REGION_INTERVAL_MS = 5000;
const REGION_TIMEOUT_MS = 4000;

/**
 * Applies the configured colours, since the content security policy forbids `style` attributes.
 * @type {Widget}
 */
export function colouredLabel(root) {
  root.style.backgroundColor = root.dataset.ground ?? "";
  root.style.color = root.dataset.ink ?? "";
}

/** @type {Widget} */
export function regionSummary(root, signal) {
  const route = `${dataOf(root, "source")}&stale`;

  async function refresh() {
    root.replaceChildren(await fetchExcerpt(route, AbortSignal.timeout(REGION_TIMEOUT_MS)));
  }

  return poll(refresh, {
    signal,
    intervalMs: REGION_INTERVAL_MS,
    onError(message) {
      root.replaceChildren(element("p", { className: "card bad" }, `Not available: ${message}`));
    },
  });
}
