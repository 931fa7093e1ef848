// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// For admins: who may use the cluster, and the share and caps of each product.
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Section, Trouble } from '../parts.js';
import { Table } from '../table.js';
import { bytes, count, gpus } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {string} held @param {string | number | undefined} cap @param {(x: any) => string} show */
const ofCap = (held, cap, show) => (cap === undefined ? held : `${held} of ${show(cap)}`);

/** @param {string | number | undefined} cap @param {(x: any) => string} show */
const capOrNone = (cap, show) => (cap === undefined ? html`<span class="soft">no cap</span>`
  : `at most ${show(cap)}`);

/** @type {import('../table.js').Column[]} */
const productColumns = [
  ['Product', (x) => html`<a href="#/tasks?product=${encodeURIComponent(x.name)}"><b>${x.name}</b></a>`, 'name'],
  ['Share', (x) => String(x.limits?.share ?? 1), 'num'],
  ['Slots', (x) => ofCap(count(x.held?.slots), x.limits?.maxSlots, count), 'num'],
  ['Memory', (x) => ofCap(bytes((x.held?.ramMib ?? 0) * 2 ** 20), x.limits?.maxRamBytes, bytes), 'num'],
  ['GPUs', (x) => ofCap(gpus(x.held?.gpus, x.held?.milliGpus), x.limits?.maxGpus, count), 'num'],
  ['Unfinished tasks', (x) => capOrNone(x.limits?.maxWaiting, count), 'num'],
  ['Files', (x) => capOrNone(x.limits?.maxFileBytes, bytes), 'num'],
];

/** @type {import('../table.js').Column[]} */
const personColumns = [
  ['Name', (x) => html`<a href="#/tasks?owner=${encodeURIComponent(x.name)}"><b>${x.name}</b></a>`, 'name'],
  ['Role', (x) => x.state],
  ['Products', (x) => x.products?.join(', ')],
  ['Unix account', (x) => x.account],
];

/** @param {Json} reply A `PeopleReply`. */
const peopleIn = ({ people = [], states = {} }) => Object.keys(states).sort().map((name) => ({
  ...people.find((/** @type {Json} */ x) => x.name === name), name, state: states[name],
}));

/** @returns {unknown} The page. */
export function People() {
  const [people, why] = usePolled('v1/people', 10_000);
  const [products, productsWhy] = usePolled('v1/products', 3000);
  return html`<main><${Trouble} why=${why ?? productsWhy} />
    <${Section} title="Shares and caps" more=${html`<span>'coppice product set' changes them</span>`}>
      <${Table} columns=${productColumns} rows=${products?.products} /><//>
    <${Section} title="People" more=${html`<span>'coppice invite' adds one</span>`}>
      <${Table} columns=${personColumns} rows=${people && peopleIn(people)}
        empty="Nobody has a credential or a token." /><//></main>`;
}
