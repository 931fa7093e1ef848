// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Components shared by several pages.
import { html, useEffect, useRef } from './base.js';
import { isStale, useLive } from './api.js';
import { date, day, minute, toneOf, took } from './words.js';

/** @typedef {import('./words.js').Json} Json */

/** The state is shown by shape and word as well as by colour. @type {Record<string, string>} */
const shapes = {
  ok: 'M3 6.5 5.2 8.7 9.2 3.8', bad: 'M3.5 3.5l5 5M8.5 3.5l-5 5', run: 'M4.3 3.2 9 6l-4.7 2.8z',
  wait: 'M6 3.5V6l1.8 1.2', off: 'M3.5 6h5', warn: 'M6 3v3.6M6 8.7v.1', note: 'M6 5.4V9M6 3.2v.1',
};

/** @param {{tone: string}} props A key of `shapes`. */
export const Mark = ({ tone }) => html`
  <svg class="mark ${tone}" viewBox="0 0 12 12" aria-hidden="true">
    <circle cx="6" cy="6" r="5.5" /><path d=${shapes[tone] ?? ''} /></svg>`;

/** @param {{of?: Json, children?: unknown}} props *of* is a `Shown`. *children* replace its word. */
export const State = ({ of, children }) => html`
  <span class="state"><${Mark} tone=${toneOf(of)} />${children ?? of?.state}</span>`;

/// Time since *ms*, updated continuously.
export const Ago = ({ ms }) => {
  useLive();
  return Number(ms) ? html`<time title=${date(ms)}>${took(Date.now() - ms)}</time>` : html`<span>-</span>`;
};

/** @param {{percent?: number, tone?: string, label?: string}} props */
export const Bar = ({ percent = 0, tone = 'run', label }) => html`
  <span class="bar ${tone}" role="progressbar" aria-valuenow=${Math.round(percent)}
      aria-label=${label ?? 'done'}>
    <i style=${{ width: `${Math.min(100, percent)}%` }}></i></span>`;

/** A bar with its percentage. @param {{percent?: number, tone?: string, width?: string}} props */
export const Done = ({ percent = 0, tone, width }) => html`
  <span class="done" style=${width && { width }}><${Bar} percent=${percent} tone=${tone} />
    <span class="num">${Math.floor(percent)}%</span></span>`;

/// Slots of a node that are taken. Without a leader, that is unknown.
export const Taken = ({ node }) => html`<span class="done" style=${{ width: '100px' }}>
  <${Bar} percent=${100 * (node.usedSlots ?? 0) / (node.slots || 1)} label="slots in use" />
  <span class="soft">${isStale() ? '?' : node.usedSlots ?? 0}/${node.slots ?? 0}</span></span>`;

/// A line without axes; plot.js has plots with axes.
export function Spark({ values = [], limit = 0, label }) {
  if (values.length < 2) return html`<span class="spark"></span>`;
  const most = limit || 1.5 * Math.max(...values) || 1;
  const points = values.map((y, i) => {
    const x = (i / (values.length - 1)) * 96 + 2;
    return `${x.toFixed(1)},${(21 - (y / most) * 18).toFixed(1)}`;
  });
  return html`<svg class="spark" viewBox="0 0 100 22" preserveAspectRatio="none" role="img" aria-label=${label}>
    <polyline points=${points.join(' ')} /></svg>`;
}

/// Stacked bars, with a failed part each.
/// @param bars Each has *all*, *bad* and a *title*.
export function Bars({ bars, label }) {
  const most = Math.max(1, ...bars.map((x) => x.all));
  const size = (n) => ({ height: `${(100 * n) / most}%` });
  return html`<span class="bars" role="img" aria-label=${label}>${bars.map((x) => html`
    <i title=${x.title}><i class="bad" style=${size(x.bad)}></i><i class="ok" style=${size(x.all - x.bad)}></i></i>`)}
  </span>`;
}

export const Section = ({ title, more, children, ...rest }) => html`
  <section ...${rest}><header><h2>${title}</h2>${more}</header>${children}</section>`;

export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

export const Trouble = ({ why }) => why && html`
  <p class="trouble" role="alert"><${Mark} tone="bad" /> ${why.message}</p>`;

/** The cause of a failure, with a link to the output that belongs to it. @param {{of?: Json}} props */
export const Cause = ({ of }) => of?.cause && html`
  <a class="cause" href=${(of.causeId || of.id) && `#/tasks/${of.causeId || of.id}`}>${of.cause}</a>`;

/** A link to a task, run or job. @param {{x: Json, children: unknown}} props */
export const TaskLink = ({ x, children }) => html`<a href="#/tasks/${x.id}">${children}</a>`;

/** @param {{name?: string}} props */
export const NodeLink = ({ name }) => name && html`<a href="#/nodes/${name}">${name}</a>`;

/** @param {{ms: number | string}} props */
export const When = ({ ms }) => html`<time title=${date(ms)}>${day(ms)} ${minute(ms)}</time>`;

/** The columns for the last run of flows or triggers. @type {import('./table.js').Column[]} */
export const lastRunColumns = [
  ['Last run', ({ last, lastShown }) => (last
    ? html`<a href=${last.id && `#/tasks/${last.id}`}><${State} of=${lastShown} /></a>`
    : html`<span class="soft">none yet</span>`), 'whole'],
  ['Started', ({ last }) => last && html`<${When} ms=${last.beganMs ?? last.scheduledMs ?? last.endedMs} />`],
  ['Took', (x) => x.lastShown?.took, 'num'],
];

/// The title of a page, with its actions beside it.
export const Title = ({ children, actions, sub }) => {
  const text = useRef();
  useEffect(() => { document.title = `${text.current.textContent.trim()} - Coppice`; });
  return html`<div class="title"><div><h1 ref=${text}>${children}</h1>${sub && html`<p>${sub}</p>`}</div>
    <div class="actions">${actions}</div></div>`;
};
