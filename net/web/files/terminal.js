// Commands in tasks: the terminal, whose screen the client emulates, and the output of job actions.

// Opens a session, and returns the function that sends to it. On a WebSocket the token goes in the first message.
function openSession(path, signal, onOutput, onEnd) {
  const [decoder, queue] = [new TextDecoder(), []];
  let [outcome, flush] = ["", null];
  const receive = ({ stdout, stderr, exited, result, error }) => {
    const bytes = (stdout ?? stderr)?.data;
    if (bytes) onOutput(decoder.decode(fromBase64(bytes), { stream: true }));
    if (exited || error) outcome = error ?? `Exited with code ${result.exit_code ?? 0}.`;
  };
  const end = (reason) => {
    flush = () => queue.splice(0);
    if (!signal.aborted) onEnd(outcome || reason || "The connection was lost.");
  };
  // Without a WebSocket, one request brings the output. Others carry the input, one at a time to keep its order.
  const overHttp = async () => {
    const post = (session) => request(`${path}&session=${session}`, { method: "POST", body: queue.splice(0).join("\n"), signal });
    const reader = (await post("")).body.pipeThrough(new TextDecoderStream()).getReader();
    // A session that has ended still has its exit code to tell.
    const giveUp = ({ status }) => status === 404 || reader.cancel().catch(String);
    let sent = Promise.resolve();
    for (let rest = "", piece; !(piece = await reader.read()).done; ) {
      const lines = (rest + piece.value).split("\n");
      rest = lines.pop();
      for (const frame of lines.map((line) => JSON.parse(line))) {
        if (!frame.session) receive(frame);
        else (flush = () => (sent = sent.then(() => queue.length && post(frame.session)).catch(giveUp)))();
      }
    }
  };
  const failed = ({ status, message }) => end(status === 405 ? "Upgrade the agents, or set the proxy up as in the manual." : message);
  const send = (frame) => queue.push(JSON.stringify(frame)) && flush?.();
  if (!("sockets" in document.body.dataset)) {
    // The caller's first frames go with the request that opens the session.
    Promise.resolve().then(overHttp).then(end, failed);
    return send;
  }
  const socket = new WebSocket(address(`${path}&ws_handshake=true`, ["region"]).replace(/^http/, "ws"));
  socket.onopen = () => {
    queue.unshift(JSON.stringify({ version: 1, auth_token: token() }));
    (flush = () => queue.splice(0).forEach((frame) => socket.readyState === 1 && socket.send(frame)))();
  };
  socket.onmessage = ({ data }) => receive(JSON.parse(data));
  socket.onclose = ({ reason }) => (flush || signal.aborted ? end(reason) : overHttp().then(end, failed));
  signal.addEventListener("abort", () => socket.close());
  return send;
}

handlers.runAction = ({ dataset }) => {
  const panels = JSON.parse(dataset.sessions).map(([title, path]) => {
    const [log, state] = [element("pre", { className: "source tail", tabIndex: 0 }), element("p", { className: "muted" }, "Running …")];
    const send = openSession(path, running.get($("#outputs")).signal, (text) => appendText(log, text), (text) => say(state, text));
    send({ stdin: { close: true } });
    return element("section", {}, element("h3", {}, title), log, state);
  });
  $("#outputs").prepend(...panels);
};

const CURSOR_KEYS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D", Home: "H", End: "F" };
const NUMBERED_KEYS = { Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21 };
const OTHER_KEYS = { Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b", F1: "\x1bOP", F2: "\x1bOQ", F3: "\x1bOR", F4: "\x1bOS" };
const SCROLLBACK = 1000;

// The bytes of a key that is not text; nothing for text, and for the keys that paste or leave the terminal.
function keyBytes({ key, ctrlKey, altKey, shiftKey, metaKey, isComposing }, modes) {
  if (metaKey || isComposing || (shiftKey && ["Tab", "Insert"].includes(key))) return "";
  if (CURSOR_KEYS[key]) return `\x1b${ctrlKey ? "[1;5" : modes.applicationKeys ? "O" : "["}${CURSOR_KEYS[key]}`;
  if (NUMBERED_KEYS[key]) return `\x1b[${NUMBERED_KEYS[key]}~`;
  if (ctrlKey && !altKey && /^[ a-uw-z[\\\]^_]$/.test(key)) return String.fromCharCode(key.charCodeAt(0) & 31);
  return altKey && !ctrlKey && /^[a-z.]$/.test(key) ? `\x1b${key}` : OTHER_KEYS[key];
}

function screenRow(spans) {
  const styled = ([text, flags, color, backgroundColor]) => {
    const span = element("span", { className: [...flags].join(" ") }, text);
    Object.assign(span.style, { color, backgroundColor });
    return span;
  };
  return element("div", {}, ...spans.map((span) => (Array.isArray(span) ? styled(span) : span)));
}

// Updates that arrive faster than they can be drawn are merged, so that a flood does not hold up the keys.
function queueScreen(screen, { rows, scrolled }) {
  const { queued } = screen;
  screen.queued = { rows: rows.map((row, at) => row ?? queued?.rows[at]), scrolled: [...(queued?.scrolled ?? []), ...scrolled].slice(-SCROLLBACK) };
  if (!queued) setTimeout(() => drawScreen(screen, screen.queued), (screen.restsUntil ?? 0) - performance.now());
}

function drawScreen(screen, { rows, scrolled }) {
  const began = performance.now();
  const [history, visible] = screen.children;
  const atEnd = screen.scrollHeight - screen.scrollTop - screen.clientHeight < 40;
  history.append(...scrolled.map(screenRow));
  for (const row of [...[...history.children].slice(0, -SCROLLBACK), ...[...visible.children].slice(rows.length)]) row.remove();
  rows.forEach((row, at) => row && (visible.children[at] ?? visible.appendChild(screenRow([]))).replaceWith(screenRow(row)));
  if (atEnd) screen.scrollTop = screen.scrollHeight;
  Object.assign(screen, { queued: null, restsUntil: performance.now() + 4 * (performance.now() - began) });
}

function screenSize(screen) {
  const probe = screen.appendChild(element("span", {}, "0".repeat(20)));
  const width = Math.floor((20 * screen.firstChild.clientWidth) / probe.getBoundingClientRect().width);
  probe.remove();
  return { width: Math.min(width, 500), height: Math.min(Math.floor(screen.clientHeight / parseFloat(getComputedStyle(screen).lineHeight)), 200) };
}

widgets.terminal = async (place, signal) => {
  const [screen, keyboard] = [$(".screen", place), $("textarea", place)];
  let [send, modes, session] = [() => {}, {}, new AbortController()];
  const type = (text) => send({ stdin: { data: toBase64(text) } });
  const resize = () => place.isConnected && send({ tty_size: screenSize(screen) });
  $("form", place).onsubmit = () => {
    session.abort();
    session = new AbortController();
    let pending = "";
    const receive = (text) => {
      say(place, (pending += text).startsWith("{") ? "Connected." : "The client must be upgraded first. Use 'nomadctl alloc exec'.");
      if (!pending.startsWith("{")) return session.abort();
      const lines = pending.split("\n");
      pending = lines.pop();
      for (const line of lines) queueScreen(screen, (modes = JSON.parse(line)));
    };
    const words = [...$("input", place).value.matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map(([word, double, single]) => double ?? single ?? word);
    const path = `${place.dataset.source}&command=${encodeURIComponent(JSON.stringify(words))}`;
    send = openSession(path, AbortSignal.any([signal, session.signal]), receive, (text) => say(place, text));
    resize();
    keyboard.focus();
  };
  keyboard.onkeydown = (event) => {
    if (!keyBytes(event, modes)) return;
    event.preventDefault();
    type(keyBytes(event, modes));
    screen.scrollTop = screen.scrollHeight;
  };
  const typed = ({ isComposing, inputType }) => {
    if (isComposing || !keyboard.value) return;
    const text = keyboard.value.replaceAll("\n", "\r").replaceAll("\x1b", "");
    type(modes.bracketedPaste && inputType === "insertFromPaste" ? `\x1b[200~${text}\x1b[201~` : text);
    keyboard.value = "";
  };
  for (const name of ["input", "compositionend"]) keyboard.addEventListener(name, typed);
  screen.onclick = () => getSelection().isCollapsed && keyboard.focus({ preventScroll: true });
  addEventListener("resize", resize, { signal });
};
