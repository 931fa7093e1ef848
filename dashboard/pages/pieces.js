// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Which pieces of a distributed job failed, and which still run?
import { html } from '../base.js';
import { askTasks, usePolled } from '../api.js';
import { Empty, Section, State, Trouble } from '../parts.js';
import { causeOf, count, hasEnded, took } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const pageSize = 50;

/** The states of each tab, by its name in the counts of a job. @type {Record<string, string[]>} */
const tabs = { failed: ['failed', 'timed_out'], running: ['running', 'leased'], succeeded: ['succeeded'], all: [] };

/** @param {{x: Json, item?: string}} props */
const Piece = ({ x, item }) => html`<tr>
  <td class="whole"><a href="#/tasks/${x.id}">piece ${x.piece ?? 0}</a></td><td><${State} state=${x.state} /></td>
  <td class="wide soft item">${item}</td><td class="wide num">${x.attempt}</td>
  <td class="num">${x.beganMs && x.state !== 'WAITING'
    && took((hasEnded(x.state) ? x.changedMs : Date.now()) - x.beganMs)}</td>
  <td class="cut soft" title=${causeOf(x)}><a href="#/tasks/${x.id}">
    ${causeOf(x) ?? x.result ?? [x.node && `on ${x.node}`, x.progress?.message].filter(Boolean).join(': ')}</a></td>
</tr>`;

/** @param {{job: Json, tab: string, after: string | null}} props */
function PiecePage({ job, tab, after }) {
  const query = new URLSearchParams([['limit', String(pageSize)], ...tabs[tab].map((x) => ['state', x])]);
  if (after) query.set('after', after);
  const [page, why] = usePolled(`v1/tasks/${job.id}/jobs?${query}`, hasEnded(job.state) ? 10_000 : 2000, askTasks);
  const first = `#/tasks/${job.id}?pieces=${tab}`;
  const items = job.spec?.split?.items;
  return html`<${Trouble} why=${why} />
    ${page?.tasks.length === 0 && html`<${Empty}>${page.next ? 'None among the pieces searched so far.' : 'None.'}<//>`}
    ${page?.tasks.length > 0 && html`<table><thead><tr><th>Piece</th><th>State</th>
      <th class="wide">${items && 'Item'}</th><th class="wide num">Attempts</th><th class="num">Took</th><th>Note</th>
      </tr></thead><tbody>${page?.tasks.map((/** @type {Json} */ x) => html`
        <${Piece} key=${x.id} x=${x} item=${items?.[x.piece ?? 0]} />`)}</tbody></table>`}
    ${(after || page?.next) && html`<footer class="tabs">${after && html`<a href=${first}>First page</a>`}
      ${page?.next && html`<a href="${first}&after=${page.next}">Next page</a>`}</footer>`}`;
}

/** Tab and page are in the address, so that Back returns to them. @param {{job: Json, query: URLSearchParams}} x */
export function Pieces({ job, query }) {
  const names = Object.keys(tabs);
  const tab = names.find((x) => x === query.get('pieces')) ?? (job.pieces.failed ? 'failed' : 'all');
  const after = query.get('after');
  return html`<${Section} title="Pieces" class="pieces" more=${html`<div class="tabs">${names.map((x) => html`
      <a href="#/tasks/${job.id}?pieces=${x}" aria-current=${x === tab ? 'true' : null}>
        ${x} <span class="soft">${count(job.pieces[x === 'all' ? 'count' : x])}</span></a>`)}</div>`}>
    <${PiecePage} key="${tab} ${after} ${job.attempt}" job=${job} tab=${tab} after=${after} /><//>`;
}
