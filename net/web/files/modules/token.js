// The reader's token: kept by the tab, sent as a header, and never put into an address, a cookie or the page.

import { PREFIX } from "./address.js";

export const TOKEN_KEY = `nomadctl${PREFIX}-token`;

/** Returns the token's secret, or an empty string for an anonymous reader. */
export function token() {
  return sessionStorage.getItem(TOKEN_KEY) ?? localStorage.getItem(TOKEN_KEY) ?? "";
}

/**
 * @param {string} secret
 * @param {Storage} storage
 */
export function storeToken(secret, storage) {
  forgetToken();
  storage.setItem(TOKEN_KEY, secret);
}

export function forgetToken() {
  sessionStorage.removeItem(TOKEN_KEY);
  localStorage.removeItem(TOKEN_KEY);
}
