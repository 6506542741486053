// DOM diffing: changes only what differs from a new version of the page, so that focus and selection survive.

/** A row that the reader is not using. If it leaves, rewriting it is cheaper than inserting a new one. */
const REUSABLE_ROW = "tr:not(:hover, :focus-within, :has(:checked, button, details, input:not(.pick)))";

/**
 * Makes the children of `old` equal to those of `fresh`, from which it may take nodes.
 * @param {Node} old
 * @param {Node} fresh
 */
export function updateChildren(old, fresh) {
  const oldChildren = [...old.childNodes];
  const freshChildren = [...fresh.childNodes];

  // Most children are where they were, and need no search.
  const pairs = Math.min(oldChildren.length, freshChildren.length);
  let done = 0;
  while (done < pairs && areAlike(oldChildren[done], freshChildren[done])) {
    updateNode(oldChildren[done], freshChildren[done]);
    done += 1;
  }

  if (done < oldChildren.length || done < freshChildren.length) {
    rearrange(old, oldChildren.slice(done), freshChildren.slice(done));
  }
}

/**
 * @param {ChildNode} old
 * @param {ChildNode} fresh
 */
function updateNode(old, fresh) {
  if (old.isEqualNode(fresh)) return;

  if (old.nodeName !== fresh.nodeName) {
    old.replaceWith(fresh);
  } else if (old instanceof Element && fresh instanceof Element) {
    updateElement(old, fresh);
  } else {
    old.nodeValue = fresh.nodeValue;
  }
}

/**
 * @param {Element} old
 * @param {Element} fresh
 */
function updateElement(old, fresh) {
  // Scripts own the content of widgets and of error messages. A widget starts over if its parameters change.
  if (old.hasAttribute("data-widget") || fresh.hasAttribute("data-widget")) {
    if (parametersOf(old) !== parametersOf(fresh)) old.replaceWith(fresh);
    return;
  }
  if (old.matches(".error[role=alert]")) return;

  if (old.hasAttribute("data-reader-opens")) fresh.toggleAttribute("open", old.hasAttribute("open"));

  // A <select> loses its value when its options are taken.
  const value = isField(fresh) ? fresh.value : "";
  updateAttributes(old, fresh);
  updateChildren(old, fresh);

  // Filters follow the address, except while the reader is editing them.
  if (isField(old) && old.matches("[data-input] :not(:focus)")) old.value = value;
}

/**
 * @param {Element} old
 * @param {Element} fresh
 */
function updateAttributes(old, fresh) {
  for (const name of old.getAttributeNames()) {
    if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const name of fresh.getAttributeNames()) {
    const value = fresh.getAttribute(name) ?? "";
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
}

/**
 * Nodes with a key keep their identity wherever they move; the others are matched in order.
 * @param {Node} parent
 * @param {ChildNode[]} oldChildren
 * @param {ChildNode[]} freshChildren
 */
function rearrange(parent, oldChildren, freshChildren) {
  releaseLeaving(oldChildren, new Set(freshChildren.map(keyOf)));
  const byKey = new Map(oldChildren.filter(keyOf).map((child) => [keyOf(child), child]));

  // Everything before the cursor is up to date.
  let cursor = oldChildren.find((child) => child.parentNode) ?? null;
  for (const fresh of freshChildren) {
    let match = byKey.get(keyOf(fresh));
    if (match) {
      byKey.delete(keyOf(fresh));
      while (cursor && !keyOf(cursor)) cursor = removeAndAdvance(cursor);
    } else if (cursor && canRewrite(cursor, fresh)) {
      match = cursor;
    }

    if (match === cursor) {
      cursor = match.nextSibling;
    } else {
      parent.insertBefore(match ?? fresh, cursor);
    }
    if (match) updateNode(match, fresh);
  }

  while (cursor) cursor = removeAndAdvance(cursor);
}

/**
 * Removes the children whose key is no longer wanted. Reusable rows only lose their key.
 * @param {ChildNode[]} children
 * @param {Set<string>} wantedKeys
 */
function releaseLeaving(children, wantedKeys) {
  for (const child of children) {
    const key = keyOf(child);
    if (!key || wantedKeys.has(key)) continue;

    if (child instanceof Element && child.matches(REUSABLE_ROW)) {
      child.removeAttribute("id");
    } else {
      child.remove();
    }
  }
}

/** @param {ChildNode} node */
function removeAndAdvance(node) {
  const next = node.nextSibling;
  node.remove();
  return next;
}

/**
 * Returns what identifies a node among its siblings, or an empty string.
 * A button is known by its label, so that the one under the pointer or in focus never turns into another.
 * @param {Node} node
 */
function keyOf(node) {
  if (!(node instanceof Element)) return "";
  return node.id || (node.nodeName === "BUTTON" ? `button ${node.textContent}` : "");
}

/**
 * @param {Node} old
 * @param {Node} fresh
 */
function areAlike(old, fresh) {
  return old.nodeName === fresh.nodeName && keyOf(old) === keyOf(fresh);
}

/**
 * @param {Node} old
 * @param {Node} fresh
 */
function canRewrite(old, fresh) {
  return old.nodeName === fresh.nodeName && !keyOf(old) && (!keyOf(fresh) || old.nodeName === "TR");
}

/** @param {Element} widget */
function parametersOf(widget) {
  return widget instanceof HTMLElement ? JSON.stringify(widget.dataset) : "";
}

/** @param {Element} node */
function isField(node) {
  return node instanceof HTMLInputElement || node instanceof HTMLSelectElement;
}
