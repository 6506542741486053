// Updates: changes what is shown into what is to be shown, and leaves the rest alone, so that focus and selection survive.

function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeType !== Node.ELEMENT_NODE) {
    old.data = fresh.data;
  } else if (old.nodeName !== fresh.nodeName || "widget" in old.dataset || "widget" in fresh.dataset) {
    if (old.nodeName !== fresh.nodeName || JSON.stringify(old.dataset) !== JSON.stringify(fresh.dataset)) old.replaceWith(fresh);
  } else if (!old.matches(".error[role=alert]")) {
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    const { value } = fresh;
    updateChildren(old, fresh);
    // Filters follow the address, except while the reader is at them.
    if (old.matches("[data-input] :is(input, select):not(:focus)")) old.value = value;
  }
}

// A button is known by its label, so that the one under the pointer or in focus never turns into another.
const keyOf = (node) => node.id || (node.nodeName === "BUTTON" ? ` ${node.textContent}` : "");

// Elements with a key keep their identity wherever they move; the others are matched in order.
function updateChildren(old, fresh) {
  const wanted = new Set([...fresh.children].map(keyOf));
  for (const child of [...old.children]) if (keyOf(child) && !wanted.has(keyOf(child))) child.remove();
  const known = new Map([...old.children].map((child) => [keyOf(child), child]));
  let at = old.firstChild;
  const dropWhile = (test) => {
    for (let dropped = at; at && test(); dropped = at) {
      at = at.nextSibling;
      dropped.remove();
    }
  };
  for (const child of [...fresh.childNodes]) {
    const found = keyOf(child) ? known.get(keyOf(child)) : at && !keyOf(at) && at.nodeName === child.nodeName && at;
    known.delete(keyOf(child));
    if (found && keyOf(child)) dropWhile(() => !keyOf(at));
    if (found && found === at) at = at.nextSibling;
    else old.insertBefore(found || child, at);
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
