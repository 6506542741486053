// Signing in and out, in all tabs at once.

/** @import { Token } from "./types.js" */
import { PREFIX, address } from "./address.js";
import { post, request } from "./api.js";
import { dataOf, find, findOptional } from "./dom.js";
import { confirmLeaving, removeAllDrafts, removeDraftsUnless } from "./draft.js";
import { navigate } from "./navigation.js";
import { showPage } from "./page.js";
import { sleep } from "./time.js";
import {
  LEGACY_HOLDER,
  TOKEN_KEY,
  endSession,
  forgetSignedOutToken,
  forgetToken,
  hasSession,
  holder,
  isInSession,
  joinSession,
  storeToken,
  token,
} from "./token.js";

/**
 * What a tab remembers while the reader is at the OIDC provider.
 * @typedef {object} PendingLogin
 * @property {Record<string, string>} asked The parameters with which the login began.
 * @property {string} page The address to return to.
 * @property {boolean} stay Whether to stay signed in.
 */

const PENDING_LOGIN_KEY = `nomadctl${PREFIX}-login`;
const SIGN_IN_PATH = "/ui/settings/tokens";
const TAB_REPLY_TIMEOUT_MS = 100;

const otherTabs = new BroadcastChannel(TOKEN_KEY);

/** Asks the other tabs for the token if this one has none, and answers them from now on. */
export async function shareToken() {
  otherTabs.onmessage = receiveFromTab;

  // A tab that was asleep or on another site may have missed a sign-out.
  forgetSignedOutToken();
  removeDraftsUnless(isInSession);

  if (hasSession() && !token()) {
    otherTabs.postMessage({ ask: true });
    await sleep(TAB_REPLY_TIMEOUT_MS);
  }
}

/** @param {HTMLFormElement} form */
export async function signIn(form) {
  const entered = find("input#token", form).value.trim();
  const jwtMethod = findOptional("select#method", form)?.value;
  const stay = wantsToStay();

  /** @type {Token} */
  const { SecretID } = jwtMethod
    ? await post("/v1/acl/login", { AuthMethodName: jwtMethod, LoginToken: entered })
    : { SecretID: entered };
  // This throws if the token is not valid.
  const response = await request("/v1/acl/token/self", {}, SecretID);

  beginSession({ ...(await response.json()), SecretID }, { stay });
  form.reset();
  navigate(pageAfterSignIn());
}

export function signOut() {
  if (!confirmLeaving()) return;

  endSession();
  removeAllDrafts();
  otherTabs.postMessage({ out: true });
  location.assign(address(SIGN_IN_PATH));
}

/**
 * Sends the reader to an OIDC provider.
 * @param {HTMLElement} button
 */
export async function beginLogin(button) {
  const parameters = {
    AuthMethodName: dataOf(button, "method"),
    ClientNonce: crypto.getRandomValues(new Uint32Array(4)).join("-"),
    RedirectURI: address(SIGN_IN_PATH, []),
  };
  /** @type {{ AuthURL: string }} */
  const { AuthURL } = await post("/v1/acl/oidc/auth-url", parameters);

  /** @type {PendingLogin} */
  const pending = { asked: parameters, page: pageAfterSignIn(), stay: wantsToStay() };
  sessionStorage.setItem(PENDING_LOGIN_KEY, JSON.stringify(pending));
  location.assign(AuthURL);
}

/** Removes a one-time secret from the address at once, and exchanges it for a token. */
export async function finishLogin() {
  const url = new URL(location.href);
  const { ott, code, state, iss, error, error_description } = Object.fromEntries(url.searchParams);
  if (!ott && !state) return;

  /** @type {PendingLogin | null} */
  const pending = state ? JSON.parse(sessionStorage.getItem(PENDING_LOGIN_KEY) ?? "null") : null;
  sessionStorage.removeItem(PENDING_LOGIN_KEY);
  for (const name of ["ott", "code", "state"]) url.searchParams.delete(name);
  history.replaceState(null, "", pending?.page ?? url);

  if (ott) {
    /** @type {{ Token: Token }} */
    const exchanged = await post("/v1/acl/token/onetime/exchange", { OneTimeSecretID: ott });
    beginSession(exchanged.Token, { stay: false });
    return;
  }

  if (!pending) throw new Error("it was not started in this tab");
  if (error) throw new Error(error_description ?? error);
  /** @type {Token} */
  const issued = await post("/v1/acl/oidc/complete-auth", {
    ...pending.asked,
    Code: code,
    State: state,
    Iss: iss,
  });
  beginSession(issued, pending);
}

/** @param {MessageEvent<{ ask?: true, out?: true, token?: string, holder?: string }>} event */
function receiveFromTab({ data: message }) {
  if (message.ask && token()) {
    otherTabs.postMessage({ token: token(), holder: holder() });
  } else if (message.token && !token()) {
    storeToken(message.token, message.holder ?? LEGACY_HOLDER, sessionStorage);
    showPage();
  } else if (message.out) {
    forgetToken();
    removeAllDrafts();
    // Reloading also ends this tab's logs and terminals.
    location.reload();
  }
}

/**
 * @param {Token} details
 * @param {{ stay: boolean }} options
 */
function beginSession(details, { stay }) {
  storeToken(details.SecretID, joinSession(details), stay ? localStorage : sessionStorage);
  removeDraftsUnless((author) => author === holder());
}

function wantsToStay() {
  return find("input[name=stay]").checked;
}

function pageAfterSignIn() {
  return location.pathname.includes("/ui/settings") ? address("/ui/") : location.href;
}
