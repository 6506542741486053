// Data that only a client has: resource usage, results of checks, and files.

const tableRow = (...cells) => element("tr", {}, ...cells.map((cell) => element("td", {}, cell)));

// Charts of the last two minutes, from when the page was opened.
widgets.usage = (place, signal) => {
  const samples = [];
  const sample = async () => {
    const { ResourceUsage: task, CPUTicksConsumed, Memory } = await get(place.dataset.source, signal);
    const memory = task ? task.MemoryStats?.RSS || task.MemoryStats?.Usage : Memory?.Used;
    samples.unshift([task?.CpuStats?.TotalTicks ?? CPUTicksConsumed ?? 0, (memory ?? 0) / 2 ** 20]);
    samples.splice(61);
    $$(".figure", place).forEach((figure, kind) => {
      const top = Math.max(1, figure.dataset.limit, ...samples.map((values) => values[kind]));
      // The samples so far fill the whole width; the first one is a level line.
      const drawn = samples.length > 1 ? samples : [...samples, ...samples];
      const points = drawn.map((values, age) => `${60 - (60 * age) / (drawn.length - 1)},${97 - (94 * values[kind]) / top}`).join(" ");
      $("b", figure).textContent = `${samples[0][kind].toFixed(samples[0][kind] < 10 ? 1 : 0)} ${figure.dataset.unit}`;
      $("polyline", figure).setAttribute("points", points);
      $("polygon", figure).setAttribute("points", `60,100 ${points} 0,100`);
    });
  };
  return poll(signal, 2000, sample, (error) => $$("b", place).forEach((value) => Object.assign(value, { textContent: "–", title: error.message })));
};

widgets.checks = (place, signal) => {
  const load = async () => {
    const checks = Object.values((await get(place.dataset.source, signal)) ?? {});
    const status = (word) => element("span", { className: `signed ${{ success: "ok", failure: "bad" }[word] ?? "wait"}` }, word);
    $("tbody", place).replaceChildren(...checks.map((check) => tableRow(status(check.Status), check.Check, check.Service, check.Output)));
    place.hidden = !checks.length;
  };
  return poll(signal, 3000, load, () => (place.hidden = true));
};

// The rows of a list take turns, so that together they hold one connection and ask at most ten times a second.
let checksTurn = Promise.resolve();

widgets.failingChecks = (place, signal) => {
  const load = async () => {
    for (const id of place.dataset.allocs.split(" ")) {
      if (signal.aborted || document.hidden) return;
      const checks = await get(`/v1/client/allocation/${id}/checks`, AbortSignal.timeout(2000)).catch(() => null);
      await sleep(100);
      const failing = Object.values(checks ?? {}).find((check) => check.Status === "failure");
      const textContent = failing && `check "${failing.Check}" fails in ${id.slice(0, 8)}: ${failing.Output.slice(0, 200)}`;
      if (failing) return Object.assign(place, { hidden: false, textContent });
    }
    place.hidden = true;
  };
  return poll(signal, 10000, () => (checksTurn = checksTurn.then(load, load)), () => (place.hidden = true));
};

const [MAX_ENTRIES, MAX_TEXT, MAX_IMAGE] = [1000, 256 << 10, 8 << 20];

function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${(bytes / 1024 ** power).toFixed(power && 1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

widgets.files = async (place, signal) => {
  const endpoint = (verb) => fill(place.dataset.source, { verb });
  const { IsDir, Size, ContentType, Name } = await get(endpoint("stat"), signal);
  if (IsDir) return listFiles(place, await get(endpoint("ls"), signal));
  Object.assign($("button", place), { hidden: false, textContent: `Download (${size(Size)})` });
  if (ContentType.startsWith("image/") && Size <= MAX_IMAGE) {
    const reader = Object.assign(new FileReader(), { onload: () => place.append(element("img", { src: reader.result, alt: Name })) });
    return reader.readAsDataURL(await (await request(endpoint("cat"), { signal })).blob());
  }
  if (!/^text|json/.test(ContentType)) return say(place, "This is not a text file.");
  $("pre", place).hidden = false;
  return followLog(place, { url: endpoint("stream"), tail: MAX_TEXT }, false, signal);
};

function listFiles(place, entries) {
  const rows = entries.sort((a, b) => b.IsDir - a.IsDir).slice(0, MAX_ENTRIES).map(({ Name, IsDir, Size, ModTime }) => {
    const link = element("a", { href: address(`${place.dataset.page}/${encodeURIComponent(Name)}`) }, IsDir ? `${Name}/` : Name);
    return tableRow(link, IsDir ? "" : size(Size), element("time", { dateTime: ModTime }));
  });
  $("tbody", place).append(...rows);
  $(".directory", place).hidden = !rows.length;
  writeTimes(place);
  say(place, rows.length < entries.length ? `The first ${rows.length} of ${entries.length} entries.` : rows.length ? "" : "This directory is empty.");
}
