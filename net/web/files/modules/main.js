// Start-up, and the two tables through which the server's pages reach the scripts.

import { beginLogin, finishLogin, shareToken, signIn, signOut } from "./account.js";
import { messageOf } from "./api.js";
import { changeAtOnce, confirmChange, submitChange } from "./change.js";
import { checksTable, failingChecks } from "./checks.js";
import { colouredLabel, regionSummary } from "./cluster.js";
import { shareConnections } from "./connections.js";
import { closestTarget, dataOf, find, findOptional } from "./dom.js";
import { guardUnsavedWork } from "./draft.js";
import { jobEditor } from "./editor.js";
import { runAction } from "./exec.js";
import { download, fileBrowser } from "./files.js";
import { highlighted } from "./highlight.js";
import { handleShortcuts } from "./keys.js";
import { lastOutput, logViewer } from "./log.js";
import { applyFilter, handleNavigation, switchPlace } from "./navigation.js";
import { showPage } from "./page.js";
import { openPalette, suggest } from "./palette.js";
import { forgetLostRows, selectAll } from "./selection.js";
import { loadSettings, openSettings, saveSettings } from "./settings.js";
import { taskTerminal } from "./terminal.js";
import { keepTimesCurrent, sleep } from "./time.js";
import { usageCharts } from "./usage.js";
import { usageBars } from "./usage-bars.js";
import { variableItems } from "./variable.js";
import { trackPointer } from "./view.js";
import { registerWidgets } from "./widgets.js";

const COPIED_NOTICE_MS = 1500;

/**
 * The values of `data-click`, `data-input` and `data-submit`. A handler gets the element with that attribute.
 * @type {Record<string, (owner: any, event: Event) => unknown>}
 */
const HANDLERS = {
  beginLogin,
  change: submitChange,
  close: closeDialog,
  confirm: confirmChange,
  copy,
  download,
  filter: applyFilter,
  forgetLostTicks: forgetLostRows,
  palette: openPalette,
  runAction,
  saveSettings,
  selectAll,
  send: changeAtOnce,
  settings: openSettings,
  signIn,
  signOut,
  skip: () => find("#main").focus(),
  suggest,
  switchPlace,
};

/** The values of `data-widget`. */
const WIDGETS = {
  checks: checksTable,
  editor: jobEditor,
  failingChecks,
  files: fileBrowser,
  highlighted,
  items: variableItems,
  label: colouredLabel,
  log: logViewer,
  region: regionSummary,
  tail: lastOutput,
  terminal: taskTerminal,
  usage: usageCharts,
  usageBars,
};

/**
 * The elements whose handler is still running. A second click on one must not repeat its change.
 * @type {WeakSet<HTMLElement>}
 */
const busy = new WeakSet();

export async function start() {
  loadSettings();
  registerWidgets(WIDGETS);
  shareConnections();
  keepTimesCurrent();

  guardUnsavedWork();
  for (const type of ["click", "input", "submit"]) addEventListener(type, dispatch);
  handleNavigation();
  handleShortcuts();
  trackPointer();

  try {
    await finishLogin();
  } catch (error) {
    showMessage(`The sign-in failed: ${messageOf(error)}`);
  }
  await shareToken();

  // A hidden page holds no connection, and catches up when it is shown again.
  document.addEventListener("visibilitychange", showPage);
  showPage();
}

/** @param {Event} event */
async function dispatch(event) {
  if (event.type === "submit") event.preventDefault();
  const owner = closestTarget(event, `[data-${event.type}]`);
  if (!owner || busy.has(owner)) return;

  const formError = event.type === "submit" ? findOptional(".error[role=alert]", owner) : null;
  formError?.replaceChildren();

  if (event.type !== "input") busy.add(owner);
  try {
    await HANDLERS[dataOf(owner, event.type)](owner, event);
  } catch (error) {
    if (formError?.isConnected) {
      formError.textContent = messageOf(error);
    } else {
      showMessage(messageOf(error));
    }
  } finally {
    busy.delete(owner);
  }
}

/** @param {string} text */
function showMessage(text) {
  find("#message p").textContent = text;
  find("dialog#message").showModal();
}

/** @param {HTMLElement} button */
function closeDialog(button) {
  button.closest("dialog")?.close();
}

/** @param {HTMLElement} button */
async function copy(button) {
  if (navigator.clipboard) {
    await navigator.clipboard.writeText(dataOf(button, "text"));
  } else {
    // A page over plain HTTP has no access to the clipboard, except through its selection.
    getSelection()?.selectAllChildren(button.previousElementSibling ?? button);
    document.execCommand("copy");
  }
  button.classList.add("copied");
  await sleep(COPIED_NOTICE_MS);
  button.classList.remove("copied");
}
