// Colour codes in a program's output. Eight colours and bold become classes; every other code is dropped or made visible.

import { element } from "./dom.js";

// eslint-disable-next-line no-control-regex -- Colour codes begin with the escape character.
const COLOUR_CODE = /\x1b\[([\d;]*)([mK])/g;
const COLOURS = ["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];
/** More changes of colour than this in one piece of output would slow the page down. */
const MAX_SPANS = 2000;

/**
 * Drops colour codes and makes other escape sequences visible.
 * @param {string} text
 */
export function printable(text) {
  return text.replace(COLOUR_CODE, "").replaceAll("\x1b", "␛");
}

/**
 * Returns a text in its colours. It starts without any.
 * @param {string} text
 * @returns {(Node | string)[]}
 */
export function coloured(text) {
  const parts = [];
  let style = { colour: "", weight: "" };
  let position = 0;
  /** @param {string} part */
  const styled = (part) => {
    const className = `${style.colour} ${style.weight}`.trim();
    return className ? element("span", { className }, printable(part)) : printable(part);
  };

  for (const { 0: code, 1: parameters, 2: command, index } of text.matchAll(COLOUR_CODE)) {
    if (parts.length >= MAX_SPANS) return [...parts, printable(text.slice(position))];
    if (index > position) parts.push(styled(text.slice(position, index)));
    if (command === "m") style = restyled(style, parameters);
    position = index + code.length;
  }
  return [...parts, styled(text.slice(position))];
}

/**
 * @param {{ colour: string, weight: string }} style
 * @param {string} parameters
 */
function restyled({ colour, weight }, parameters) {
  // The arguments of an extended colour are no codes of their own.
  const codes = parameters.replace(/\b[34]8;(?:5;\d+|2;\d+;\d+;\d+)/g, "39").split(";");
  for (const code of codes.map(Number)) {
    if (code === 0 || code === 39) colour = "";
    if (code === 0 || code === 22) weight = "";
    if (code === 1) weight = "ansi-bold";
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) colour = `ansi-${COLOURS[code % 10]}`;
  }
  return { colour, weight };
}
