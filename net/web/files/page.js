// Pages: the server renders them; this finds the one for the address, shows it and keeps it current.

const trusting = { createHTML: (html) => html };
const policy = window.trustedTypes?.createPolicy("nomadctl", trusting) ?? trusting;

// The only place where text becomes markup. It is given nothing but what the server's page functions wrote.
function parse(html) {
  const { content } = element("template", { innerHTML: policy.createHTML(html) });
  // Paths need work only below a prefix, or to carry a region or namespace. A map has up to a thousand.
  const arePathsWhole = address("/") === `${location.origin}/`;
  for (const link of $$(arePathsWhole ? "a[href^='?']" : "a[href^='/'], a[href^='?']", content)) link.href = address(link.getAttribute("href"));
  writeTimes(content);
  return content;
}

// The part of another page that is meant to be shown elsewhere.
const excerpt = async (path, signal) => $(".excerpt", parse((await get(path, signal)).html)) ?? "";
const ALIASES = { "": "overview", csi: "storage", "access-control": "administration" };

// The route of the page that the address means. The paths are Nomad's, with job@namespace as one part.
function route() {
  const path = location.pathname.slice(`${PREFIX}/ui/`.length).replace(/\/$/, "");
  const [section, ...parts] = path.split("/");
  const to = (page, view, namespace) => {
    const chosen = { view: decodeURIComponent(view), namespace: namespace ?? query().get("namespace") ?? "*" };
    return `/v1/ui/${page}?${new URLSearchParams({ ...Object.fromEntries(query()), ...chosen })}`;
  };
  if (/^jobs\/run(\/|$)/.test(path)) return to("run", "");
  if (["jobs", "exec"].includes(section) && parts.length) {
    const [, id, namespace, view] = /^(.+)@([\w-]+)\/?(.*)$/.exec(parts.join("/")) ?? [0, parts[0], query().get("namespace"), parts.slice(1).join("/")];
    return to(`job/${id}`, section === "exec" ? `exec/${view}` : view, namespace?.replace("*", "") || "default");
  }
  if (["allocations", "clients"].includes(section) && parts.length) return to(`${section.slice(0, -1)}/${parts[0]}`, parts.slice(1).join("/"));
  return to(Object.hasOwn(ALIASES, section) ? ALIASES[section] : section, parts.join("/"));
}

// A page that keeps changing comes as frames: four bytes of length, then gzip. Of those that are there, the last counts.
async function* pagesOf(response) {
  if (response.headers.get("Content-Type").includes("json")) return yield response.json();
  const reader = response.body.getReader();
  for (let part, rest = new Uint8Array(); !(part = await reader.read()).done; ) {
    let [frame, end, before] = [null, 0, rest];
    rest = new Uint8Array(before.length + part.value.length);
    rest.set(before);
    rest.set(part.value, before.length);
    while ((end = 4 + rest.subarray(0, 4).reduce((sum, byte) => sum * 256 + byte, 0)) <= rest.length) {
      [frame, rest] = [rest.subarray(4, end), rest.subarray(end)];
    }
    if (frame) yield new Response(new Response(frame).body.pipeThrough(new DecompressionStream("gzip"))).json();
  }
}

let following = new AbortController();
let [shown, pointedAt, announcedAt] = ["", 0, 0];

// Shows the page of the address, and again whenever it changes, until the reader leaves or hides it.
async function show() {
  following.abort();
  const { signal } = (following = new AbortController());
  let [have, follow, failures, refused, leaderless, heard] = ["", "", 0, "", false, serverTime()];
  while (!signal.aborted && !document.hidden) {
    try {
      const wait = isCrowded() || failures ? "1ms" : leaderless ? "500ms" : "50s";
      const page = refused ? `/v1/ui/sign-in?why=${refused}` : route();
      const response = await request(`${page}&stale&index=1&wait=${wait}${follow}&have=${have}`, { signal });
      synchronise(response.headers.get("Date"));
      for await (const { title, html, hash, build } of pagesOf(response)) {
        // Rows do not move while the pointer is on its way to one.
        for (let tries = 0; have && tries < 20 && Date.now() - pointedAt < 500; tries++) await sleep(100);
        if (signal.aborted) return;
        if (html) draw(title, html, location.pathname + query().get("region") + refused);
        $("#holder")?.replaceChildren(decodeURIComponent(response.headers.get("X-Token-Name") || "Your token"));
        [have, failures, leaderless] = [hash, 0, response.headers.get("X-Nomad-KnownLeader") === "false"];
        // A server of another build may not know the parameter, and would put it into its links.
        follow = import.meta.url.includes(build) ? "&follow=true" : "";
        heard = serverTime() - Number(response.headers.get("X-Nomad-LastContact"));
        if (leaderless) setStatus("wait", "no leader", heard);
        else setStatus("ok", isCrowded() ? "every 5 s" : "live");
        reloadFor(build);
      }
      if (isCrowded()) await sleep(5000);
    } catch (error) {
      if (signal.aborted) return;
      if (error.status === 403 && !refused && !error.message.includes(" refused: ")) {
        [have, refused] = ["", await whyRefused()];
        continue;
      }
      if (!have) showFailure(error);
      else setStatus("bad", "no connection", heard);
      await sleep(Math.min(250 * ++failures, 2000));
    }
  }
}

let tokenEnded = false;

// Why a page was refused. A token that is no longer valid is forgotten, and the page is tried without it.
async function whyRefused() {
  if (!token()) return tokenEnded ? "ended" : "anonymous";
  tokenEnded = await request("/v1/acl/token/self?stale").then(() => false, ({ status }) => status < 500);
  if (!tokenEnded) return "denied";
  forget();
  return "";
}

// What was on the screen belongs to another address, and its buttons must not be pressed for this one.
function showFailure(error) {
  if (shown === location.pathname + query().get("region")) return setStatus("bad", "no connection");
  const main = element("main", { id: "main" }, element("h1", {}, "This page cannot be shown"), element("p", {}, error.message));
  ($("#main") ?? $("#page noscript")).replaceWith(main);
  shown = "";
  runWidgets();
}

// Says in the header whether the page is current. Screen readers are told at most every ten seconds.
function setStatus(kind, text, since) {
  Object.assign($("#live"), { className: kind, textContent: since ? `${text}, as of ${relative(since)}` : text });
  if (($("#announcement").textContent || "live") === text || Date.now() - announcedAt < 10000) return;
  [$("#announcement").textContent, announcedAt] = [text, Date.now()];
}

// A server of another build needs its own script. Reloads once for each, unless that would lose the reader's work.
function reloadFor(build) {
  if (import.meta.url.includes(build) || sessionStorage.getItem(build) || $("dialog[open], main textarea, .editor, input:focus")) return;
  sessionStorage.setItem(build, "reloaded");
  location.reload();
}

// A row that leaves takes its tick along, and the reader must not believe that it is still selected.
const countLostTicks = (more, tally = $("#lost-ticks")) => more && tally?.replaceChildren(Math.max(0, Number(tally.value) + more) || "");

function draw(title, html, place) {
  const isNew = place !== shown;
  if (isNew) $$("#main, body > dialog:not([id])").forEach((old) => old.remove());
  const [focused, ticked] = [document.activeElement, $$(".pick:checked")];
  updateChildren($("#page"), parse(html));
  countLostTicks(ticked.filter((box) => !box.isConnected).length);
  if (isNew && shown) scrollTo(0, 0);
  (isNew && shown ? $("#main") : focused).focus({ preventScroll: true });
  [shown, document.title] = [place, title];
  runWidgets();
  if (isNew) announceStreams();
}

// Returns false if the reader chose to stay with unsaved work.
function go(url, replace = url === location.href) {
  if (url !== location.href && !confirmLeaving()) return false;
  history[replace ? "replaceState" : "pushState"](null, "", url);
  show();
  return true;
}

widgets.label = async ({ dataset, style }) => Object.assign(style, { backgroundColor: dataset.ground, color: dataset.ink });

widgets.region = (place, signal) => {
  const load = async () => place.replaceChildren(await excerpt(`${place.dataset.source}&stale`, AbortSignal.timeout(4000)));
  return poll(signal, 5000, load, (error) => place.replaceChildren(element("p", { className: "card bad" }, `Not available: ${error.message}`)));
};
