// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the pieces of a distributed job, with a tab for each state.
import { html, useMemo } from '../base.js';
import { askTasks, usePolled } from '../api.js';
import { Section, State, TaskLink, Trouble } from '../parts.js';
import { linkWith } from '../route.js';
import { Pager, Tab, Table } from '../table.js';
import { compareTexts, count, hasEnded } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const pageSize = 50;

/** The task states that each tab lists. The keys match a job's piece counts. @type {Record<string, string[]>} */
const tabs = {
  failed: ['failed', 'timed_out'], running: ['running', 'leased'], succeeded: ['succeeded'], skipped: ['skipped'],
  all: [],
};

/** Maximum number of pieces in a sorted list. Sorting happens in the browser, which must load them all first. */
const maxSorted = 10_000;

/** Returns the row of a piece by columns. An item that is no row is one cell. @param {Json} x @returns {Json} */
function cellsOf({ item }) {
  try {
    const row = JSON.parse(item);
    if (Object.getPrototypeOf(row) === Object.prototype) return row;
  } catch {
    // It is plain text.
  }
  return item ? { Item: item } : {};
}

/** @param {unknown} x */
const textOf = (x) => (typeof x === 'string' ? x : JSON.stringify(x) ?? '');

/**
 * Pieces that have no value in the column come last.
 * @param {Json[]} pieces @param {string} order "result" or "item.COLUMN", with a minus before it for the reverse.
 */
function sortPieces(pieces, order) {
  const key = order.replace(/^-/, '');
  const sign = key === order ? 1 : -1;
  const valueOf = (/** @type {Json} */ x) => textOf(key === 'result' ? x.result : x.cells[key.slice('item.'.length)]);
  const sorted = pieces.filter(valueOf).sort((a, b) => sign * compareTexts(valueOf(a), valueOf(b)));
  return sorted.concat(pieces.filter((x) => !valueOf(x)));
}

/** @param {Json[]} rows @param {string} order @returns {import('../table.js').Column[]} */
function columnsOf(rows, order) {
  const sorter = (/** @type {string} */ key, /** @type {string} */ name) => html`<a title="Sort"
    href=${linkWith({ order: order === key ? `-${key}` : key })}>
    ${name}${order === key && ' ↑'}${order === `-${key}` && ' ↓'}</a>`;
  const names = [...new Set(rows.flatMap((x) => Object.keys(x.cells)))];
  return [
    [html`<a href=${linkWith({ order: '' })}>Piece</a>`,
      (x) => html`<${TaskLink} x=${x}>${x.pieceName ?? `piece ${x.piece ?? 0}`}<//>`, 'name'],
    ['State', (x) => html`<${State} of=${x.shown} />`],
    ...names.map((name) => /** @type {import('../table.js').Column} */ ([sorter(`item.${name}`, name),
      (x) => html`<span title="${name}: ${textOf(x.cells[name])}">${textOf(x.cells[name])}</span>`, 'soft item'])),
    ['Attempts', (x) => (x.reusedFrom ? 'reused' : x.attempt), 'wide num'],
    ['Took', (x) => x.shown.took, 'num'],
    [sorter('result', 'Result'), (x) => html`<a href="#/tasks/${x.id}" title=${x.shown.note}>
      ${[x.node && `on ${x.node}`, x.shown.note].filter(Boolean).join(': ')}</a>`, 'cut soft'],
  ];
}

/** @param {{job: Json, tab: string, after: string | null, order: string}} props */
function PiecePage({ job, tab, after, order }) {
  const limit = order ? maxSorted : pageSize;
  const query = new URLSearchParams([['limit', String(limit)], ...tabs[tab].map((x) => ['state', x])]);
  if (after && !order) query.set('after', after);
  const period = hasEnded(job.state) || order ? 10_000 : 2000;
  const [page, why] = usePolled(`v1/tasks/${job.id}/jobs?${query}`, period, askTasks);
  // In a sorted list, *after* is a number of pieces, and otherwise an id.
  const end = Number(after) + pageSize;
  const all = useMemo(() => {
    const pieces = page?.tasks.map((/** @type {Json} */ x) => ({ ...x, cells: cellsOf(x) })) ?? [];
    return order ? sortPieces(pieces, order) : pieces;
  }, [page, order]);
  if (!page) return html`<${Trouble} why=${why} />`;
  const rows = order ? all.slice(end - pageSize, end) : all;
  const next = order ? end < all.length && end : page.next;
  return html`<${Trouble} why=${why} />
    <${Table} columns=${columnsOf(rows, order)} rows=${rows}
      empty=${page.next ? 'None among the pieces searched so far.' : 'None.'} />
    ${order && page.next && html`<p class="trouble">Only the first ${count(all.length)} pieces are sorted.</p>`}
    <${Pager} isFirst=${!after} next=${next && { pieces: tab, after: next }} />`;
}

/** @param {{job: Json, query: URLSearchParams}} props */
export function Pieces({ job, query }) {
  const names = Object.keys(tabs).filter((x) => x !== 'skipped' || job.pieces.skipped);
  const tab = names.find((x) => x === query.get('pieces')) ?? (job.pieces.failed ? 'failed' : 'all');
  return html`<${Section} title="Pieces" class="pieces" more=${html`<div class="tabs">${names.map((x) => html`
      <${Tab} to=${{ pieces: x }} isOn=${x === tab}>
        ${x} <span class="soft">${count(job.pieces[x === 'all' ? 'count' : x])}</span><//>`)}</div>`}>
    <${PiecePage} job=${job} tab=${tab} after=${query.get('after')} order=${query.get('order') ?? ''} /><//>`;
}
