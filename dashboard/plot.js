// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Plots over time with their limits and regenerations.
import Plot from './lib/uplot.js';
import { html, useEffect, useRef, useState } from './base.js';
import { Empty, Section } from './parts.js';
import { bytes, count, took } from './words.js';

// Sizes have ticks at powers of two.
const powers = Array.from({ length: 50 }, (_, i) => 2 ** i);

/// Reads colours from the style sheet, so that both themes work.
function colour(box, name) {
  box.style.color = `var(--${name})`;
  const x = getComputedStyle(box).color;
  box.style.color = '';
  return x;
}

/// Draws the lines of the ageing model: from its first measurement to the predicted end.
function drawEvidence(u, box, limit, cuts) {
  const { ctx, bbox } = u;
  const x = (t) => u.valToPos(t, 'x', true);
  const y = (v) => u.valToPos(v, 'y', true);
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  const line = (from, to, look, dash) => {
    ctx.beginPath();
    ctx.setLineDash(dash.map((n) => n * devicePixelRatio));
    ctx.strokeStyle = colour(box, look);
    ctx.lineWidth = 1.4 * devicePixelRatio;
    ctx.moveTo(...from);
    ctx.lineTo(...to);
    ctx.stroke();
  };
  if (limit) line([bbox.left, y(limit)], [bbox.left + bbox.width, y(limit)], 'bad', []);
  cuts.forEach((cut, i) => {
    if (!cut.isNow) line([x(cut.at), bbox.top], [x(cut.at), bbox.top + bbox.height], 'ok', [2, 3]);
    // Extend the line to the limit, or to the start of the next one.
    const left = Math.min(cut.left, (cuts[i + 1]?.at ?? Infinity) - cut.at);
    const at = (t) => [x(cut.at + t), y(cut.value + cut.perSecond * t)];
    if (cut.perSecond) line(at(-cut.seen), at(left), 'warn', [6, 4]);
  });
  ctx.restore();
}

const clockOf = (s) => new Date(s * 1000).toLocaleTimeString('en-GB');

/// @param times Unix times in seconds.
/// @param cuts When it was regenerated, and on what evidence.
export function TimePlot({ times, values, limit = 0, cuts = [], label, say = bytes, height = 210 }) {
  const box = useRef();
  const state = useRef({});
  Object.assign(state.current, { limit, cuts });
  useEffect(() => {
    const x = box.current;
    const axis = {
      stroke: () => colour(x, 'soft'), grid: { stroke: () => colour(x, 'line'), width: 1 }, ticks: { show: false },
      font: '11px system-ui',
    };
    const showPoint = (p) => {
      const i = p.cursor.idx;
      x.dataset.at = i == null ? '' : `${clockOf(p.data[0][i])}  ${say(p.data[1][i])}`;
    };
    const u = new Plot({
      width: x.clientWidth,
      height,
      legend: { show: false },
      cursor: { y: false, points: { size: 6 } },
      scales: { y: { range: (_, low, high) => [0, Math.max(high, state.current.limit) * 1.08 || 1] } },
      series: [{}, { stroke: () => colour(x, 'run'), width: 1.6, points: { show: false } }],
      axes: [
        { ...axis, values: (_, xs) => xs.map(clockOf), space: 90 },
        { ...axis, values: (_, ys) => ys.map((v) => say(v)), size: 62, incrs: say === bytes ? powers : undefined }],
      hooks: {
        draw: [(p) => drawEvidence(p, x, state.current.limit, state.current.cuts)],
        setCursor: [showPoint],
      },
    }, [[], []], x);
    state.current.plot = u;
    const watcher = new ResizeObserver(() => u.setSize({ width: x.clientWidth, height }));
    watcher.observe(x);
    return () => {
      watcher.disconnect();
      u.destroy();
    };
  }, []);
  useEffect(() => { state.current.plot.setData([times, values]); }, [times, values, cuts.length]);
  return html`<div class="plot" ref=${box} role="img" aria-label=${label}></div>`;
}

const lineOf = (at, vital) => ({
  at,
  value: vital?.value ?? 0,
  perSecond: (vital?.growthPerHour ?? 0) / 3600,
  seen: vital?.seenS ?? 0,
  left: vital?.leftS ?? 0,
});

/// Returns what the ageing model saw when each regeneration began, earliest first.
const cutsOf = (rows, name, instance) => rows
  .filter((x) => (x.instance ?? 0) === instance && x.steps?.length)
  .map((x) => lineOf(x.steps[0].atMs / 1000, x.evidence?.find((y) => y.name === name)))
  .reverse();

const saying = { B: bytes, ms: took };
const recent = 600;

/// Plots the vitals of a node or service, one at a time.
/// @param cuts Its regenerations, latest first.
/// @param limit Limit of the memory, if the ageing model has none.
export function History({ series = [], cuts = [], limit = 0 }) {
  const [chosen, choose] = useState('memory');
  const [long, setLong] = useState(false);
  const nameOf = (x) => `${x.vital.name}${x.instance ? ` ${x.instance}` : ''}`;
  const x = series.find((y) => nameOf(y) === chosen) ?? series[0];
  if (!x) return html`<${Section} title="Measurements"><${Empty}>There are none yet.<//><//>`;
  const { vital, instance = 0 } = x;
  const from = long ? 0 : Math.max(0, x.atS.length - recent / 2);
  const times = x.atS.slice(from);
  const lines = cutsOf(cuts, vital.name, instance).filter((y) => y.at >= times[0]);
  if (vital.growthPerHour) lines.push({ ...lineOf(times.at(-1), vital), isNow: true });
  const tab = (name, isOn, f) => html`<button class="link" aria-pressed=${isOn} onClick=${f}>${name}</button>`;
  const cap = vital.limit || (vital.name === 'memory' ? limit : 0);
  // A distant limit, such as the memory of the machine, would press the line to the axis.
  const most = cap === limit || cap < 10 * Math.max(...x.values.slice(from)) ? cap : 0;
  return html`<${Section} title=${nameOf(x)} more=${html`<span class="choice">
      ${series.map((y) => tab(nameOf(y), y === x, () => choose(nameOf(y))))} |
      ${tab('10 minutes', !long, () => setLong(false))}${tab('a day', long, () => setLong(true))}</span>`}>
    <${TimePlot} key=${nameOf(x)} times=${times} values=${x.values.slice(from)} limit=${most} cuts=${lines}
      say=${saying[vital.unit] ?? count} label="${nameOf(x)} over time" />
    <p class="inside soft">Red: limit, if it is near. Dashed: predicted ageing. Green: regenerations.</p><//>`;
}
