// Audits that the browser tests (`cli/tests/binary/web/layout.rs`) run on every page.

/* exported layoutProblems, structureProblems */

const PHONE_WIDTH = 320;
const TOLERANCE_PX = 1;
const BOXES =
  ":is(h1, h2, p, dt, dd, button, .button, input, select, textarea:not(.unseen), .tabs a, .figure, .scroll)";

/** Checks what screen readers rely on, also in closed dialogs, which the accessibility tree leaves out. */
function structureProblems() {
  const problems = [];

  const headings = all("h1").length;
  if (headings !== 1) problems.push(`${headings} main headings`);
  const liveRegions = all("[role=status], [aria-live=polite]").length;
  if (liveRegions !== 1) problems.push(`${liveRegions} places for polite messages`);

  if (document.querySelector("table:not(:has(th))")) problems.push("a table has no headers");
  if (document.querySelector("[role=log]:not([aria-live=off])")) problems.push("a log is read aloud");

  for (const control of all("dialog, dialog :is(button, input:not([type=hidden]), select, textarea)")) {
    if (!hasName(control)) problems.push(`no name: ${describe(control)}`);
  }
  return problems;
}

/** Checks that the page and its dialogs fit the window and follow the system's colour scheme. */
function layoutProblems() {
  const { clientWidth, scrollWidth } = document.documentElement;
  const problems = boxProblems(":is(header, main)");

  if (scrollWidth > clientWidth) problems.push("the page scrolls sideways");
  for (const table of all("table:has(td:first-child > .clock)")) {
    const available = table.parentElement?.clientWidth ?? 0;
    if (table.offsetWidth > available + TOLERANCE_PX) problems.push("events are beyond the edge");
  }

  const [heading] = all("h1");
  const hasLightText = Number(getComputedStyle(heading).color.match(/\d+/)?.[0]) > 128;
  if (hasLightText !== matchMedia("(prefers-color-scheme: dark)").matches) {
    problems.push("the colour scheme is not the system's");
  }

  return clientWidth > PHONE_WIDTH ? problems : [...problems, ...phoneProblems()];
}

/** Checks logs and dialogs where they have the least room. */
function phoneProblems() {
  const problems = [];
  if (all(".log").some((log) => log.offsetHeight > innerHeight / 2)) {
    problems.push("the log leaves no room for what is above it");
  }

  for (const dialog of document.querySelectorAll("dialog")) {
    // The dialogs that all pages share are checked once, on the overview.
    if (!dialog.closest("main") && location.pathname !== "/ui/") continue;

    dialog.showModal();
    if (overflows(dialog)) problems.push(`scrolls sideways: ${describe(dialog)}`);
    problems.push(...boxProblems("dialog[open]"));
    dialog.close();
  }
  return problems;
}

/**
 * Finds boxes that leave the window, cut their content off, or overlap.
 * @param {string} scope
 */
function boxProblems(scope) {
  const rightEdge = document.documentElement.clientWidth + TOLERANCE_PX;
  const boxes = all(`${scope} ${BOXES}`)
    .filter((element) => element.checkVisibility() && !element.closest(`${scope} table`))
    .map((element) => ({ element, rect: element.getBoundingClientRect() }));

  const problems = [];
  for (const [index, { element, rect }] of boxes.entries()) {
    const mayScroll = element.matches("input, select, textarea, .scroll");
    if (!mayScroll && overflows(element)) problems.push(`cut: ${describe(element)}`);
    if (rect.left < 0 || rect.right > rightEdge) problems.push(`outside: ${describe(element)}`);

    for (const other of boxes.slice(index + 1)) {
      if (!element.contains(other.element) && overlap(rect, other.rect)) {
        problems.push(`${describe(element)} overlaps ${describe(other.element)}`);
      }
    }
  }
  return problems;
}

/**
 * @param {DOMRect} a
 * @param {DOMRect} b
 */
function overlap(a, b) {
  const width = Math.min(a.right, b.right) - Math.max(a.left, b.left);
  const height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
  return width > TOLERANCE_PX && height > TOLERANCE_PX;
}

/** @param {Element} element */
function overflows(element) {
  return element.scrollWidth > element.clientWidth + TOLERANCE_PX;
}

/** @param {Element & { labels?: NodeList }} control */
function hasName(control) {
  return control.ariaLabel || control.labels?.length || (control.matches("button") && control.textContent);
}

/** @param {Element} element */
function describe(element) {
  return element.outerHTML.slice(0, 80);
}

/** @param {string} selector */
function all(selector) {
  return /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);
}
