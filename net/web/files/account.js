// The reader's token: kept by the tab, sent as a header, and never put into an address, a cookie or the page.

const [TOKEN, SIGNED_IN, LOGIN] = ["token", "signed-in", "login"].map((name) => `nomadctl${PREFIX}-${name}`);
const tabs = new BroadcastChannel(TOKEN);
const token = () => sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN) ?? "";
const forget = () => [sessionStorage, localStorage].forEach((storage) => storage.removeItem(TOKEN));

function keep(secret, stay) {
  forget();
  (stay ? localStorage : sessionStorage).setItem(TOKEN, secret);
  localStorage.setItem(SIGNED_IN, "1");
}

// A new tab asks the others for the token. Signing out reloads them all, which also ends their logs and terminals.
tabs.onmessage = ({ data }) => {
  if (data.ask && token()) tabs.postMessage({ token: token() });
  if (data.out) {
    forget();
    removeAllDrafts();
    location.reload();
  }
  if (data.token && !token()) {
    sessionStorage.setItem(TOKEN, data.token);
    show();
  }
};

async function restoreToken() {
  // A tab that was asleep or elsewhere has missed the sign-out.
  if (!localStorage.getItem(SIGNED_IN)) return forget();
  if (token()) return;
  tabs.postMessage({ ask: true });
  await sleep(100);
}

handlers.signOut = () => {
  if (!confirmLeaving()) return;
  forget();
  removeAllDrafts();
  localStorage.removeItem(SIGNED_IN);
  tabs.postMessage({ out: true });
  location.assign(address("/ui/settings/tokens"));
};

// Sends a request to this agent, for the region of the page. Anything but success is thrown, with its status.
async function request(path, options = {}, secret = token()) {
  const headers = secret ? { "X-Nomad-Token": secret } : {};
  // An id with ".." in it would be redirected to another endpoint, whose answer must not pass for a page.
  const response = await fetch(address(path, ["region"]), { ...options, headers, cache: "no-store", redirect: "error" });
  if (response.ok) return response;
  // A conflict answers with the stored variable, which is not for an error message.
  const conflict = response.status === 409 && "It already exists, is locked, or was changed by someone else. Reload to see it.";
  throw Object.assign(new Error(conflict || (await response.text()) || response.statusText), { status: response.status });
}

const call = async (method, path, body) => JSON.parse((await (await request(path, { method, body: JSON.stringify(body) })).text()) || "null");
const get = async (path, signal) => (await request(path, { signal })).json();
const afterSignIn = () => (location.pathname.includes("/ui/settings") ? address("/ui/") : location.href);

handlers.signIn = async (form) => {
  const { token: typed, method, stay } = Object.fromEntries(new FormData(form));
  const login = method && (await call("POST", "/v1/acl/login", { AuthMethodName: method, LoginToken: typed.trim() }));
  const secret = login ? login.SecretID : typed.trim();
  await request("/v1/acl/token/self", {}, secret);
  keep(secret, stay);
  form.reset();
  go(afterSignIn());
};

handlers.beginLogin = async (button) => {
  const nonce = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const asked = { AuthMethodName: button.dataset.method, ClientNonce: nonce, RedirectURI: address("/ui/settings/tokens", []) };
  const { AuthURL } = await call("POST", "/v1/acl/oidc/auth-url", asked);
  sessionStorage.setItem(LOGIN, JSON.stringify({ asked, page: afterSignIn(), stay: $("[name=stay]").checked }));
  location.assign(AuthURL);
};

// Takes a one-time secret out of the address at once, and exchanges it for a token.
async function finishLogin() {
  const url = new URL(location.href);
  const { ott, code, state, iss, error, error_description } = Object.fromEntries(url.searchParams);
  if (!ott && !state) return;
  const begun = state && JSON.parse(sessionStorage.getItem(LOGIN));
  for (const name of ["ott", "code", "state"]) url.searchParams.delete(name);
  history.replaceState(null, "", begun?.page ?? url);
  sessionStorage.removeItem(LOGIN);
  if (ott) return keep((await call("POST", "/v1/acl/token/onetime/exchange", { OneTimeSecretID: ott })).Token.SecretID);
  if (!begun || error) throw new Error(begun ? (error_description ?? error) : "it was not started in this tab");
  keep((await call("POST", "/v1/acl/oidc/complete-auth", { ...begun.asked, Code: code, State: state, Iss: iss })).SecretID, begun.stay);
}
