// Keyboard shortcuts, the palette, and the settings in which shortcuts are changed or turned off.

const SETTINGS = "nomadctl-settings";
const settings = () => Object.fromEntries($$("#settings [name]").map(({ name, value }) => [name, value]));
const applySettings = ({ theme, density }) => (document.documentElement.className = `${theme} ${density}`);
for (const field of $$("#settings [name]")) field.value = JSON.parse(localStorage.getItem(SETTINGS))?.[field.name] ?? field.value;
applySettings(settings());

handlers.settings = () => $("#settings").showModal();
handlers.saveSettings = () => {
  localStorage.setItem(SETTINGS, JSON.stringify(settings()));
  applySettings(settings());
};

handlers.palette = () => {
  $("#palette input").value = "";
  $("#palette").showModal();
  return handlers.suggest($("#palette input"));
};

// Offers places first: tabs, sections and what the server finds. The actions of the page come last.
handlers.suggest = async (input) => {
  const text = input.value;
  const places = suggestions([...$$(".tabs a"), ...$$("#sections a")], text);
  const buttons = $$("main :is(.actions, td, #selection) > :is(button, .button)");
  const actions = suggestions(buttons.filter((button) => button.checkVisibility()), text);
  $("#palette > div").replaceChildren(places, actions);

  const found = await (input.search = text && excerpt(`/v1/ui/search?stale&q=${encodeURIComponent(text)}`).catch((error) => error.message));
  if (input.value === text) places.after(found);
};

// Lists the controls in whose label a word begins with the text.
function suggestions(controls, text) {
  const matches = (control) => ` ${control.textContent.toLowerCase()}`.includes(` ${text.toLowerCase()}`);
  const item = (control) => {
    const onclick = () => {
      $("#palette").close();
      // A few letters and Enter must not change the cluster, even where a click on the button would.
      if (control.dataset.click === "send") handlers.confirm(control);
      else control.click();
    };
    const about = control.closest("tr, .card")?.querySelector("h2, a")?.textContent ?? "";
    return element("li", {}, element("button", { onclick }, control.textContent), element("span", { className: "muted" }, about));
  };
  return element("ul", {}, ...controls.filter(matches).map(item));
}

// Moves the focus through the rows of a list.
function step(rows, by) {
  const next = rows[Math.max(0, rows.findIndex((row) => row.contains(document.activeElement)) + by)];
  (next?.querySelector("a, button") ?? next)?.focus();
}

$("#palette").onkeydown = async (event) => {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!by && !(event.key === "Enter" && event.target.value)) return;
  event.preventDefault();
  if (by) return step($$("#palette :is(input, li)"), by);
  await event.target.search;
  $("#palette li > *")?.click();
};

const commands = {
  filter: () => ($("main [type=search]") ? $("main [type=search]").focus() : handlers.palette()),
  next: () => step($$("tbody tr:has(a)", $("#rows") ?? document), 1),
  previous: () => step($$("tbody tr:has(a)", $("#rows") ?? document), -1),
  select: () => $("tr:focus-within .pick")?.click(),
  logs: () => ($("tr:focus-within a[href*='/logs']") ?? $("main a[href*='/logs']"))?.click(),
  pause: () => $("#pause")?.click(),
  up: () => $$(".path a").at(-1)?.click(),
  settings: handlers.settings,
};
let lastKey = "";

addEventListener("keydown", (event) => {
  if (event.defaultPrevented || $("dialog[open]") || settings().keys === "off") return;
  const [typing, modified] = [event.target.matches("input:not([type=checkbox]), select, textarea"), event.ctrlKey || event.metaKey];
  if (typing && event.key === "Escape") $("#main").focus({ preventScroll: true });
  // Letters that miss a field of an edited form are still meant as text.
  const editing = typing || (hasUnsavedWork() && editedForm.contains(event.target));
  const bound = (keys) => !editing && !modified && !event.altKey && $$("#settings input").find(({ value }) => value === keys)?.name;
  const name = modified && event.key === "k" ? "palette" : bound(`${lastKey} ${event.key}`) || bound(event.key);
  lastKey = name || typing ? "" : event.key;
  if (!name) return;
  event.preventDefault();
  (commands[name] ?? handlers[name] ?? (() => go(address(`/ui/${name}`))))();
});
