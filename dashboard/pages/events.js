// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What happened, and who did it?
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Section, Trouble } from '../parts.js';
import { Filter, Pager, Tab, Table, pick } from '../table.js';
import { clock, date, day } from '../words.js';

const kinds = ['', 'action', 'registered', 'down', 'left', 'forgotten', 'drained', 'released', 'note', 'regeneration'];

/** @type {import('../table.js').Column[]} */
const columns = [
  ['When', (x) => html`<time title=${date(x.atMs)}>${day(x.atMs)} ${clock(x.atMs)}</time>`],
  ['What', (x) => (x.task ? html`<a href="#/tasks/${x.task}">${x.shown.note}</a>` : x.shown.note), 'long-text rest'],
  ['By', (x) => x.by, 'soft whole'],
];

/** @param {{query: URLSearchParams}} props */
export function Events({ query }) {
  const [page, why] = usePolled(`v1/events?limit=200&${pick(query, ['kind', 'text', 'node', 'before'])}`);
  const rows = page && (page.events ?? []).toReversed();
  return html`<main>
    <div class="tabs">${kinds.map((kind) => html`
      <${Tab} to=${{ kind }} isOn=${kind === (query.get('kind') ?? '')}>${kind || 'all'}<//>`)}
      <${Filter} query=${query} name="text" label="Filter" /><${Filter} query=${query} name="node" label="Node" /></div>
    <${Trouble} why=${why} />
    <${Section} title="Events" more=${html`<span>latest first</span>`}>
      <${Table} columns=${columns} rows=${rows} keyOf=${(x) => x.number} empty="No event matches." />
      <${Pager} isFirst=${!query.has('before')}
        next=${page?.hasEarlier && { before: rows.at(-1).number }} /><//></main>`;
}
