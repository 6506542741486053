// Syntax colours for job files in HCL or JSON. It only splits text into spans, and never judges it.

import { element } from "./dom.js";

/** Longer texts stay plain, so that typing in them stays quick. */
const MAX_HIGHLIGHTED_LENGTH = 100_000;

/** Each group is named after the class of its tokens. */
const TOKEN = new RegExp(
  [
    /(?<comment>#.*|\/\/.*|\/\*[^]*?(?:\*\/|$))/,
    /(?<heredoc><<-?(?<marker>\w+)\n(?:[^]*?\n)??[ \t]*\k<marker>(?=\n|$))/,
    /(?<key>"(?:\\.|[^"\\\n])*"(?=\s?:))/,
    /(?<string>"(?:\\.|\$\{[^}\n]{0,200}\}|[^"\\\n])*"?)/,
    /(?<literal>\b(?:true|false|null|\d+(?:\.\d+)?)\b)/,
    /(?<word>[A-Za-z_][\w.-]*)/,
  ]
    .map((pattern) => pattern.source)
    .join("|"),
  "g",
);
const CLASSES = ["comment", "heredoc", "key", "string", "literal", "word"];
const LOOKAHEAD = 200;

/** @typedef {{ text: string, kind: string }} Token */

/**
 * Returns the tokens of each line. Those without a colour have an empty kind.
 * @param {string} text
 * @returns {Token[][]}
 */
export function tokenize(text) {
  /** @type {Token[][]} */
  const lines = [[]];
  /** @param {Token} token */
  function add(token) {
    for (const [index, part] of token.text.split("\n").entries()) {
      if (index > 0) lines.push([]);
      if (part) lines[lines.length - 1].push({ text: part, kind: token.kind });
    }
  }

  let position = 0;
  for (const match of text.length > MAX_HIGHLIGHTED_LENGTH ? [] : text.matchAll(TOKEN)) {
    add({ text: text.slice(position, match.index), kind: "" });
    position = match.index + match[0].length;
    const kind = CLASSES.find((name) => match.groups?.[name]) ?? "";
    const following = text.slice(position, position + LOOKAHEAD);
    add({ text: match[0], kind: kind === "word" ? kindOfWord(following) : kind });
  }
  add({ text: text.slice(position), kind: "" });
  return lines;
}

/** @param {Token[]} tokens */
export function renderTokens(tokens) {
  return tokens.map(({ text, kind }) => (kind ? element("span", { className: `code-${kind}` }, text) : text));
}

/**
 * Colours the text of an element, and numbers its lines.
 * @param {HTMLElement} root
 */
export function highlighted(root) {
  const lines = tokenize(root.textContent ?? "");
  root.replaceChildren();
  for (const [index, tokens] of lines.entries()) {
    const end = index < lines.length - 1 ? "\n" : "";
    root.append(element("span", { className: "numbered" }, ...renderTokens(tokens), end));
  }
}

/** @param {string} following */
function kindOfWord(following) {
  if (/^[ \t]*=(?!=)/.test(following)) return "key";
  return /^(?:[ \t]+"[^"\n]*")*[ \t]*\{/.test(following) ? "block" : "";
}
