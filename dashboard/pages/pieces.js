// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the pieces of a distributed job, with a tab for each state.
import { html } from '../base.js';
import { askTasks, usePolled } from '../api.js';
import { Empty, Section, State, Trouble } from '../parts.js';
import { causeOf, compareTexts, count, hasEnded, took, whyNotRun } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const pageSize = 50;

/** The task states that each tab lists. The keys match a job's piece counts. @type {Record<string, string[]>} */
const tabs = {
  failed: ['failed', 'timed_out'], running: ['running', 'leased'], succeeded: ['succeeded'], skipped: ['skipped'],
  all: [],
};

/** Maximum number of pieces in a sorted list. Sorting happens in the browser, which must load them all first. */
const maxSorted = 10_000;

/** @param {{x: Json}} props */
const Piece = ({ x }) => html`<tr>
  <td class="whole"><a href="#/tasks/${x.id}">${x.pieceName ?? `piece ${x.piece ?? 0}`}</a></td>
  <td><${State} state=${x.state} /></td>
  <td class="soft item" title=${x.item}>${x.item}</td><td class="wide num">${x.reusedFrom ? 'reused' : x.attempt}</td>
  <td class="wide num">${x.beganMs && x.state !== 'WAITING' && x.state !== 'SKIPPED'
    && took((hasEnded(x.state) ? x.changedMs : Date.now()) - x.beganMs)}</td>
  <td class="cut soft" title=${causeOf(x)}><a href="#/tasks/${x.id}">
    ${causeOf(x) ?? x.result ?? whyNotRun(x)
      ?? [x.node && `on ${x.node}`, x.progress?.message].filter(Boolean).join(': ')}</a></td>
</tr>`;

/**
 * Sorts pieces by item or result. Pieces that have no such value come last.
 * @param {Json[]} pieces @param {string} order "item" or "result", with a minus before it for the reverse.
 */
function sortPieces(pieces, order) {
  const key = order.replace('-', '');
  const sign = key === order ? 1 : -1;
  const sorted = pieces.filter((x) => x[key]).sort((a, b) => sign * compareTexts(a[key], b[key]));
  return sorted.concat(pieces.filter((x) => !x[key]));
}

/** @param {{job: Json, tab: string, after: string | null, order?: string}} props */
function PiecePage({ job, tab, after, order }) {
  const limit = order ? maxSorted : pageSize;
  const query = new URLSearchParams([['limit', String(limit)], ...tabs[tab].map((x) => ['state', x])]);
  if (after && !order) query.set('after', after);
  const period = hasEnded(job.state) || order ? 10_000 : 2000;
  const [page, why] = usePolled(`v1/tasks/${job.id}/jobs?${query}`, period, askTasks);
  if (!page) return html`<${Trouble} why=${why} />`;
  // In a sorted list, *after* is a number of pieces, and otherwise an id.
  const end = Number(after) + pageSize;
  const rows = order ? sortPieces(page.tasks, order).slice(end - pageSize, end) : page.tasks;
  const next = order ? end < page.tasks.length && end : page.next;
  const base = `#/tasks/${job.id}?pieces=${tab}`;
  const first = order ? `${base}&order=${order}` : base;
  const sorter = (/** @type {string} */ key, /** @type {string} */ name) => html`<a title="Sort"
    href="${base}&order=${order === key ? '-' : ''}${key}" aria-current=${order?.endsWith(key) ? 'true' : null}>
    ${name}${order?.endsWith(key) && (order === key ? ' ↑' : ' ↓')}</a>`;
  return html`<${Trouble} why=${why} />
    ${!rows.length && html`<${Empty}>${page.next ? 'None among the pieces searched so far.' : 'None.'}<//>`}
    ${rows.length > 0 && html`<table><thead><tr><th><a href=${base}>Piece</a></th><th>State</th>
      <th>${page.tasks[0].item && sorter('item', 'Item')}</th><th class="wide num">Attempts</th>
      <th class="wide num">Took</th><th>${sorter('result', 'Result')}</th></tr></thead>
      <tbody>${rows.map((/** @type {Json} */ x) => html`<${Piece} key=${x.id} x=${x} />`)}</tbody></table>`}
    ${order && page.next && html`<p class="trouble">Only the first ${count(page.tasks.length)} pieces are sorted.</p>`}
    ${(after || next) && html`<footer class="tabs">${after && html`<a href=${first}>First page</a>`}
      ${next && html`<a href="${first}&after=${next}">Next page</a>`}</footer>`}`;
}

/** The URL holds the tab and the page, so Back restores them. @param {{job: Json, query: URLSearchParams}} x */
export function Pieces({ job, query }) {
  const names = Object.keys(tabs).filter((x) => x !== 'skipped' || job.pieces.skipped);
  const tab = names.find((x) => x === query.get('pieces')) ?? (job.pieces.failed ? 'failed' : 'all');
  const after = query.get('after');
  const order = query.get('order')?.match(/^-?(item|result)$/)?.[0];
  return html`<${Section} title="Pieces" class="pieces" more=${html`<div class="tabs">${names.map((x) => html`
      <a href="#/tasks/${job.id}?pieces=${x}" aria-current=${x === tab ? 'true' : null}>
        ${x} <span class="soft">${count(job.pieces[x === 'all' ? 'count' : x])}</span></a>`)}</div>`}>
    <${PiecePage} key="${tab} ${order ?? after} ${job.attempt}" job=${job} tab=${tab} after=${after}
      order=${order} /><//>`;
}
