// Changes to the cluster. A form describes the API call that it makes; `look/action.rs` renders it.

import { address, fill } from "./address.js";
import { get, messageOf, send } from "./api.js";
import { dataOf, find, findAll, findOptional } from "./dom.js";
import { markSaved, preconditionOf } from "./draft.js";
import { toBase64 } from "./encoding.js";
import { fetchExcerpt } from "./markup.js";
import { navigate } from "./navigation.js";
import { PROCEDURES } from "./procedures.js";
import { countLostRows, selectedRows } from "./selection.js";

/** @typedef {{ name: string, value: string, checked?: boolean } & HTMLElement} Field */

/**
 * The ways in which a field's value goes into the request, by its `data-as`.
 * @type {Record<string, (field: Field) => unknown>}
 */
const ENCODINGS = {
  text: ({ value }) => value,
  omissible: ({ value }) => value || undefined,
  json: ({ value }) => JSON.parse(value || "null"),
  base64: ({ value }) => toBase64(value),
  flag: ({ checked }) => checked,
  list: ({ value }) => splitNames(value),
  links: ({ value }) => splitNames(value).map((Name) => ({ Name })),
};

/**
 * For a form that applies to a selection, the rows that were selected when its dialog opened.
 * @type {WeakMap<HTMLFormElement, HTMLInputElement[]>}
 */
const selections = new WeakMap();
/** @type {WeakMap<HTMLFormElement, string>} */
const latestPreviews = new WeakMap();

/**
 * Opens a copy of the button's dialog, which updates of the page do not touch.
 * @param {HTMLElement} button
 */
export function confirmChange(button) {
  const dialog = document.importNode(dialogOf(button), true);
  const form = find("form", dialog);
  if (form.dataset.command) selections.set(form, selectedRows());

  dialog.onclose = () => dialog.remove();
  dialog.oninput = () => preview(form);
  document.body.append(dialog);
  dialog.showModal();
  return preview(form);
}

/**
 * Makes a button's change without opening its dialog.
 * @param {HTMLElement} button
 * @param {Event} event
 */
export async function changeAtOnce(button, event) {
  // The first click of a double click may have been answered before the second comes.
  if (event instanceof MouseEvent && event.detail > 1) return;
  await submitChange(find("form", dialogOf(button)));
}

/** @param {HTMLFormElement} form */
export async function submitChange(form) {
  const body = bodyOf(form);
  const rows = remainingRows(form);
  const precondition = preconditionOf(form);
  if (precondition && !(await checkPrecondition(form, precondition))) return;

  let response;
  if (rows) {
    for (const row of rows) {
      // Closing the dialog cancels the rest.
      if (!form.isConnected) return;
      response = await sendChange(form, body, row);
      row.checked = false;
      // The row left the page after the dialog had opened, but was included all the same.
      if (!row.isConnected) countLostRows(-1);
    }
  } else {
    if (!form.isConnected) return;
    response = await sendChange(form, body);
  }

  const nextPage = form.dataset.then;
  form.closest("dialog")?.close();
  if (nextPage || form.closest(".editor")) markSaved();
  if (nextPage) navigate(address(fill(nextPage, { ...body, ...response })));
}

/**
 * @param {HTMLFormElement} form
 * @param {Record<string, unknown>} body
 * @param {HTMLInputElement} [row]
 */
function sendChange(form, body, row) {
  const path = fill(dataOf(form, "path"), { ...body, ...row?.dataset });
  const { procedure } = form.dataset;
  if (!procedure) return send(dataOf(form, "method"), path, body);

  return PROCEDURES[procedure]({ path, body, selection: selections.get(form) ?? [] });
}

/**
 * Returns whether to go on. If the subject has changed, an editor asks and a dialog is refused.
 * @param {HTMLFormElement} form
 * @param {string} precondition
 */
async function checkPrecondition(form, precondition) {
  const { path, field, index } = JSON.parse(precondition);
  // The response is the object, or a list of it alone.
  const [current] = [await get(path)].flat();
  if (current?.[field] === index) return true;

  if (form.closest(".editor")) {
    return confirm("It has changed since you began to edit it. Saving may undo that change. Save it anyway?");
  }
  throw new Error("It has changed since this dialog opened. Cancel to see its current state.");
}

/**
 * A row is deselected once it is done, so that a retry after an error continues with the others.
 * @param {HTMLFormElement} form
 */
function remainingRows(form) {
  return selections.get(form)?.filter((row) => row.checked);
}

/**
 * Shows the commands that make the same change, and what its effects would be.
 * @param {HTMLFormElement} form
 */
async function preview(form) {
  const rows = remainingRows(form);
  if (rows) showCommands(form, rows);

  const container = findOptional("[data-preview]", form);
  if (!container) return;

  const ids = rows?.map((row) => row.dataset.id).join(",");
  const route = fill(dataOf(container, "preview"), { ...bodyOf(form), id: ids });
  latestPreviews.set(form, route);
  const effects = await fetchExcerpt(route).catch(messageOf);
  if (latestPreviews.get(form) === route) container.replaceChildren(effects);
}

/**
 * @param {HTMLFormElement} form
 * @param {HTMLInputElement[]} rows
 */
function showCommands(form, rows) {
  const { region } = find("#main").dataset;
  const template = dataOf(form, "command").replace(
    /^\w+ \w+/,
    (name) => `nomadctl ${name} -region ${region}`,
  );
  const body = bodyOf(form);

  const commands = rows.map((row) => fill(template, { ...body, ...row.dataset }, shellQuote));
  find(".command", form).textContent = commands.join("\n");
}

/**
 * Builds a request's body. A field's name is its place there: `Key` or `Object.Key`.
 * @param {HTMLFormElement} form
 * @returns {Record<string, unknown>}
 */
function bodyOf(form) {
  const body = JSON.parse(form.dataset.body ?? "{}");
  for (const field of /** @type {Field[]} */ (findAll("[name]", form))) {
    const value = ENCODINGS[field.dataset.as ?? "text"](field);
    const nested = /^(?<object>\w+)\.(?<key>.*)$/s.exec(field.name)?.groups;
    if (nested) {
      body[nested.object] ??= {};
      body[nested.object][nested.key] = value;
    } else {
      body[field.name] = value;
    }
  }
  return body;
}

/** @param {HTMLElement} button */
function dialogOf(button) {
  return /** @type {HTMLDialogElement} */ (button.nextElementSibling);
}

/** @param {string} text */
function splitNames(text) {
  return text.split(/[\s,]+/).filter(Boolean);
}

/** @param {string} word */
function shellQuote(word) {
  return /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
