// The selected rows of a list. A row is represented by its checkbox, whose dataset describes it.

import { findAll, findOptional } from "./dom.js";

export function selectedRows() {
  return findAll("input.pick:checked");
}

/** @param {HTMLInputElement} toggle */
export function selectAll(toggle) {
  for (const row of findAll("input.pick")) row.checked = toggle.checked;
}

/**
 * Adjusts the count of selected rows that have left the page, so that the reader knows they are not included.
 * @param {number} difference
 */
export function countLostRows(difference) {
  const counter = findOptional("output#lost-ticks");
  if (!counter || difference === 0) return;

  const count = Number(counter.value) + difference;
  counter.textContent = count > 0 ? String(count) : "";
}

export function forgetLostRows() {
  findOptional("#lost-ticks")?.replaceChildren();
}
