// The reader's settings: theme, row height and shortcuts. The fields of their dialog hold the current values.

import { find, findAll } from "./dom.js";

const SETTINGS_KEY = "nomadctl-settings";

export function loadSettings() {
  /** @type {Record<string, string | undefined>} */
  const stored = JSON.parse(localStorage.getItem(SETTINGS_KEY) ?? "{}");
  for (const field of fields()) field.value = stored[field.name] ?? field.value;
  applyAppearance();
}

export function saveSettings() {
  localStorage.setItem(SETTINGS_KEY, JSON.stringify(settings()));
  applyAppearance();
}

export function openSettings() {
  find("dialog#settings").showModal();
}

export function areShortcutsOn() {
  return settings().keys !== "off";
}

/** @param {string} keys One key, or two with a space between them. */
export function commandBoundTo(keys) {
  return findAll("#settings input").find((field) => field.value === keys)?.name;
}

function fields() {
  return [...findAll("#settings select"), ...findAll("#settings input")];
}

function settings() {
  return Object.fromEntries(fields().map(({ name, value }) => [name, value]));
}

function applyAppearance() {
  const { theme, density } = settings();
  document.documentElement.className = `${theme} ${density}`;
}
