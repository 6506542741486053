// Moving between pages without a reload: links, history, filters, and the choice of region and namespace.

import { PREFIX, address, query } from "./address.js";
import { closestTarget, find, findOptional } from "./dom.js";
import { confirmLeaving } from "./draft.js";
import { showPage } from "./page.js";
import { sleep } from "./time.js";

const SEARCH_DEBOUNCE_MS = 150;

/** @type {WeakMap<HTMLFormElement, Event>} */
const latestEdits = new WeakMap();

export function handleNavigation() {
  // The icon's address is relative, and must not move with the page's.
  const icon = find("link[rel=icon]");
  icon.setAttribute("href", icon.href);

  addEventListener("click", followLink);
  addEventListener("popstate", showPage);
  addEventListener("pageshow", (event) => {
    if (event.persisted) location.reload();
  });
}

/**
 * Opens a page. Returns false if the reader chose to stay with unsaved work.
 * @param {string} url
 */
export function navigate(url, { replace = url === location.href } = {}) {
  if (url !== location.href && !confirmLeaving()) return false;

  if (replace) {
    history.replaceState(null, "", url);
  } else {
    history.pushState(null, "", url);
  }
  showPage();
  return true;
}

/**
 * Puts the fields of a form into the address.
 * @param {HTMLFormElement} form
 * @param {Event} event
 */
export async function applyFilter(form, event) {
  latestEdits.set(form, event);
  await sleep(closestTarget(event, "[type=search]") ? SEARCH_DEBOUNCE_MS : 0);
  if (latestEdits.get(form) !== event || !form.isConnected) return;

  const parameters = query();
  for (const [name, value] of new FormData(form)) parameters.set(name, String(value));
  parameters.delete("page");
  parameters.delete("before");

  const nonEmpty = new URLSearchParams([...parameters].filter(([, value]) => value));
  navigate(address(`?${nonEmpty}`), { replace: event.type === "input" });
}

/**
 * Switches the region or the namespace. The page's subject does not exist there, so this opens its section.
 * @param {HTMLElement} _container
 * @param {Event} event
 */
export function switchPlace(_container, event) {
  const select = closestTarget(event, "select");
  if (!select) return;

  const section = findOptional("#sections a[aria-current]")?.pathname.slice(PREFIX.length) ?? "/ui/";
  if (navigate(address(`${section}?${select.name}=${encodeURIComponent(select.value)}`))) {
    find("#main").inert = true;
  } else {
    for (const option of select.options) option.selected = option.defaultSelected;
  }
}

/** @param {MouseEvent} event */
function followLink(event) {
  const link = closestTarget(event, "a");
  if (!link?.href.startsWith(address("/ui/", []))) return;
  if (link.target || event.ctrlKey || event.metaKey || event.shiftKey) return;

  event.preventDefault();
  findOptional("dialog[open]")?.close();
  findOptional(":popover-open")?.hidePopover();
  navigate(link.href);
}
