// What is wrong with the structure of a page. This includes closed dialogs, which the accessibility tree leaves out.
[
  $$("h1").length !== 1 && `${$$("h1").length} main headings`,
  $("table:not(:has(th))") && "a table has no heads",
  $$("[role=status], [aria-live=polite]").length !== 1 && "not exactly one place for polite messages",
  $("[role=log]:not([aria-live=off])") && "a log is read aloud",
  ...$$("dialog, dialog :is(button, input:not([type=hidden]), select, textarea)")
    .filter((one) => !one.ariaLabel && !one.labels?.length && !(one.matches("button") && one.textContent))
    .map((one) => `no name: ${one.outerHTML.slice(0, 80)}`),
].filter(Boolean)
