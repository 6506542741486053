// Entry point: loads the modules of this build from the folder that is named like this file.
//
// During an upgrade, a load balancer may send some of those requests to agents that do not have the build.
// Reloading gets past that, because every module that did arrive stays in the browser's cache.

const ATTEMPTS_KEY = "nomadctl-load-attempts";
const MAX_ATTEMPTS = 20;
const RETRY_DELAY_MS = 250;

/** @param {typeof import("./modules/main.js")} main */
function run(main) {
  sessionStorage.removeItem(ATTEMPTS_KEY);
  return main.start();
}

/** @param {unknown} error */
function retry(error) {
  const attempts = Number(sessionStorage.getItem(ATTEMPTS_KEY)) + 1;
  if (attempts < MAX_ATTEMPTS) {
    sessionStorage.setItem(ATTEMPTS_KEY, String(attempts));
    setTimeout(() => location.reload(), RETRY_DELAY_MS);
    return;
  }

  sessionStorage.removeItem(ATTEMPTS_KEY);
  const message = document.createElement("main");
  message.textContent = `The web interface could not be loaded. Reload to try again. (${error})`;
  document.querySelector("#page")?.append(message);
}

import(import.meta.url.replace(/\.js$/, "/main.js")).then(run, retry);
