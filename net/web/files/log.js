// Logs: lines from the agent that has them, as text. They never become markup.

const [MAX_LINES, MAX_CHARACTERS, TAIL_BYTES] = [5000, 1_000_000, 32768];
// A frame of the streaming endpoints: a flat JSON object.
const FRAME = /\s*\{(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^"}])*\}/gy;

// Drops colour codes and makes other escapes visible.
const printable = (text) => text.replace(/\x1b\[[\d;]*[mK]/g, "").replaceAll("\x1b", "␛");

// Adds text at the end of a log, and drops the oldest beyond the limits.
function appendText(log, text, className = "") {
  const atEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  const lines = printable(text.slice(-MAX_CHARACTERS)).split("\n").slice(-MAX_LINES);
  const weight = Math.max(lines.length - 1, Math.ceil((lines.join("\n").length * MAX_LINES) / MAX_CHARACTERS), 1);
  log.append(element("span", { className, weight }, lines.join("\n")));
  for (log.weight = (log.weight ?? 0) + weight; log.weight > MAX_LINES; ) log.weight -= log.removeChild(log.firstChild).weight;
  if (atEnd) log.scrollTop = log.scrollHeight;
}

async function* frames(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (let rest = "", piece; !(piece = await reader.read()).done; ) {
      const whole = (rest += piece.value).match(FRAME) ?? [];
      rest = rest.slice(whole.join("").length);
      yield* whole.map((frame) => JSON.parse(frame));
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

// Follows the end of a log or file. After a pause or a lost connection it goes on where it was, and marks what it missed.
function followLog(place, { url, stream, label, tail = TAIL_BYTES }, polled, signal) {
  const [log, decoder, ends] = [$("pre", place), new TextDecoder(), new Map()];
  let endsLine = true;
  const isPaused = () => document.hidden || $("#pause")?.checked;
  const read = async () => {
    if (isPaused()) return;
    const response = await request(`${url}&follow=${!polled && !isCrowded()}&origin=end&offset=${tail}`, { signal });
    say(place, "Following the end. New lines appear as they are written.");
    let received = 0;
    for await (const { Data = "", File, Offset, FileEvent } of frames(response)) {
      // Starting over now and then skips what a flood writes faster than it can be shown.
      if (isPaused() || (received += Data.length) > MAX_CHARACTERS / 2) return;
      if (FileEvent) ends.delete(File);
      const bytes = fromBase64(Data);
      const known = (ends.get(File) ?? 0) - (Offset ?? bytes.length) + bytes.length;
      if (!Data || known >= bytes.length) continue;
      ends.set(File, Offset);
      if (ends.size > 100) ends.delete(ends.keys().next().value);
      const text = (known < 0 ? "… " : "") + decoder.decode(bytes.subarray(Math.max(known, 0)), { stream: true });
      // Logs hold no times, so this is when the line got here.
      const prefix = ($("#times")?.checked ? `${absolute(serverTime()).slice(11, 19)} ` : "") + (label ?? "");
      appendText(log, prefix ? text.replace(/^(?=.)/gm, (_, at) => (at || endsLine ? prefix : "")) : text, stream);
      endsLine = text.endsWith("\n");
    }
  };
  return poll(signal, polled ? 2000 : 1000, read, (error) => say(place, error.message));
}

// The client searches the whole log; each match leads to its place.
async function findInLog(place, sources, signal) {
  let [count, more] = [0, false];
  say(place, "Searching …");
  for (const { url, page, label, stream } of sources) {
    const response = await request(`${url}&plain=true&find=${encodeURIComponent(place.dataset.find)}`, { signal });
    if (!response.headers.get("Content-Type").includes("json")) throw new Error("The client must be upgraded before its logs can be searched.");
    const { Matches, Truncated } = await response.json();
    const link = ({ Offset, Line }) => element("a", { className: stream, href: address(`${page}&at=${Offset}`) }, label, printable(Line));
    $("pre", place).append(...Matches.map(link));
    [count, more] = [count + Matches.length, Truncated];
    if (more) break;
  }
  say(place, `${count}${more ? " or more" : ""} found. Click a line to read on from there.`);
}

widgets.log = async (place, signal) => {
  const [sources, { find, at, window: length }] = [JSON.parse(place.dataset.sources), place.dataset];
  if (find) return findInLog(place, sources, signal);
  if (!at) return sources.forEach((source) => followLog(place, source, sources.length > 2, signal));
  let bytes = new Blob();
  for await (const { Data = "" } of frames(await request(`${sources[0].url}&origin=start&offset=${at}`, { signal }))) {
    if ((bytes = new Blob([bytes, fromBase64(Data)])).size >= length) break;
  }
  $("pre", place).textContent = printable(await bytes.slice(0, length).text());
  say(place, `${sources[0].stream} from byte ${Number(at).toLocaleString("en")}${bytes.size < length ? " to its end" : ""}`);
};

widgets.tail = async (place, signal) => {
  const read = async (type) => (await request(`${place.dataset.source}&plain=true&type=${type}&origin=end&offset=2000`, { signal })).text();
  // Either stream may hold the last words; the other must not hide them.
  const streams = [["stdout", await read("stdout")], ["stderr", await read("stderr")]].filter(([, text]) => text.trim());
  const lines = streams.flatMap(([name, text]) => [
    streams.length > 1 ? element("span", { className: "muted" }, `── ${name}\n`) : "",
    printable(text).trimEnd().split("\n").slice(-8 / streams.length).join("\n"),
    "\n",
  ]);
  place.replaceChildren(...(streams.length ? lines.slice(0, -1) : ["The task has logged nothing."]));
};

handlers.download = async ({ dataset }) => {
  saveFile(dataset.name, new Blob([await (await request(dataset.source)).blob()], { type: "application/octet-stream" }));
};
