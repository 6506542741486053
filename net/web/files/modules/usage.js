// Usage over time: the readings that a client has kept, followed by those taken while the page is open.

/** @import { Stats, UsagePoint, UsageSeries } from "./types.js" */
/** @import { Widget } from "./widgets.js" */
import { get } from "./api.js";
import { Chart } from "./chart.js";
import { dataOf, findAll, findOptional, setOutput } from "./dom.js";
import { serverTime } from "./time.js";
import { poll } from "./widgets.js";

/** @typedef {{ time: number, values: Record<string, number | undefined>, event: string }} Reading */

const LIVE_INTERVAL_MS = 2000;
const SERIES_INTERVAL_MS = 10_000;
const MAX_LIVE_READINGS = 1800;
/** A young task fills the width of its chart, but is given at least this time. */
const MIN_RANGE_MS = 120_000;
const DEFAULT_RANGE_SECONDS = 3600;
const MIB = 1024 * 1024;

/** @type {Widget} */
export function usageCharts(root, signal) {
  const { live: livePath, series: seriesPath, task } = root.dataset;
  const charts = findAll(".figure", root).map((figure) => ({ figure, chart: new Chart(figure) }));
  const range = findOptional("select", root);
  const seconds = () => Number(range?.value ?? DEFAULT_RANGE_SECONDS);
  /** @type {Reading[]} */
  let kept = [];
  /** @type {Reading[]} */
  let live = [];
  let stepMs = LIVE_INTERVAL_MS;

  function draw() {
    const keptUntil = kept.at(-1)?.time ?? 0;
    const newer = live.filter(({ time }) => time > keptUntil);
    // Live readings lack shared memory, so they cannot continue the line of kept ones.
    const all = kept.length > 0 ? [...kept, ...newer.map(onlyCpu)] : newer;
    const readings = all.filter(({ time }) => time >= serverTime() - seconds() * 1000 - stepMs);
    const to = readings.at(-1)?.time ?? serverTime();
    const from = Math.min(readings[0]?.time ?? to, to - MIN_RANGE_MS);
    const eventTimes = readings.filter(({ event }) => event).map(({ time }) => time);
    setOutput(root, readings.length > 0 ? "" : "There are no readings from this time.");

    for (const { figure, chart } of charts) {
      const measure = dataOf(figure, "measure");
      const samples = readings
        .map(({ time, values, event }) => ({ time, value: values[measure] ?? NaN, event }))
        .filter(({ value }) => !Number.isNaN(value));
      if (samples.length > 0) figure.hidden = false;
      chart.draw({ samples, eventTimes, from, to, maxGapMs: 3 * stepMs });
    }
  }

  async function loadSeries() {
    /** @type {UsageSeries[]} */
    const all = await get(`${seriesPath}&since=${seconds()}s`, signal);
    const series = all.filter(({ Task }) => !task || Task === task);
    kept = sumOfTasks(series);
    stepMs = Math.max(LIVE_INTERVAL_MS, ...series.map(({ Step }) => Step * 1000));
    draw();
  }

  const onError = (/** @type {string} */ message) => setOutput(root, message);
  if (range) range.onchange = () => loadSeries().catch((error) => onError(error.message));
  if (seriesPath) poll(loadSeries, { signal, intervalMs: SERIES_INTERVAL_MS, onError });
  if (!livePath) return;

  const sample = async () => {
    live = [...live.slice(-MAX_LIVE_READINGS), liveReading(await get(livePath, signal))];
    draw();
  };
  poll(sample, { signal, intervalMs: LIVE_INTERVAL_MS, onError });
}

/**
 * Adds up the series of an allocation's tasks, which share their steps.
 * @param {UsageSeries[]} series
 * @returns {Reading[]}
 */
export function sumOfTasks(series) {
  /** @type {Map<number, UsagePoint[]>} */
  const steps = new Map();
  for (const point of series.flatMap(({ Points }) => Points)) {
    steps.set(point.Time, [...(steps.get(point.Time) ?? []), point]);
  }

  const readings = [...steps].map(([time, points]) => {
    const sum = (/** @type {keyof UsagePoint} */ key) =>
      points.reduce((total, point) => total + (point[key] ?? 0), 0);
    const gpus = points.flatMap(({ GPU }) => GPU ?? []);
    const values = {
      cpu: sum("Readings") > 0 ? sum("CPU") : undefined,
      memory: sum("MemoryMB"),
      gpu: gpus.length > 0 ? Math.max(...gpus) : undefined,
    };
    const restart = sum("Restarts") > 0 ? "restarted" : "";
    return { time: time / 1e6, values, event: sum("OOMKills") > 0 ? "killed for lack of memory" : restart };
  });
  return readings.sort((a, b) => a.time - b.time);
}

/**
 * @param {Reading} reading
 * @returns {Reading}
 */
function onlyCpu(reading) {
  return { ...reading, values: { cpu: reading.values.cpu } };
}

/**
 * @param {Stats} stats
 * @returns {Reading}
 */
function liveReading(stats) {
  const usage = stats.ResourceUsage;
  const memory = usage ? usage.MemoryStats?.RSS || usage.MemoryStats?.Usage : stats.Memory?.Used;
  const cpu = usage?.CpuStats?.TotalTicks ?? stats.CPUTicksConsumed ?? 0;
  return { time: serverTime(), values: { cpu, memory: (memory ?? 0) / MIB }, event: "" };
}
