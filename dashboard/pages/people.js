// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// For admins: who may use the cluster, and the share and caps of each product.
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Empty, Section, Trouble } from '../parts.js';
import { bytes, count, gpus } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {string} held @param {string | number | undefined} cap @param {(x: any) => string} show */
const ofCap = (held, cap, show) => (cap === undefined ? held : `${held} of ${show(cap)}`);

/** @param {string | number | undefined} cap @param {(x: any) => string} show */
const capOrNone = (cap, show) => (cap === undefined ? html`<span class="soft">no cap</span>`
  : `at most ${show(cap)}`);

/** @param {{x: Json}} props */
const Product = ({ x: { name, held = {}, limits = {} } }) => html`<tr>
  <td><a href="#/tasks?product=${encodeURIComponent(name)}"><b>${name}</b></a></td>
  <td class="num">${limits.share ?? 1}</td>
  <td class="num whole">${ofCap(count(held.slots), limits.maxSlots, count)}</td>
  <td class="num whole">${ofCap(bytes((held.ramMib ?? 0) * 2 ** 20), limits.maxRamBytes, bytes)}</td>
  <td class="num whole">${ofCap(gpus(held.gpus, held.milliGpus), limits.maxGpus, count)}</td>
  <td class="num whole">${capOrNone(limits.maxWaiting, count)}</td>
  <td class="num whole">${capOrNone(limits.maxFileBytes, bytes)}</td></tr>`;

/** @param {{name: string, role?: string, row?: Json}} props */
const Person = ({ name, role, row = {} }) => html`<tr>
  <td><a href="#/tasks?owner=${encodeURIComponent(name)}"><b>${name}</b></a></td>
  <td>${role?.toLowerCase() ?? html`<span class="soft">${row.isRevoked ? 'revoked' : 'not joined'}</span>`}</td>
  <td>${row.products?.join(', ')}</td><td>${row.account}</td></tr>`;

/** @param {{reply: Json}} props */
function PeopleTable({ reply: { people = [], roles = {} } }) {
  const rows = new Map(people.map((/** @type {Json} */ x) => [x.name, x]));
  const roleOf = new Map(Object.entries(roles));
  const names = [...new Set([...rows.keys(), ...roleOf.keys()])].sort();
  if (!names.length) return html`<${Empty}>Nobody has a credential or a token.<//>`;
  return html`<div class="wrap"><table>
    <thead><tr><th>Name</th><th>Role</th><th>Products</th><th>Unix account</th></tr></thead>
    <tbody>${names.map((x) => html`<${Person} key=${x} name=${x} role=${roleOf.get(x)} row=${rows.get(x)} />`)}</tbody>
  </table></div>`;
}

/** @returns {unknown} The page. */
export function People() {
  const [people, why] = usePolled('v1/people', 10_000);
  const [products, productsWhy] = usePolled('v1/products', 3000);
  return html`<main><${Trouble} why=${why ?? productsWhy} />
    <${Section} title="Shares and caps" more=${html`<span>'coppice product set' changes them</span>`}>
      <div class="wrap"><table><thead><tr><th>Product</th>
        ${['Share', 'Slots', 'Memory', 'GPUs', 'Unfinished tasks', 'Files'].map((x) => html`<th class="num">${x}</th>`)}
      </tr></thead><tbody>${products?.products?.map((/** @type {Json} */ x) => html`
        <${Product} key=${x.name} x=${x} />`)}</tbody></table></div><//>
    <${Section} title="People" more=${html`<span>'coppice invite' adds one</span>`}>
      ${people && html`<${PeopleTable} reply=${people} />`}<//></main>`;
}
