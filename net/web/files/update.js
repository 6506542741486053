// Updates: changes what is shown into what is to be shown, and leaves the rest alone, so that focus and selection survive.

function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeType !== Node.ELEMENT_NODE) {
    old.data = fresh.data;
  } else if (old.nodeName !== fresh.nodeName || old.hasAttribute("data-widget") || fresh.hasAttribute("data-widget")) {
    if (old.nodeName !== fresh.nodeName || JSON.stringify(old.dataset) !== JSON.stringify(fresh.dataset)) old.replaceWith(fresh);
  } else if (!old.matches(".error[role=alert]")) {
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const name of fresh.getAttributeNames()) if (old.getAttribute(name) !== fresh.getAttribute(name)) old.setAttribute(name, fresh.getAttribute(name));
    const { value } = fresh;
    updateChildren(old, fresh);
    // Filters follow the address, except while the reader is at them.
    if (old.matches("[data-input] :is(input, select):not(:focus)")) old.value = value;
  }
}

// A button is known by its label, so that the one under the pointer or in focus never turns into another.
const keyOf = (node) => node.id || (node.nodeName === "BUTTON" ? ` ${node.textContent}` : "");
const areAlike = (old, fresh) => old.nodeName === fresh?.nodeName && keyOf(old) === keyOf(fresh);

// A row that leaves is rewritten into one that comes, which is cheaper than a new one. Not if the reader may be using it.
const SPARE_ROW = "tr:not(:hover, :focus-within, :has(:checked, button, details, input:not(.pick)))";

// Most children are where they were, and need no search.
function updateChildren(old, fresh) {
  const [olds, freshes] = [[...old.childNodes], [...fresh.childNodes]];
  let done = 0;
  for (; done < olds.length && areAlike(olds[done], freshes[done]); done++) update(olds[done], freshes[done]);
  if (olds[done] || freshes[done]) rearrange(old, olds.slice(done), freshes.slice(done));
}

// Elements with a key keep their identity wherever they move; the others are matched in order.
function rearrange(parent, olds, freshes) {
  const wanted = new Set(freshes.map(keyOf));
  const leaving = olds.filter((child) => keyOf(child) && !wanted.has(keyOf(child)));
  leaving.forEach((child) => (child.matches(SPARE_ROW) ? child.removeAttribute("id") : child.remove()));
  const known = new Map(olds.map((child) => [keyOf(child), child]));
  let at = olds.find((child) => child.parentNode) ?? null;
  const dropWhile = (test) => {
    for (let dropped = at; at && test(); dropped = at) {
      at = at.nextSibling;
      dropped.remove();
    }
  };
  for (const child of freshes) {
    const same = keyOf(child) && known.get(keyOf(child));
    const found = same || (at && !keyOf(at) && at.nodeName === child.nodeName && (!keyOf(child) || at.nodeName === "TR") && at);
    known.delete(keyOf(child));
    if (same) dropWhile(() => !keyOf(at));
    if (found && found === at) at = at.nextSibling;
    else parent.insertBefore(found || child, at);
    if (found) update(found, child);
  }
  dropWhile(() => true);
}

const running = new Map();

// Starts the widgets that have appeared, and stops those that are gone.
function runWidgets() {
  for (const [place, controller] of running) if (!place.isConnected && running.delete(place)) controller.abort();
  for (const place of $$("[data-widget]").filter((place) => !running.has(place))) {
    running.set(place, new AbortController());
    widgets[place.dataset.widget]?.(place, running.get(place).signal).catch((error) => say(place, error.message));
  }
}

const say = (place, text) => (($("output", place) ?? place).textContent = text);
