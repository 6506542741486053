// A chart of one measure over time: axes, a line for its limit, marks for restarts, and the value under the pointer.

import { dataOf, find } from "./dom.js";
import { timeOfDay } from "./time.js";

/**
 * @typedef {object} Sample
 * @property {number} time In milliseconds.
 * @property {number} value
 * @property {string} event What else happened then, or an empty string.
 */
/** @typedef {{ samples: Sample[], eventTimes: number[], from: number, to: number, maxGapMs: number }} ChartData */

const MARGIN = { top: 14, right: 8, bottom: 20, left: 44 };
const PIXELS_PER_TIME_LABEL = 90;
const MINUTE_MS = 60_000;
const LABEL_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 720].map((minutes) => minutes * MINUTE_MS);

export class Chart {
  #figure;
  #svg;
  /** @type {ChartData} */
  #data = { samples: [], eventTimes: [], from: 0, to: 1, maxGapMs: 0 };
  #plot = { width: 0, height: 0, top: 1 };
  #cursor = svgElement("line", { class: "cursor" });
  /** @type {number | null} The pointer's distance from the left edge. */
  #pointer = null;

  /** @param {HTMLElement} figure */
  constructor(figure) {
    this.#figure = figure;
    this.#svg = find("svg", figure);
    this.#svg.onpointermove = (event) => this.#point(event.clientX - this.#svg.getBoundingClientRect().left);
    this.#svg.onpointerleave = () => this.#point(null);
    new ResizeObserver(() => this.draw(this.#data)).observe(this.#svg);
  }

  /** @param {ChartData} data */
  draw(data) {
    this.#data = data;
    if (data.samples.length === 0) {
      this.#svg.replaceChildren();
      this.#point(null);
      return;
    }

    const highest = Math.max(1, ...data.samples.map(({ value }) => value));
    const limit = Number(dataOf(this.#figure, "limit"));
    this.#plot = {
      width: Math.max(1, this.#svg.clientWidth - MARGIN.left - MARGIN.right),
      height: Math.max(1, this.#svg.clientHeight - MARGIN.top - MARGIN.bottom),
      top: roundUp(Math.max(highest, limit)),
    };

    const limitLine = limit > 0 ? [this.#level(limit, "limit")] : [];
    this.#svg.replaceChildren(
      ...this.#axes(),
      ...this.#lines(),
      ...limitLine,
      ...this.#events(),
      this.#cursor,
    );
    this.#point(this.#pointer);
  }

  /** @param {number} time */
  #x(time) {
    const { from, to } = this.#data;
    return MARGIN.left + (this.#plot.width * Math.max(0, time - from)) / (to - from);
  }

  /** @param {number} value */
  #y(value) {
    return MARGIN.top + this.#plot.height * (1 - value / this.#plot.top);
  }

  /**
   * @param {number} value
   * @param {string} name
   */
  #level(value, name) {
    const y = this.#y(value);
    return svgElement("line", {
      class: name,
      x1: MARGIN.left,
      x2: MARGIN.left + this.#plot.width,
      y1: y,
      y2: y,
    });
  }

  #axes() {
    const parts = [0, this.#plot.top / 2, this.#plot.top].flatMap((value) => [
      this.#level(value, "grid"),
      svgElement("text", { class: "value", x: MARGIN.left - 6, y: this.#y(value) }, String(value)),
    ]);

    const { from, to } = this.#data;
    const shortest = ((to - from) * PIXELS_PER_TIME_LABEL) / this.#plot.width;
    const step = LABEL_STEPS_MS.find((candidate) => candidate >= shortest) ?? to - from;
    for (let time = Math.ceil(from / step) * step; time < to - shortest / 8; time += step) {
      parts.push(svgElement("text", { x: this.#x(time), y: this.#y(0) + 12 }, timeOfDay(time).slice(0, 5)));
    }
    return parts;
  }

  /** The line breaks where there are no readings. */
  #lines() {
    /** @type {Sample[][]} */
    const runs = [];
    for (const [index, sample] of this.#data.samples.entries()) {
      if (index === 0 || sample.time - this.#data.samples[index - 1].time > this.#data.maxGapMs) {
        runs.push([]);
      }
      runs[runs.length - 1].push(sample);
    }

    return runs.flatMap((run) => {
      // The first point is repeated, so that a single one shows as a dot.
      const points = [run[0], ...run]
        .map(({ time, value }) => `${this.#x(time)},${this.#y(value)}`)
        .join(" ");
      const [start, end] = [run[0], run[run.length - 1]].map(({ time }) => `${this.#x(time)},${this.#y(0)}`);
      return [
        svgElement("polygon", { points: `${start} ${points} ${end}` }),
        svgElement("polyline", { points }),
      ];
    });
  }

  #events() {
    return this.#data.eventTimes.flatMap((time) => [
      svgElement("line", { class: "event", ...this.#vertical(time) }),
      svgElement("text", { class: "event", x: this.#x(time), y: MARGIN.top / 2 }, "↻"),
    ]);
  }

  /** @param {number} time */
  #vertical(time) {
    return { x1: this.#x(time), x2: this.#x(time), y1: MARGIN.top, y2: this.#y(0) };
  }

  /**
   * Shows the sample nearest to the pointer, or without one the last.
   * @param {number | null} pointer
   */
  #point(pointer) {
    this.#pointer = pointer;
    const distance = (/** @type {Sample} */ sample) => Math.abs(this.#x(sample.time) - (pointer ?? 0));
    const { samples } = this.#data;
    const sample =
      pointer === null ? samples.at(-1) : [...samples].sort((a, b) => distance(a) - distance(b))[0];

    const reading = find("b", this.#figure);
    reading.textContent = sample
      ? `${sample.value.toFixed(sample.value < 10 ? 1 : 0)} ${dataOf(this.#figure, "unit")}`
      : "–";
    this.#cursor.classList.toggle("shown", pointer !== null);
    if (!sample || pointer === null) return;

    setAttributes(this.#cursor, this.#vertical(sample.time));
    reading.textContent += ` at ${timeOfDay(sample.time)}${sample.event ? `, ${sample.event}` : ""}`;
  }
}

/**
 * Returns a number that is easy to read, as is its half.
 * @param {number} value
 */
function roundUp(value) {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 3, 4, 6, 8].find((factor) => factor * magnitude >= value) ?? 10) * magnitude;
}

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 */
function svgElement(tag, attributes, text = "") {
  const created = document.createElementNS("http://www.w3.org/2000/svg", tag);
  setAttributes(created, attributes);
  created.textContent = text;
  return created;
}

/**
 * @param {Element} owner
 * @param {Record<string, string | number>} attributes
 */
function setAttributes(owner, attributes) {
  for (const [name, value] of Object.entries(attributes)) owner.setAttribute(name, String(value));
}
