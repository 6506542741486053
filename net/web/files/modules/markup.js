// The only place where text becomes markup. It must be given nothing but the HTML of the server's pages.

import { address } from "./address.js";
import { get } from "./api.js";
import { element, findAll, findOptional } from "./dom.js";
import { writeTimes } from "./time.js";

/** @type {{ createHTML(html: string): string }} */
const rules = { createHTML: (html) => html };
const policy = window.trustedTypes?.createPolicy("nomadctl", rules) ?? rules;

/**
 * Parses HTML from the server, and completes its links and times.
 * @param {string} html
 */
export function parseHtml(html) {
  const { content } = element("template", { innerHTML: policy.createHTML(html) });

  // The map has up to a thousand links, so paths are left alone unless they need a prefix, region or namespace.
  const arePathsComplete = address("/") === `${location.origin}/`;
  for (const link of findAll(arePathsComplete ? "a[href^='?']" : "a[href^='/'], a[href^='?']", content)) {
    link.href = address(link.getAttribute("href") ?? "");
  }

  writeTimes(content);
  return content;
}

/**
 * Fetches the part of another page that is meant to be embedded.
 * @param {string} route
 * @param {AbortSignal} [signal]
 */
export async function fetchExcerpt(route, signal) {
  /** @type {{ html: string }} */
  const { html } = await get(route, signal);
  return findOptional(".excerpt", parseHtml(html)) ?? "";
}
