// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the revisions of a service: which one runs, what it changed, and whether a deploy failed.
import { html } from '../base.js';
import { Section, State, When } from '../parts.js';
import { Table } from '../table.js';
import { bytes, took } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {string} key @param {unknown} x */
function valueOf(key, x) {
  if (x === undefined) return 'default';
  if (key.endsWith('Ms')) return took(Number(x));
  if (['memoryLimit', 'holdBytes', 'maxBody'].includes(key)) return bytes(x);
  return [x].flat().map((y) => (typeof y === 'string' ? y : JSON.stringify(y))).join(' ');
}

/** Turns "healthIntervalMs" into "health interval". @param {string} key */
const labelOf = (key) => key.replace(/Ms$/, '').replace(/[A-Z]/g, (x) => ` ${x.toLowerCase()}`);

/** Lists the settings in which *earlier* differs from *current*. @param {{earlier: Json, current: Json}} props */
function Differences({ earlier, current }) {
  const keys = Object.keys({ ...earlier, ...current })
    .filter((x) => JSON.stringify(earlier[x]) !== JSON.stringify(current[x]));
  if (!keys.length) return html`<span class="soft">the same settings; the environment is not shown</span>`;
  return keys.map((x) => html`<div key=${x}><span class="soft">${labelOf(x)} was </span>
    <code>${valueOf(x, earlier[x])}</code><span class="soft">, is </span><code>${valueOf(x, current[x])}</code></div>`);
}

/** The cluster keeps the current revision, the last good ones, and one that failed. @param {{service: Json}} props */
export function Revisions({ service }) {
  const { spec, revision, deploy, previous, failed, places = [] } = service;
  const proven = places.filter((/** @type {Json} */ x) => x.isProven && x.revision === revision).length;
  const earlier = (/** @type {Json} */ x, /** @type {string} */ state) => ({
    revision: x.revision, state, details: html`<${Differences} earlier=${x.spec} current=${spec} />`,
  });
  const rows = [
    failed && {
      revision: failed.revision,
      state: 'failed',
      tone: 'BAD',
      details: html`<${When} ms=${failed.atMs} /> <span class="cause">${failed.why}</span>`,
    }, {
      revision,
      state: deploy ? 'being deployed' : 'current',
      tone: deploy ? 'RUN' : 'OK',
      details: html`${deploy && html`<div>${proven} of ${spec.instances ?? 1} instances have proven it</div>`}
        <code>${spec.command?.join(' ') ?? spec.nativeClass}</code>`,
    },
    deploy?.good && earlier(deploy.good, 'being replaced'),
    previous && previous.revision !== deploy?.good?.revision && earlier(previous, 'previous'),
  ].filter(Boolean);
  /** @type {import('../table.js').Column[]} */
  const columns = [
    ['No.', (x) => x.revision],
    ['State', (x) => html`<${State} of=${x} />`],
    ['Instances', (x) => String(places.filter((/** @type {Json} */ y) => y.node && y.revision === x.revision).length),
      'num wide'],
    ['Details', (x) => x.details, 'long-text rest'],
  ];
  return html`<${Section} title="Revisions"><${Table} columns=${columns} rows=${rows} /><//>`;
}
