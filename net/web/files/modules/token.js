// The reader's token: kept by the tab, sent as a header, and never put into an address, a cookie or the page.

/** @import { Token } from "./types.js" */
import { PREFIX } from "./address.js";

export const TOKEN_KEY = `nomadctl${PREFIX}-token`;
const HOLDER_KEY = `nomadctl${PREFIX}-holder`;
/** Holds the ID of the session, which all tabs share from the first sign-in until a sign-out. */
const SESSION_KEY = `nomadctl${PREFIX}-signed-in`;
/** Versions before 0.4 store no holder, and give every session this ID. */
export const LEGACY_HOLDER = "1";

/** Returns the token's secret, or an empty string for an anonymous reader. */
export function token() {
  return sessionStorage.getItem(TOKEN_KEY) ?? localStorage.getItem(TOKEN_KEY) ?? "";
}

/** Identifies the session and the reader that the token belongs to; empty for an anonymous reader. */
export function holder() {
  return holderIn(sessionStorage) || holderIn(localStorage);
}

/**
 * Returns the holder of a new token, and starts a session if there is none. Each login yields another token, so a
 * reader who returns is recognised by its name and rights.
 * @param {Token} details
 */
export function joinSession({ Name, Policies, Roles }) {
  const session = localStorage.getItem(SESSION_KEY) ?? crypto.getRandomValues(new Uint32Array(2)).join("-");
  localStorage.setItem(SESSION_KEY, session);
  return `${session} ${JSON.stringify([Name, Policies, Roles])}`;
}

export function hasSession() {
  return localStorage.getItem(SESSION_KEY) !== null;
}

export function endSession() {
  forgetToken();
  localStorage.removeItem(SESSION_KEY);
}

/** @param {string} someHolder */
export function isInSession(someHolder) {
  return someHolder.split(" ")[0] === localStorage.getItem(SESSION_KEY);
}

/**
 * @param {string} secret
 * @param {string} newHolder
 * @param {Storage} storage
 */
export function storeToken(secret, newHolder, storage) {
  forgetToken();
  storage.setItem(HOLDER_KEY, newHolder);
  storage.setItem(TOKEN_KEY, secret);
}

export function forgetToken() {
  removeFrom(sessionStorage);
  removeFrom(localStorage);
}

export function forgetSignedOutToken() {
  for (const storage of [sessionStorage, localStorage]) {
    if (!isInSession(holderIn(storage))) removeFrom(storage);
  }
}

/** @param {Storage} storage */
function holderIn(storage) {
  return storage.getItem(TOKEN_KEY) ? (storage.getItem(HOLDER_KEY) ?? LEGACY_HOLDER) : "";
}

/** @param {Storage} storage */
function removeFrom(storage) {
  storage.removeItem(HOLDER_KEY);
  storage.removeItem(TOKEN_KEY);
}
