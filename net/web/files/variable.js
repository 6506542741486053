// The items of a variable, edited as rows or as JSON. The JSON field is what is sent.

widgets.items = async (place, signal) => {
  const [rows, json] = [$(".rows", place), $("[name=Items]", place)];
  const rowOf = ([key, value]) => {
    const row = document.importNode($("template", place).content.firstChild, true);
    // A text area changes line endings, so a value that was not edited is kept as it came.
    [row.children[0].value, row.children[1].value, row.original] = [key, value, value];
    row.children[1].oninput = () => delete row.original;
    return row;
  };
  const toRows = (items) => rows.replaceChildren(...Object.entries(items).map(rowOf));
  rows.oninput = () => {
    const items = [...rows.children].map(({ children: [key, value], original }) => [key.value, original ?? value.value]);
    const problem = ([key, value], at) => (key ? items.findIndex(([other]) => other === key) < at : value);
    items.forEach((item, at) => rows.children[at].firstChild.setCustomValidity(problem(item, at) ? "Each item needs a key of its own." : ""));
    json.value = JSON.stringify(Object.fromEntries(items.filter(([key]) => key)), null, 2);
  };
  const clicked = async ({ target }) => {
    say(place, "");
    if (target.matches(".add")) rows.append(rowOf(["", ""]));
    if (target.matches(".remove")) target.parentNode.remove();
    if (target.matches(".as-json")) toRows(JSON.parse(json.value));
    if (target.matches(".as-json")) [rows.hidden, json.hidden] = [target.checked, !target.checked];
    if (json.hidden) rows.oninput();
  };
  place.onclick = (event) => clicked(event).catch((error) => say(place, error.message));
  const stored = place.dataset.source ? await get(place.dataset.source, signal) : { Items: { "": "" }, ModifyIndex: 0 };
  $("[name=ModifyIndex]", place).value = stored.ModifyIndex;
  toRows(stored.Items ?? {});
  rows.oninput();
};
