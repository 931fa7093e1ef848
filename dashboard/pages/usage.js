// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The usage page: resource hours by product or owner, and by day.
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Bars, Section, Trouble } from '../parts.js';
import { linkWith } from '../route.js';
import { Tab, Table } from '../table.js';

/** @typedef {import('../words.js').Json} Json */
/** @typedef {{days: string, by: string, name: string, plot: string}} View */

/** @type {Record<string, string>} */
const columns = {
  slotHours: 'Slots', cpuHours: 'Processors used', ramGibHours: 'GiB booked', peakRamGibHours: 'GiB at peak',
  gpuHours: 'GPUs', lostSlotHours: 'Slots lost',
};
// The periods that the user can choose, in days.
const spans = ['7', '30', '180'];

/** @param {number} [x] */
const hours = (x = 0) => x.toLocaleString('en-GB', { maximumFractionDigits: x < 1 ? 3 : 1 });

/** @param {{view: View, days: Json[]}} props */
function Days({ view, days }) {
  const all = Array.from({ length: Number(view.days) + 1 }, (_, i) => {
    const name = new Date(Date.now() - i * 86_400_000).toISOString().slice(0, 10);
    return days.find((x) => x.name === name) ?? { name };
  }).reverse();
  const maxHours = Math.max(...all.map((x) => x[view.plot] ?? 0));
  const showsLoss = view.plot === 'slotHours';
  const bars = all.map((x) => ({
    all: (x[view.plot] ?? 0) / (maxHours || 1),
    bad: showsLoss ? (x.lostSlotHours ?? 0) / (maxHours || 1) : 0,
    title: `${x.name}: ${hours(x[view.plot])} h`,
  }));
  return html`<${Section} title="${columns[view.plot]}, by day"
      more=${html`<span>up to ${hours(maxHours)} h${showsLoss && '; red: lost'}</span>`}>
    <div class="inside"><${Bars} bars=${bars} label="Hours by day" />
      <p class="ends soft"><span>${all[0].name}</span><span>today (UTC)</span></p></div><//>`;
}

/** @type {import('../table.js').Column[]} */
const sumColumns = [
  ['Name', (x) => (x.name ? html`<a href=${linkWith({ name: x.name })}>${x.name}</a>` : 'no owner'), 'name'],
  ...Object.entries(columns).map(([plot, title]) => /** @type {import('../table.js').Column} */ ([
    title, (x) => html`<a href=${linkWith({ plot })}>${hours(x[plot])}</a>`, 'num'])),
];

/** @param {{query: URLSearchParams}} props */
export function Usage({ query }) {
  const view = {
    days: spans.find((x) => x === query.get('days')) ?? '30',
    by: query.get('by') === 'owner' ? 'owner' : 'product',
    name: query.get('name') ?? '',
    plot: Object.keys(columns).find((x) => x === query.get('plot')) ?? 'slotHours',
  };
  const asked = new URLSearchParams({ since: `${view.days}d`, by: view.by, [view.by]: view.name });
  const [usage, why] = usePolled(`v1/usage?${asked}`, 30_000);
  return html`<main class="usage">
    <div class="tabs">${['product', 'owner'].map((by) => html`
        <${Tab} to=${{ by, name: '' }} isOn=${by === view.by && !view.name}>all ${by}s<//>`)}
      ${spans.map((days) => html`<${Tab} to=${{ days }} isOn=${days === view.days}>${days} days<//>`)}</div>
    <${Trouble} why=${why} />
    ${usage && html`<${Days} view=${view} days=${usage.days ?? []} />
      <${Section} title="Hours by ${view.by}" more=${html`<span>choose a name or a number for the plot</span>`}>
        <${Table} columns=${sumColumns} rows=${usage.items ?? []}
          empty="Nothing has run in this time." /><//>`}</main>`;
}
