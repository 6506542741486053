// What is wrong with the layout of a page and its dialogs: boxes that leave the window, cut their content off, or overlap.
(() => {
  const width = document.documentElement.clientWidth;
  const name = (part) => part.outerHTML.slice(0, 80);
  const problems = document.documentElement.scrollWidth > width ? ["the page scrolls sideways"] : [];
  const scrolls = (table) => table.offsetWidth > table.parentNode.clientWidth + 1;
  if ($$("table:has(td:first-child > .clock)").some(scrolls)) problems.push("events are beyond the edge");
  if (width <= 320 && $(".log")?.offsetHeight > innerHeight / 2) problems.push("the log leaves no room for what is above it");
  const hasLightText = getComputedStyle($("h1")).color.match(/\d+/)[0] > 128;
  if (hasLightText !== matchMedia("(prefers-color-scheme: dark)").matches) problems.push("the colour scheme is not the system's");

  const compare = (within) => {
    const parts = $$(`${within} :is(h1, h2, p, dt, dd, button, .button, input, select, textarea:not(.unseen), .tabs a, .figure, .scroll)`);
    const boxes = parts.filter((part) => part.checkVisibility() && !part.closest(`${within} table`)).map((part) => [part, part.getBoundingClientRect()]);
    for (const [at, [part, box]] of boxes.entries()) {
      if (box.left < 0 || box.right > width + 1) problems.push(`outside: ${name(part)}`);
      if (!part.matches("input, select, textarea, .scroll") && part.scrollWidth > part.clientWidth + 1) problems.push(`cut: ${name(part)}`);
      for (const [other, next] of boxes.slice(at + 1).filter(([other]) => !part.contains(other))) {
        const shared = (from, to) => Math.min(box[to], next[to]) - Math.max(box[from], next[from]) > 1;
        if (shared("left", "right") && shared("top", "bottom")) problems.push(`${name(part)} overlaps ${name(other)}`);
      }
    }
  };
  compare(":is(header, main)");
  // Dialogs are looked at where they have least room; those that all pages share, on the overview.
  if (width > 320) return problems;
  for (const dialog of $$(location.pathname === "/ui/" ? "dialog" : "main dialog")) {
    dialog.showModal();
    if (dialog.scrollWidth > dialog.clientWidth + 1) problems.push(`scrolls sideways: ${name(dialog)}`);
    compare("dialog[open]");
    dialog.close();
  }
  return problems;
})()
