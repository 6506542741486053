// Keyboard shortcuts. `shell.rs` lists the default keys, and the reader can change them in the settings.

import { address } from "./address.js";
import { closestTarget, find, findAll, findOptional, moveFocus } from "./dom.js";
import { unsavedForm } from "./draft.js";
import { navigate } from "./navigation.js";
import { openPalette } from "./palette.js";
import { areShortcutsOn, commandBoundTo, openSettings } from "./settings.js";

/**
 * A command that is not listed here opens the section of its name.
 * @type {Record<string, () => void>}
 */
const COMMANDS = {
  palette: openPalette,
  settings: openSettings,
  filter: focusFilter,
  logs: openLogs,
  next: () => moveFocus(linkedRows(), 1),
  previous: () => moveFocus(linkedRows(), -1),
  select: () => findOptional("tr:focus-within .pick")?.click(),
  pause: () => findOptional("#pause")?.click(),
  up: () => findAll(".path a").at(-1)?.click(),
};

/** The key that may begin a sequence such as "g j". */
let previousKey = "";

export function handleShortcuts() {
  addEventListener("keydown", (event) => {
    if (event.defaultPrevented || findOptional("dialog[open]") || !areShortcutsOn()) return;
    if (isTyping(event) && event.key === "Escape") find("#main").focus({ preventScroll: true });

    const command = commandFor(event);
    previousKey = command || isTyping(event) ? "" : event.key;
    if (!command) return;

    event.preventDefault();
    if (command in COMMANDS) {
      COMMANDS[command]();
    } else {
      navigate(address(`/ui/${command}`));
    }
  });
}

/** @param {KeyboardEvent} event */
function commandFor(event) {
  if (event.ctrlKey || event.metaKey) return event.key === "k" ? "palette" : undefined;

  // Letters that miss a field of an edited form are still meant as text.
  const isInEditedForm = event.target instanceof Node && unsavedForm()?.contains(event.target);
  if (event.altKey || isTyping(event) || isInEditedForm) return undefined;

  return commandBoundTo(`${previousKey} ${event.key}`) ?? commandBoundTo(event.key);
}

/** @param {KeyboardEvent} event */
function isTyping(event) {
  return closestTarget(event, "input:not([type=checkbox]), select, textarea") !== null;
}

function linkedRows() {
  return findAll("tbody tr:has(a)", findOptional("#rows") ?? document);
}

function focusFilter() {
  const field = findOptional("main [type=search]");
  if (field) {
    field.focus();
  } else {
    openPalette();
  }
}

function openLogs() {
  const link = findOptional("tr:focus-within a[href*='/logs']") ?? findOptional("main a[href*='/logs']");
  link?.click();
}
