// Live pages. The server renders them; this fetches the one for the current address and keeps it up to date.

/** @import { Page } from "./types.js" */
import { currentRoute, query } from "./address.js";
import { ApiError, hasStatus, isJson, messageOf, request } from "./api.js";
import { mustPoll } from "./connections.js";
import { findOptional } from "./dom.js";
import { pageFrames } from "./encoding.js";
import { serverTime, sleep, synchroniseClock } from "./time.js";
import { forgetToken, token } from "./token.js";
import { drawFailure, drawPage, setStatus, waitForPointer } from "./view.js";

/** @typedef {"anonymous" | "denied" | "ended"} Refusal */

const POLL_INTERVAL_MS = 5000;
const RETRY_STEP_MS = 250;
const MAX_RETRY_DELAY_MS = 2000;

let following = new AbortController();
let hasTokenEnded = false;

/** Shows the current page, and again whenever it changes, until the reader leaves or hides it. */
export function showPage() {
  following.abort();
  following = new AbortController();
  new PageFollower(following.signal).run();
}

class PageFollower {
  #signal;
  /** The hash of the version on the screen; empty until there is one. */
  #hash = "";
  /** @type {Refusal | null} Set while the sign-in form stands in for the page. */
  #refusal = null;
  #failures = 0;
  #hasLeader = true;
  #canStream = false;
  #currentAsOf = serverTime();

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
  }

  async run() {
    while (!this.#signal.aborted && !document.hidden) {
      try {
        await this.#fetchChanges();
        if (mustPoll()) await sleep(POLL_INTERVAL_MS);
      } catch (error) {
        if (!this.#signal.aborted) await this.#recover(error);
      }
    }
  }

  async #fetchChanges() {
    const route = this.#refusal ? `/v1/ui/sign-in?why=${this.#refusal}` : currentRoute();
    const follow = this.#canStream ? "&follow=true" : "";
    const path = `${route}&stale&index=1&wait=${this.#waitTime()}${follow}&have=${this.#hash}`;
    const response = await request(path, { signal: this.#signal });
    synchroniseClock(response);

    // Only a page that keeps changing comes as a stream.
    const versions = isJson(response) ? [await response.json()] : pageFrames(response);
    for await (const page of versions) {
      if (this.#hash) await waitForPointer();
      if (this.#signal.aborted) return;
      this.#show(page, response.headers);
    }
  }

  /** Returns how long the server may hold a request while the page does not change. */
  #waitTime() {
    if (mustPoll() || this.#failures > 0) return "1ms";
    return this.#hasLeader ? "50s" : "500ms";
  }

  /**
   * @param {Page} page
   * @param {Headers} headers
   */
  #show({ title = "", html, hash, build }, headers) {
    if (html) drawPage({ key: pageKey() + (this.#refusal ?? ""), title, html });
    findOptional("#holder")?.replaceChildren(decodeURIComponent(headers.get("X-Token-Name") || "Your token"));

    this.#hash = hash;
    this.#failures = 0;
    this.#hasLeader = headers.get("X-Nomad-KnownLeader") !== "false";
    this.#currentAsOf = serverTime() - Number(headers.get("X-Nomad-LastContact"));
    if (this.#hasLeader) {
      setStatus("ok", mustPoll() ? `every ${POLL_INTERVAL_MS / 1000} s` : "live");
    } else {
      setStatus("wait", "no leader", this.#currentAsOf);
    }

    const isOwnBuild = import.meta.url.includes(build);
    // A server of another build may not know the parameter `follow`, and would copy it into its links.
    this.#canStream = isOwnBuild;
    if (!isOwnBuild) reloadFor(build);
  }

  /** @param {unknown} error */
  async #recover(error) {
    // The agent's checks of host name and origin also answer with 403, but signing in is no remedy for those.
    const lacksPermission = hasStatus(error, 403) && !messageOf(error).includes(" refused: ");
    if (lacksPermission && !this.#refusal) {
      this.#hash = "";
      this.#refusal = await explainRefusal();
      return;
    }

    if (this.#hash) {
      setStatus("bad", "no connection", this.#currentAsOf);
    } else {
      drawFailure(pageKey(), messageOf(error));
    }
    this.#failures += 1;
    await sleep(Math.min(this.#failures * RETRY_STEP_MS, MAX_RETRY_DELAY_MS));
  }
}

/** Identifies the current page. Another filter or sort order does not make it a different one. */
function pageKey() {
  return `${location.pathname} ${query().get("region")}`;
}

/**
 * Finds out why a page was refused. A token that is no longer valid is forgotten.
 * @returns {Promise<Refusal | null>} `null` if the page is to be tried again, now without the token.
 */
async function explainRefusal() {
  if (!token()) return hasTokenEnded ? "ended" : "anonymous";

  try {
    await request("/v1/acl/token/self?stale");
    hasTokenEnded = false;
  } catch (error) {
    hasTokenEnded = error instanceof ApiError && error.status < 500;
  }
  if (!hasTokenEnded) return "denied";

  forgetToken();
  return null;
}

/**
 * Reloads to get the scripts of another build: once for each build, and not if the reader would lose work.
 * @param {string} build
 */
function reloadFor(build) {
  const isReaderBusy = findOptional("dialog[open], main textarea, .editor, input:focus");
  if (isReaderBusy || sessionStorage.getItem(build)) return;

  sessionStorage.setItem(build, "reloaded");
  location.reload();
}
