// Times in the reader's zone, by the server's clock.

let ahead = 0;
const serverTime = () => Date.now() + ahead;

function synchronise(date) {
  // The header has whole seconds, so small differences are none.
  const difference = Date.parse(date) - Date.now();
  ahead = Math.abs(difference) > 2000 ? difference : 0;
}

// Swedish writes dates as ISO 8601 does.
const DIGITS = { year: "numeric", month: "2-digit", day: "2-digit", hour: "2-digit", minute: "2-digit", second: "2-digit" };
// Making a formatter is slow, so the first paint does not wait for one.
let formatter;
const absolute = (time) => (formatter ??= new Intl.DateTimeFormat("sv-SE", { ...DIGITS, timeZoneName: "shortOffset" })).format(time);
const UNITS = [[86400, "d"], [3600, "h"], [60, "min"], [1, "s"]];

function relative(time) {
  const seconds = (serverTime() - time) / 1000;
  const [length, unit] = UNITS.find(([length]) => Math.abs(seconds) >= 2 * length) ?? [];
  const span = `${Math.floor(Math.abs(seconds) / length)} ${unit}`;
  return !unit ? "just now" : seconds < 0 ? `in ${span}` : `${span} ago`;
}

function writeTimes(within, printing) {
  for (const place of $$("time", within)) {
    const time = new Date(place.dateTime);
    const text = printing || place.closest(".clock") ? absolute(time) : relative(time);
    if (place.textContent !== text) place.textContent = text;
    if (place.isConnected) place.title ||= `${absolute(time)} (${formatter.resolvedOptions().timeZone})`;
  }
}

setInterval(() => document.hidden || writeTimes(document), 1000);
addEventListener("beforeprint", () => writeTimes(document, true));
