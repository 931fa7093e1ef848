// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did tonight's runs go through?
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { CauseRow, Done, Empty, LastRunCells, Section, Trouble, look } from '../parts.js';
import { date, durationOf, hasEnded, hasFailed, plural, shownState, stateWord, took, until } from '../words.js';

const shown = 30;

/// The last runs of a flow as bars; the height shows the duration.
const Runs = ({ runs }) => {
  const longest = Math.max(...runs.map(durationOf), 1);
  return html`<span class="runs">${runs.map((x) => html`<a key=${x.id} class=${look(shownState(x))}
    href="#/flows/${x.id}" title="${date(x.submittedMs)}: ${stateWord(shownState(x))} after ${took(durationOf(x))}"
    style=${{ height: `${3 + (21 * durationOf(x)) / longest}px` }}></a>`)}</span>`;
};

/// Describes a run as a `LastRun` does.
const asLast = (x) => x && {
  ...x, state: shownState(x), beganMs: x.submittedMs, endedMs: hasEnded(x.state) ? x.changedMs : undefined,
};

function Row({ name, owner, runs, last, due }) {
  const ended = runs.filter((x) => x.state === 'SUCCEEDED').map(durationOf).sort((a, b) => a - b);
  return html`<tr><td><a href="#/flows/${name}"><b>${name}</b></a></td><td class="wide soft">${owner}</td>
    <${LastRunCells} last=${last} href=${last?.id && `#/flows/${last.id}`} />
    <td class="wide">${last?.state === 'RUNNING'
      && html`<${Done} percent=${last.progress?.percent} width="130px" />`}</td>
    <td><${Runs} runs=${runs} /></td>
    <td class="num wide">${ended.length > 0 && took(ended[ended.length >> 1])}</td>
    <td class="wide">${due ? until(due) : html`<span class="soft">manually, or on an event</span>`}</td></tr>
    <${CauseRow} of=${last} columns=${9} />`;
}

/// Summarizes the problems of the last runs in a sentence.
function summaryOf(rows) {
  const failed = rows.filter(({ last }) => hasFailed(last?.state));
  const open = rows.filter(({ runs }) => runs.length && !hasEnded(runs.at(-1).state)).length;
  if (!failed.length && open) return `${plural(open, 'flow')} under way; no other failed last time.`;
  if (!failed.length) return 'No flow failed last time.';
  return `The last run of ${failed.map((x) => x.name).slice(0, 5).join(', ')}`
    + `${failed.length > 5 ? ` and ${failed.length - 5} others` : ''} failed.`;
}

export function Flows() {
  const [flows, why] = usePolled('v1/flows', 5000);
  const [reply, runsWhy] = usePolled('v1/tasks?kind=flow&newest=true&limit=1000', 2000);
  const [triggers, triggersWhy] = usePolled('v1/triggers', 10_000);
  if (!flows || !reply || !triggers) return html`<main><${Trouble} why=${why ?? runsWhy ?? triggersWhy} /></main>`;
  const due = new Map((triggers.triggers ?? []).map(({ definition: { flow, trigger }, nextMs }) => [
    flow?.name ?? (trigger.flow || trigger.name), nextMs]));
  const runs = new Map();
  // A member gets the runs of other products without their product.
  for (const x of (reply.tasks ?? []).filter((y) => y.product)) {
    const name = `${x.product}/${x.name}`;
    runs.set(name, [x, ...(runs.get(name) ?? [])].slice(-shown));
  }
  // The cluster knows the last run of a flow even if it is not among the recent ones.
  const defined = new Map((flows.flows ?? []).map((x) => [x.definition.flow.name, x]));
  const rows = [...new Set([...defined.keys(), ...runs.keys()])].sort().map((name) => ({
    name,
    owner: defined.get(name)?.definition.owner,
    runs: runs.get(name) ?? [],
    last: asLast(runs.get(name)?.at(-1)) ?? defined.get(name)?.last,
    due: due.get(name),
  }));
  return html`<main><${Trouble} why=${why} />
    ${rows.length > 0 && html`<section class="why"><p>${summaryOf(rows)}</p></section>`}
    <${Section} title="Flows">
      ${!rows.length && html`<${Empty}>There are none. 'coppice apply FILE' defines them.<//>`}
      <div class="wrap"><table><thead><tr><th>Flow</th><th class="wide">Owner</th><th>Last run</th>
        <th>Started</th><th class="num">Took</th>
        <th class="wide"></th><th>Recent runs (height: duration)</th><th class="num wide">Usually</th>
        <th class="wide">Next</th></tr></thead>
      <tbody>${rows.map((x) => html`<${Row} key=${x.name} ...${x} />`)}</tbody></table></div><//></main>`;
}
