// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did tonight's runs go through?
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Done, Empty, Section, State, Trouble, look } from '../parts.js';
import { date, hasEnded, plural, shownState, stateWord, took, until } from '../words.js';

const shown = 30;

const durationOf = (x) => (hasEnded(x.state) ? Number(x.changedMs) : Date.now()) - x.submittedMs;

/// The last runs of a flow as bars; the height shows the duration.
const Runs = ({ runs }) => {
  const longest = Math.max(...runs.map(durationOf), 1);
  return html`<span class="runs">${runs.map((x) => html`<a key=${x.id} class=${look(shownState(x))}
    href="#/flows/${x.id}" title="${date(x.submittedMs)}: ${stateWord(shownState(x))} after ${took(durationOf(x))}"
    style=${{ height: `${3 + (21 * durationOf(x)) / longest}px` }}></a>`)}</span>`;
};

function Row({ name, runs, due }) {
  const last = runs.at(-1);
  const ended = runs.filter((x) => x.state === 'SUCCEEDED').map(durationOf).sort((a, b) => a - b);
  const isOpen = last && !hasEnded(last.state) && !last.queued;
  return html`<tr><td>${last ? html`<a href="#/flows/${last.id}"><b>${name}</b></a>` : html`<b>${name}</b>`}</td>
    <td>${last ? html`<${State} state=${shownState(last)} />` : html`<span class="soft">never ran</span>`}</td>
    <td>${isOpen && html`<${Done} percent=${last.progress?.percent} width="130px" />`}</td>
    <td><${Runs} runs=${runs} /></td>
    <td class="num">${ended.length > 0 && took(ended[ended.length >> 1])}</td>
    <td>${due ? until(due) : html`<span class="soft">manually, or on an event</span>`}</td></tr>`;
}

/// Summarizes the problems of the last runs in a sentence.
function summaryOf(rows) {
  const failed = rows.filter(({ runs }) => ['FAILED', 'TIMED_OUT'].includes(runs.at(-1)?.state));
  const open = rows.filter(({ runs }) => runs.length && !hasEnded(runs.at(-1).state)).length;
  if (!failed.length && open) return `${plural(open, 'flow')} under way; no other failed last time.`;
  if (!failed.length) return 'No flow failed last time.';
  return `The last run of ${failed.map((x) => x.name).slice(0, 5).join(', ')}`
    + `${failed.length > 5 ? ` and ${failed.length - 5} others` : ''} failed.`;
}

export function Flows() {
  const [flows, why] = usePolled('v1/flows', 5000);
  const [reply] = usePolled('v1/tasks?kind=flow&newest=true&limit=1000', 2000);
  const [triggers] = usePolled('v1/triggers', 10_000);
  const due = new Map((triggers?.triggers ?? []).map(({ definition: { flow, trigger }, nextMs }) => [
    flow?.name ?? (trigger.flow || trigger.name), nextMs]));
  const runs = new Map();
  for (const x of reply?.tasks ?? []) {
    const name = `${x.product}/${x.name}`;
    runs.set(name, [x, ...(runs.get(name) ?? [])].slice(-shown));
  }
  const names = new Set([...(flows?.flows ?? []).map((x) => x.definition.flow.name), ...runs.keys()]);
  const rows = [...names].sort().map((name) => ({ name, runs: runs.get(name) ?? [], due: due.get(name) }));
  return html`<main><${Trouble} why=${why} />
    ${rows.length > 0 && html`<section class="why"><p>${summaryOf(rows)}</p></section>`}
    <${Section} title="Flows">
      ${flows && !rows.length && html`<${Empty}>There are none. 'coppice apply FILE' defines them.<//>`}
      <div class="wrap"><table><thead><tr><th>Flow</th><th>Last run</th><th></th>
        <th>Recent runs (height: duration)</th><th class="num">Usually</th><th>Next</th></tr></thead>
      <tbody>${rows.map((x) => html`<${Row} key=${x.name} ...${x} />`)}</tbody></table></div><//></main>`;
}
