// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did tonight's runs go through?
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Cause, Done, Section, State, Trouble, lastRunColumns } from '../parts.js';
import { Table } from '../table.js';
import { date, hasEnded, plural, toneOf, took } from '../words.js';
import { askTriggers, flowOf } from './triggers.js';

/** @typedef {import('../words.js').Json} Json */

const shown = 30;

/** @param {Json} run */
const tookMs = (run) => Number(run.shown.tookMs ?? 0);

/// The last runs of a flow as bars; the height shows the duration.
const Runs = ({ runs }) => {
  const longest = Math.max(...runs.map(tookMs), 1);
  return html`<span class="runs">${runs.map((x) => html`<a key=${x.id} class=${toneOf(x.shown)}
    href="#/flows/${x.id}" title="${date(x.submittedMs)}: ${x.shown.state} ${x.shown.took ?? ''}"
    style=${{ height: `${3 + (21 * tookMs(x)) / longest}px` }}></a>`)}</span>`;
};

/** Shows the trigger that fires first, and all that are paused or cannot start. @param {{triggers: Json[]}} props */
function Next({ triggers }) {
  const first = triggers.toSorted((a, b) => (a.nextMs ?? Number.MAX_VALUE) - (b.nextMs ?? Number.MAX_VALUE))[0];
  const notable = triggers.filter((x) => x === first || ['WARN', 'BAD'].includes(x.shown.tone));
  return !first ? html`<span class="soft">no trigger</span>`
    : notable.map((x) => html`<div title=${x.trouble}><${State} of=${x.shown} /></div>`);
}

/** @param {Json[]} runs */
function usualTime(runs) {
  const times = runs.filter((x) => x.state === 'SUCCEEDED').map(tookMs).sort((a, b) => a - b);
  return times.length > 0 && took(times[times.length >> 1]);
}

/** @type {import('../table.js').Column[]} */
const columns = [
  ['Flow', (x) => html`<a href="#/flows/${x.name}"><b>${x.name}</b></a>`, 'name'],
  ['Owner', (x) => x.owner, 'wide soft'],
  ...lastRunColumns,
  ['', (x) => x.last?.state === 'RUNNING'
    && html`<${Done} percent=${x.last.progress?.percent} width="130px" />`, 'wide'],
  ['Recent runs (height: duration)', (x) => html`<${Runs} runs=${x.runs} />`],
  ['Usually', (x) => usualTime(x.runs), 'num wide'],
  ['Next', (x) => html`<${Next} triggers=${x.triggers} />`],
];

/// Summarizes the problems of the last runs in a sentence.
function summaryOf(rows) {
  const failed = rows.filter((x) => x.lastShown?.tone === 'BAD');
  const open = rows.filter(({ runs }) => runs.length && !hasEnded(runs.at(-1).state)).length;
  if (!failed.length && open) return `${plural(open, 'flow')} under way; no other failed last time.`;
  if (!failed.length) return 'No flow failed last time.';
  return `The last run of ${failed.map((x) => x.name).slice(0, 5).join(', ')}`
    + `${failed.length > 5 ? ` and ${failed.length - 5} others` : ''} failed.`;
}

export function Flows() {
  const [flows, flowsWhy] = usePolled('v1/flows', 5000);
  const [reply, runsWhy] = usePolled('v1/tasks?kind=flow&newest=true&limit=1000');
  const [triggers, triggersWhy] = usePolled('v1/triggers', 2000, askTriggers);
  const why = flowsWhy ?? runsWhy ?? triggersWhy;
  if (!flows || !reply || !triggers) return html`<main><${Trouble} why=${why} /></main>`;
  const triggersOf = Map.groupBy(triggers, flowOf);
  // A member gets the runs of other products without their product.
  const runsOf = Map.groupBy((reply.tasks ?? []).filter((x) => x.product), (x) => `${x.product}/${x.name}`);
  const defined = new Map((flows.flows ?? []).map((x) => [x.definition.flow.name, x]));
  const rows = [...new Set([...defined.keys(), ...runsOf.keys()])].sort().map((name) => {
    const runs = runsOf.get(name) ?? [];
    // The cluster knows the last run of a flow even if it is not among the recent ones.
    const { definition, last, lastShown } = defined.get(name) ?? {};
    return {
      name,
      owner: definition?.owner,
      runs: runs.slice(0, shown).reverse(),
      last: runs[0] ? { beganMs: runs[0].submittedMs, ...runs[0] } : last,
      lastShown: runs[0]?.shown ?? lastShown,
      triggers: triggersOf.get(name) ?? [],
    };
  });
  return html`<main><${Trouble} why=${why} />
    ${rows.length > 0 && html`<section class="why"><p>${summaryOf(rows)}</p></section>`}
    <${Section} title="Flows"><${Table} columns=${columns} rows=${rows} keyOf=${(x) => x.name}
      below=${(x) => x.last?.cause && html`<${Cause} of=${x.last} />`}
      empty="There are none. 'coppice apply FILE' defines them." /><//></main>`;
}
