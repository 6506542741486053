// The command palette ("Jump to"): tabs, sections, what the server finds, and last the actions of the page.

import { messageOf } from "./api.js";
import { confirmChange } from "./change.js";
import { closestTarget, element, find, findAll, findOptional, moveFocus } from "./dom.js";
import { fetchExcerpt } from "./markup.js";

/** Settles once the results for the latest text are shown. */
let latestSearch = Promise.resolve();

export function openPalette() {
  const dialog = find("dialog#palette");
  const input = find("input", dialog);

  input.value = "";
  dialog.onkeydown = handleKey;
  dialog.showModal();
  return suggest(input);
}

/** @param {HTMLInputElement} input */
export function suggest(input) {
  latestSearch = showSuggestions(input);
  return latestSearch;
}

/** @param {HTMLInputElement} input */
async function showSuggestions(input) {
  const text = input.value;
  const links = [...findAll(".tabs a"), ...findAll("#sections a")];
  const buttons = findAll("main :is(.actions, td, #selection) > :is(button, .button)");
  const visibleButtons = buttons.filter((button) => button.checkVisibility());

  const pages = listMatches(links, text);
  find("#palette .results").replaceChildren(pages, listMatches(visibleButtons, text));
  if (!text) return;

  const found = await fetchExcerpt(`/v1/ui/search?stale&q=${encodeURIComponent(text)}`).catch(messageOf);
  if (input.value === text) pages.after(found);
}

/**
 * Lists the controls whose label has a word that begins with the text.
 * @param {HTMLElement[]} controls
 * @param {string} text
 */
function listMatches(controls, text) {
  const wordStart = ` ${text.toLowerCase()}`;
  const matches = controls.filter((control) => ` ${control.textContent.toLowerCase()}`.includes(wordStart));
  return element("ul", {}, ...matches.map(renderSuggestion));
}

/** @param {HTMLElement} control */
function renderSuggestion(control) {
  const button = element("button", { onclick: () => activate(control) }, control.textContent);
  const subject = control.closest("tr, .card")?.querySelector("h2, a")?.textContent ?? "";
  return element("li", {}, button, element("span", { className: "muted" }, subject));
}

/** @param {HTMLElement} control */
function activate(control) {
  find("dialog#palette").close();

  // A few letters and Enter must not change the cluster, even where a click on the button would.
  if (control.dataset.click === "send") {
    confirmChange(control);
  } else {
    control.click();
  }
}

/** @param {KeyboardEvent} event */
async function handleKey(event) {
  if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    event.preventDefault();
    moveFocus(findAll("#palette :is(input, li)"), event.key === "ArrowDown" ? 1 : -1);
  } else if (event.key === "Enter" && closestTarget(event, "input")?.value) {
    event.preventDefault();
    await latestSearch;
    findOptional("#palette li > *")?.click();
  }
}
