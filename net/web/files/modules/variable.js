// The items of a variable, edited as rows or as JSON. The JSON field is what the form sends.

/** @import { Variable } from "./types.js" */
import { get, messageOf } from "./api.js";
import { closestTarget, find, findAll, setOutput } from "./dom.js";

/** @type {Variable} */
const NEW_VARIABLE = { Items: { "": "" }, ModifyIndex: 0 };

/**
 * A text area changes line endings, so a value is kept here as it came until it is edited.
 * @type {WeakMap<HTMLTextAreaElement, string>}
 */
const uneditedValues = new WeakMap();

/**
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 */
export async function variableItems(root, signal) {
  find(".rows", root).oninput = () => writeJson(root);
  root.onclick = (event) => {
    setOutput(root, "");
    try {
      handleClick(root, event);
    } catch (error) {
      setOutput(root, messageOf(error));
    }
  };

  /** @type {Variable} */
  const variable = root.dataset.source ? await get(root.dataset.source, signal) : NEW_VARIABLE;
  find("input[name=ModifyIndex]", root).value = String(variable.ModifyIndex);
  writeRows(root, variable.Items ?? {});
  writeJson(root);
}

/**
 * @param {HTMLElement} root
 * @param {Event} event
 */
function handleClick(root, event) {
  const rows = find(".rows", root);
  const json = find("textarea[name=Items]", root);
  const jsonToggle = closestTarget(event, "input.as-json");

  if (jsonToggle) {
    writeRows(root, JSON.parse(json.value));
    rows.hidden = jsonToggle.checked;
    json.hidden = !jsonToggle.checked;
  } else if (closestTarget(event, ".add")) {
    rows.append(createRow(root, "", ""));
  } else if (closestTarget(event, ".remove")) {
    closestTarget(event, ".item")?.remove();
  }

  if (json.hidden) writeJson(root);
}

/**
 * @param {HTMLElement} root
 * @param {Record<string, string>} items
 */
function writeRows(root, items) {
  const rows = Object.entries(items).map(([key, value]) => createRow(root, key, value));
  find(".rows", root).replaceChildren(...rows);
}

/**
 * Copies the rows into the JSON field, and marks those whose key is missing or taken.
 * @param {HTMLElement} root
 */
function writeJson(root) {
  /** @type {Map<string, string>} */
  const items = new Map();
  for (const row of findAll(".item", root)) {
    const keyField = find("input", row);
    const valueField = find("textarea", row);
    const key = keyField.value;
    const value = uneditedValues.get(valueField) ?? valueField.value;

    const isValid = key ? !items.has(key) : !value;
    keyField.setCustomValidity(isValid ? "" : "Each item needs a key of its own.");
    if (key) items.set(key, value);
  }

  find("textarea[name=Items]", root).value = JSON.stringify(Object.fromEntries(items), null, 2);
}

/**
 * @param {HTMLElement} root
 * @param {string} key
 * @param {string} value
 */
function createRow(root, key, value) {
  const row = document.importNode(find("template", root).content, true);
  find("input", row).value = key;

  const valueField = find("textarea", row);
  valueField.value = value;
  uneditedValues.set(valueField, value);
  valueField.oninput = () => uneditedValues.delete(valueField);
  return row;
}
