// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Plots the CPU, memory and GPU usage of a running task, which shows whether it is working or hanging.
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Ago, Section } from '../parts.js';
import { TimePlot } from '../plot.js';
import { bytes, date, processors, took, until } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/**
 * @typedef {object} Measure
 * @property {string} name
 * @property {string} current The current value, beside what the task has booked.
 * @property {number} limit
 * @property {(step: Json, ms: number) => number} valueOf
 * @property {(x: number) => string} format
 */

/** @param {Json} use A `LiveUsage`. @returns {Measure[]} */
function measuresOf({ cpus, bookedCpus, memoryBytes, bookedRamBytes, gpu }) {
  /** @type {Measure[]} */
  const all = [{
    name: 'Processors',
    current: `${processors(cpus)} of ${bookedCpus ?? 0} booked`,
    limit: bookedCpus ?? 0,
    valueOf: (step, ms) => Number(step.cpuMs ?? 0) / ms,
    format: processors,
  }, {
    name: 'Memory',
    current: `${bytes(memoryBytes)}${bookedRamBytes ? ` of ${bytes(bookedRamBytes)} booked` : ''}`,
    limit: Number(bookedRamBytes ?? 0),
    valueOf: (step) => Number(step.memoryBytes ?? 0),
    format: bytes,
  }];
  return !gpu ? all : all.concat({
    name: 'GPU load',
    current: `${gpu.percent ?? 0}%`,
    limit: 100,
    valueOf: (step) => step.gpuPercent ?? 0,
    format: (x) => `${x}%`,
  }, {
    name: 'GPU memory',
    current: `${bytes(gpu.memoryBytes)} of ${bytes(gpu.totalMemoryBytes)}`,
    limit: Number(gpu.totalMemoryBytes ?? 0),
    valueOf: (step) => Number(step.gpuMemoryBytes ?? 0),
    format: bytes,
  });
}

/** @param {{series: Json, measure: Measure}} props */
function MeasurePlot({ series: { beginMs, endMs, stepMs, steps }, measure }) {
  /** @type {number[]} */
  const ends = steps.map((/** @type {Json} */ _, /** @type {number} */ i) => (
    Math.min(Number(endMs), Number(beginMs) + (i + 1) * stepMs)));
  const values = ends.map((end, i) => measure.valueOf(steps[i], end - (ends[i - 1] ?? beginMs)));
  return html`<${TimePlot} times=${[beginMs, ...ends].map((x) => x / 1000)} values=${[values[0], ...values]}
    limit=${measure.limit} say=${measure.format} height=${150} label="${measure.name} over time" />`;
}

/** Shows the estimated end of a running attempt, and its deadline. @param {{task: Json}} props */
export const Outlook = ({ task: { estimatedEndMs, deadlineMs } }) => html`
  ${estimatedEndMs && html`<p class="soft" title=${date(estimatedEndMs)}>
    At this pace it ends ${until(estimatedEndMs)}.</p>`}
  ${deadlineMs && html`<p class=${Number(estimatedEndMs) > Number(deadlineMs) ? 'cause' : 'soft'}
    title=${date(deadlineMs)}>It times out ${until(deadlineMs)}.</p>`}`;

/** @param {{task: Json}} props A task that has *usage*. */
export function LiveUsage({ task: { id, usage } }) {
  const [series] = usePolled(`v1/tasks/${id}/usage`, 3000);
  const output = usage.outputMs ? html`last output <${Ago} ms=${usage.outputMs} /> ago` : 'no output so far';
  return html`<${Section} title="Usage"
      more=${html`<span>${took(Number(usage.cpuMs ?? 0))} of processor time, ${output}</span>`}>
    <div class="measures">${measuresOf(usage).map((x) => html`<div key=${x.name}>
      <p class="inside"><b>${x.name}</b> ${x.current}</p>
      ${series?.steps && html`<${MeasurePlot} series=${series} measure=${x} />`}</div>`)}</div><//>`;
}
