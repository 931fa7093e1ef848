// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What was regenerated, on what evidence, and how long each phase took.
import { html } from '../base.js';
import { State, When } from '../parts.js';
import { Table } from '../table.js';
import { took } from '../words.js';

const tones = { UNDER_WAY: 'RUN', REGENERATED: 'OK', NOT_CURED: 'WARN', ROLLED_BACK: 'OFF', LOST: 'BAD' };
const most = 20;

const What = ({ x }) => (x.service ? html`<a href="#/services/${x.service}">${x.service}/${x.instance ?? 0}</a>
  <span class="soft"> on ${x.node}</span>` : html`node <a href="#/nodes/${x.node}">${x.node}</a>`);

const endOf = (x) => Number(x.endedMs) || Date.now();

const Phases = ({ x, x: { steps = [] } }) => html`<span class="phases">${steps.map(({ phase, atMs }, i) => {
  const ms = (steps[i + 1]?.atMs ?? endOf(x)) - atMs;
  return html`<i title="${phase.toLowerCase()} ${took(ms)}" style=${{ flexGrow: Math.max(1, ms) }}></i>`;
})}</span>`;

/** @type {import('../table.js').Column[]} */
const columns = [
  ['When', (x) => html`<${When} ms=${x.steps?.[0].atMs} />`],
  ['What', (x) => html`<${What} x=${x} />`],
  ['Outcome', ({ outcome = 'UNDER_WAY' }) => html`
    <${State} of=${{ tone: tones[outcome], state: outcome.toLowerCase().replace('_', ' ') }} />`],
  ['Phases', (x) => html`<${Phases} x=${x} />`, 'wide'],
  ['Took', (x) => took(endOf(x) - x.steps?.[0].atMs), 'num'],
  ['Evidence', (x) => x.reason || x.cause?.toLowerCase(), 'soft'],
];

export const Regenerations = ({ rows }) => html`<${Table} columns=${columns} rows=${rows.slice(0, most)}
  keyOf=${(x) => x.number} empty="None yet. Coppice finds by itself what wears out." />`;
