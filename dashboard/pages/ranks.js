// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the ranks of a gang's latest attempt.
import { html } from '../base.js';
import { Section, State } from '../parts.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {{x: Json, number: number, isFirst: boolean}} props */
const Rank = ({ x, number, isFirst }) => html`<tr>
  <td class="whole"><a href="#/tasks/${x.id}">rank ${number}</a></td>
  <td class="whole">${x.state === 'CANCELLED'
    ? html`<span class="soft">stopped</span>` : html`<${State} state=${x.state} />`}
    ${isFirst && ' first'}</td>
  <td>${x.node && html`<a href="#/nodes/${x.node}">${x.node}</a>`}</td><td class="soft long-text">${x.cause}</td></tr>`;

/** @param {{gang: Json}} props */
export const Ranks = ({ gang }) => html`<${Section} title="Ranks" class="ranks">
  <div class="wrap"><table><thead><tr><th>Rank</th><th>State</th><th>Node</th><th>Why it ended</th></tr></thead>
  <tbody>${gang.ranks.map((/** @type {Json} */ x, /** @type {number} */ i) => html`
    <${Rank} key=${x.id} x=${x} number=${i} isFirst=${i === gang.decidingRank} />`)}</tbody></table></div><//>`;
