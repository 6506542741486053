// The base of the script: addresses, elements, and the two tables through which pages reach it.

// What `data-click`, `data-input` and `data-submit` name: (element, event) => promise.
const handlers = { close: (button) => button.closest("dialog").close(), skip: () => $("#main").focus() };
// What `data-widget` names: (element, signal) => promise. A widget owns its element until the signal says that it is gone.
const widgets = {};

const $ = (selector, within = document) => within.querySelector(selector);
const $$ = (selector, within = document) => [...within.querySelectorAll(selector)];
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const query = () => new URLSearchParams(location.search);
const toBase64 = (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
const fromBase64 = (data) => Uint8Array.from(atob(data), (letter) => letter.charCodeAt(0));

// The path below which a proxy serves this agent.
const PREFIX = location.pathname.slice(0, location.pathname.indexOf("/ui/"));

// The icon is named relative to the first address, and must not move with later ones.
$("[rel=icon]").setAttribute("href", $("[rel=icon]").href);

// Turns a path of the agent into an address, and carries parameters of the current one over.
function address(path, carried = ["region", "namespace"]) {
  const url = new URL(path.startsWith("/") ? PREFIX + path : path, location.href);
  for (const [name, value] of query()) if (carried.includes(name) && !url.searchParams.has(name)) url.searchParams.set(name, value);
  return url.href;
}

// Makes an element. Strings among its children become text, never markup.
function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

function report(error) {
  $("#message p").textContent = error.message;
  $("#message").showModal();
}

function saveFile(name, blob) {
  const href = URL.createObjectURL(blob);
  element("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

// Repeats some work while the tab is visible, until the signal ends it.
async function poll(signal, ms, work, failed) {
  while (!signal.aborted) {
    if (!document.hidden) await work().catch(failed);
    await sleep(ms);
  }
}

// Browsers allow six connections to a host. Visible tabs tell each other how many they hold; later ones poll instead.
const census = new BroadcastChannel("nomadctl-connections");
const earlierTabs = new Map();
const streams = () => (document.hidden ? 0 : 1 + 2 * $$(".log:not([hidden])").length);
const announceStreams = () => census.postMessage([performance.timeOrigin, streams()]);
const isCrowded = () => [...earlierTabs.values()].reduce((sum, [count, until]) => sum + (until > Date.now() ? count : 0), streams()) > 4;
census.onmessage = ({ data: [opened, count] }) => {
  if (opened < performance.timeOrigin) earlierTabs.set(opened, [count, Date.now() + 25000]);
  else if (!document.hidden && count < 0) announceStreams();
};
census.postMessage([Infinity, -1]);
setInterval(announceStreams, 10000);
