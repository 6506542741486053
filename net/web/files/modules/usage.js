// Charts of CPU and memory usage. They begin when the page is opened and cover up to two minutes.

/** @import { Stats } from "./types.js" */
/** @import { Widget } from "./widgets.js" */
import { get } from "./api.js";
import { dataOf, find, findAll } from "./dom.js";
import { poll } from "./widgets.js";

const SAMPLE_INTERVAL_MS = 2000;
const MAX_SAMPLES = 61;
const MIB = 1024 * 1024;

// The chart's view box, and the room that its line needs at the top and the bottom.
const WIDTH = 60;
const HEIGHT = 100;
const MARGIN = 3;

/** @type {Widget} */
export function usageCharts(root, signal) {
  const [cpuChart, memoryChart] = findAll(".figure", root).map((figure) => new Chart(figure));

  async function sample() {
    /** @type {Stats} */
    const stats = await get(dataOf(root, "source"), signal);
    const usage = stats.ResourceUsage;
    const memory = usage ? usage.MemoryStats?.RSS || usage.MemoryStats?.Usage : stats.Memory?.Used;

    cpuChart.add(usage?.CpuStats?.TotalTicks ?? stats.CPUTicksConsumed ?? 0);
    memoryChart.add((memory ?? 0) / MIB);
  }

  return poll(sample, {
    signal,
    intervalMs: SAMPLE_INTERVAL_MS,
    onError(message) {
      for (const reading of findAll("b", root)) {
        reading.textContent = "–";
        reading.title = message;
      }
    },
  });
}

class Chart {
  #figure;
  /** @type {number[]} Newest first. */
  #samples = [];

  /** @param {HTMLElement} figure */
  constructor(figure) {
    this.#figure = figure;
  }

  /** @param {number} value */
  add(value) {
    this.#samples = [value, ...this.#samples].slice(0, MAX_SAMPLES);

    const figure = this.#figure;
    const points = this.#points().join(" ");
    find("b", figure).textContent = `${value.toFixed(value < 10 ? 1 : 0)} ${dataOf(figure, "unit")}`;
    find("polyline", figure).setAttribute("points", points);
    find("polygon", figure).setAttribute("points", `${WIDTH},${HEIGHT} ${points} 0,${HEIGHT}`);
  }

  #points() {
    // The samples so far fill the whole width; a single one is drawn as a level line.
    const values = this.#samples.length > 1 ? this.#samples : [this.#samples[0], this.#samples[0]];
    const top = Math.max(1, Number(dataOf(this.#figure, "limit")), ...values);

    return values.map((value, age) => {
      const x = WIDTH - (WIDTH * age) / (values.length - 1);
      const y = HEIGHT - MARGIN - ((HEIGHT - 2 * MARGIN) * value) / top;
      return `${x},${y}`;
    });
  }
}
