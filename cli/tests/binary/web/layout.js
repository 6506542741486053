// What is wrong with the layout of a page: boxes that leave the window, cut their content off, or overlap.
(() => {
  const width = document.documentElement.clientWidth;
  const parts = $$(":is(header, main) :is(h1, h2, p, dt, dd, button, .button, input, select, .tabs a, .figure, .scroll)");
  const boxes = parts.filter((part) => part.checkVisibility() && !part.closest("table")).map((part) => [part, part.getBoundingClientRect()]);
  const name = (part) => part.outerHTML.slice(0, 80);
  const problems = document.documentElement.scrollWidth > width ? ["the page scrolls sideways"] : [];
  const scrolls = (table) => table.offsetWidth > table.parentNode.clientWidth + 1;
  if ($$("table:has(td:first-child > .clock)").some(scrolls)) problems.push("events are beyond the edge");
  for (const [at, [part, box]] of boxes.entries()) {
    if (box.left < 0 || box.right > width + 1) problems.push(`outside: ${name(part)}`);
    if (!part.matches("input, select, .scroll") && part.scrollWidth > part.clientWidth + 1) problems.push(`cut: ${name(part)}`);
    for (const [other, next] of boxes.slice(at + 1).filter(([other]) => !part.contains(other))) {
      const shared = (from, to) => Math.min(box[to], next[to]) - Math.max(box[from], next[from]) > 1;
      if (shared("left", "right") && shared("top", "bottom")) problems.push(`${name(part)} overlaps ${name(other)}`);
    }
  }
  return problems;
})()
