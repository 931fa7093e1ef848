// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The table of all lists, with their tabs, filters and pages.
import { html } from './base.js';
import { Empty } from './parts.js';
import { linkWith, setFilter } from './route.js';

/** @typedef {import('./words.js').Json} Json */

/**
 * Heading, content of a cell, and classes. On a phone, the cells of a row wrap: "wide" ones are left out, and "num"
 * ones get their heading as a label.
 * @typedef {[unknown, (x: Json, index: number) => unknown, string?]} Column
 */

/** @type {Record<string, string>} */
const steps = { ArrowDown: 'next', j: 'next', ArrowUp: 'previous', k: 'previous' };

/** Moves the focus to the first link of another row. @param {Json} event */
function moveFocus(event) {
  if (!steps[event.key] || !event.target.matches('a')) return;
  event.preventDefault();
  event.target.closest('tr')[`${steps[event.key]}ElementSibling`]?.querySelector('a')?.focus();
}

/**
 * @param {{columns: (Column | false | undefined)[], rows?: Json[] | null, keyOf?: (x: Json) => unknown, empty?: string,
 *   below?: (x: Json) => unknown}} props Without *rows*, it is loading. *below* returns a line below a row.
 */
export function Table({ columns, rows, keyOf = (x) => x.id, empty, below }) {
  if (!rows) return null;
  if (!rows.length) return empty && html`<${Empty}>${empty}<//>`;
  const all = columns.filter((x) => x !== false && x !== undefined && x !== null);
  const row = (/** @type {Json} */ x, /** @type {number} */ i) => [
    html`<tr key=${keyOf(x) ?? i}>${all.map(([head, cell, look]) => html`
      <td class=${look} data-label=${(typeof head === 'string' && head) || null}>
        ${cell(x, i) || null}</td>`)}</tr>`,
    below?.(x) && html`<tr key="below ${keyOf(x) ?? i}" class="below"><td colspan=${all.length}>${below(x)}</td></tr>`];
  return html`<div class="wrap"><table class="list" onKeyDown=${moveFocus}>
    ${all.some(([head]) => head) && html`<thead><tr>${all.map(([head, , look]) => html`
      <th class=${look}>${head}</th>`)}</tr></thead>`}
    <tbody>${rows.flatMap(row)}</tbody></table></div>`;
}

/** A link that sets parameters of the address. @param {{to: Json, isOn: boolean, children: unknown}} props */
export const Tab = ({ to, isOn, children }) => html`
  <a href=${linkWith(to)} aria-current=${isOn ? 'true' : null}>${children}</a>`;

/** Edits a parameter of the address. @param {{query: URLSearchParams, name: string, label: string}} props */
export const Filter = ({ query, name, label }) => html`
  <input type="search" name=${name} placeholder=${label} aria-label=${label} value=${query.get(name) ?? ''}
    onInput=${(/** @type {Json} */ e) => setFilter({ [name]: e.target.value })} />`;

/** @param {{isFirst: boolean, next?: Json}} props *next* has the parameters of the next page. */
export const Pager = ({ isFirst, next }) => (!isFirst || next) && html`<footer class="tabs">
  ${!isFirst && html`<a href=${linkWith({})}>First page</a>`}
  ${next && html`<a href=${linkWith(next)}>Next page</a>`}</footer>`;

/** Returns the parameters of the page after a list of tasks. @param {Json | null} page */
export const nextTasks = (page) => page?.next && { after: page.next, afterMs: page.nextMs };

/** Returns those of *names* that the address has. @param {URLSearchParams} query @param {string[]} names */
export const pick = (query, names) => new URLSearchParams([...query].filter(([x, y]) => names.includes(x) && y));
