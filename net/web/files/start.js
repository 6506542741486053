// Events: hands what the reader does to the handler that the page names, and shows the first page.

for (const type of ["click", "input", "submit"]) {
  addEventListener(type, async (event) => {
    if (type === "submit") event.preventDefault();
    const place = event.target.closest(`[data-${type}]`);
    if (!place || place.busy) return;
    const problem = type === "submit" && $(".error[role=alert]", place);
    // A second click while the first is under way does not repeat the change.
    place.busy = type !== "input";
    try {
      if (problem) problem.textContent = "";
      await handlers[place.dataset[type]](place, event);
    } catch (error) {
      if (problem?.isConnected) problem.textContent = error.message;
      else report(error);
    }
    place.busy = false;
  });
}

addEventListener("click", (event) => {
  const link = event.target.closest("a");
  if (!link?.href.startsWith(address("/ui/", [])) || link.target || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  $("dialog[open]")?.close();
  $(":popover-open")?.hidePopover();
  go(link.href);
});

// Puts the fields of a form into the address.
handlers.filter = async (form, event) => {
  form.latest = event;
  await sleep(event.target.type === "search" ? 150 : 0);
  if (form.latest !== event || !form.isConnected) return;
  const chosen = Object.entries({ ...Object.fromEntries([...query(), ...new FormData(form)]), page: "" });
  go(address(`?${new URLSearchParams(chosen.filter(([, value]) => value))}`), event.type === "input");
};

// What a page is about does not exist in another region or namespace, so this goes to the list of its section.
handlers.switchPlace = (_, { target }) => {
  const section = $("#sections [aria-current]")?.pathname.slice(PREFIX.length) ?? "/ui/";
  if (go(address(`${section}?${target.name}=${encodeURIComponent(target.value)}`))) $("#main").inert = true;
  else for (const option of target.options ?? []) option.selected = option.defaultSelected;
};

addEventListener("pointermove", ({ target }) => target.closest?.("#rows") && (pointedAt = Date.now()));
addEventListener("popstate", show);
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

await finishLogin().catch((error) => report(new Error(`The sign-in failed: ${error.message}`)));
await restoreToken();
// A page that nobody sees holds no connection.
for (const listener of [show, announceStreams]) document.addEventListener("visibilitychange", listener);
show();
