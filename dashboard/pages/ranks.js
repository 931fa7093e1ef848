// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the ranks of a gang's latest attempt.
import { html } from '../base.js';
import { NodeLink, Section, State, TaskLink } from '../parts.js';
import { Table } from '../table.js';

/** @param {{gang: import('../words.js').Json}} props */
export function Ranks({ gang }) {
  /** @type {import('../table.js').Column[]} */
  const columns = [
    ['Rank', (x, i) => html`<${TaskLink} x=${x}>rank ${i}<//>`, 'whole'],
    ['State', (x, i) => html`<${State} of=${x.shown} />${i === gang.decidingRank && ' first'}`, 'whole'],
    ['Node', (x) => html`<${NodeLink} name=${x.node} />`],
    ['Why it ended', (x) => x.cause, 'soft long-text'],
  ];
  return html`<${Section} title="Ranks" class="ranks"><${Table} columns=${columns} rows=${gang.ranks} /><//>`;
}
