// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Where is my work, and why is it not done?
import { html } from '../base.js';
import { act, askTasks, myName, useLive, usePolled } from '../api.js';
import { Action } from '../dialog.js';
import { Ago, Done, NodeLink, State, TaskLink, Trouble, When } from '../parts.js';
import { setFilter } from '../route.js';
import { Filter, Pager, Tab, Table, nextTasks, pick } from '../table.js';
import { count, describeUsage, hasEnded, parametersOf, plural, titleOf, toneOf } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/** The query of each tab. Failures are listed by their end. @type {Record<string, string>} */
const tabs = {
  all: 'newest=true',
  running: 'newest=true&state=running&state=leased',
  waiting: 'newest=true&state=waiting',
  failed: 'failed=true',
  succeeded: 'newest=true&state=succeeded',
  cancelled: 'newest=true&state=cancelled',
};
const filterNames = ['product', 'text', 'owner', 'node'];
const pageSize = 100;

/** @type {import('../table.js').Column[]} */
const columns = [
  ['State', (x) => html`<${State} of=${x.shown} />`],
  ['Id', (x) => x.id, 'mono soft wide'],
  ['Task', (x) => html`<${TaskLink} x=${x}>${titleOf(x)}${x.parameters && ` ${parametersOf(x)}`}<//>`, 'name'],
  ['Product', (x) => x.product, 'soft wide'],
  ['Done', (x) => x.progress?.percent && !hasEnded(x.state)
    && html`<${Done} percent=${x.progress.percent} tone=${toneOf(x.shown)} width="110px" />`],
  ['Message', (x) => html`<span title=${x.shown.note}>${x.shown.note ?? (x.usage && describeUsage(x.usage))}</span>`,
    'cut soft'],
  ['Node', (x) => html`<${NodeLink} name=${x.node} />`, 'soft wide whole'],
  ['Since', (x) => (hasEnded(x.state) ? html`<${When} ms=${x.changedMs} />` : html`<${Ago} ms=${x.changedMs} />`),
    'wide'],
  ['Took', (x) => x.shown.took, 'num'],
  ['Owner', (x) => x.owner, 'soft wide whole'],
];

/** Says whose tasks these are: "3 of ana, 1 of bo". @param {Record<string, number>} owners */
function describeOwners(owners) {
  const groups = Object.entries(owners).sort((a, b) => b[1] - a[1]);
  const named = groups.slice(0, 5).map(([owner, n]) => `${count(n)} ${owner ? `of ${owner}` : 'without an owner'}`);
  return `${named.join(', ')}${groups.length > 5 ? `, and those of ${plural(groups.length - 5, 'other')}` : ''}`;
}

/** @type {Record<string, Json>} */
const listActions = {
  waiting: {
    name: 'Cancel all', danger: true, route: 'cancel-waiting', verb: 'Cancelled',
    effect: 'Waiting tasks that will not run',
    rule: 'Tasks that start or are submitted from now on are left alone.',
  },
  failed: {
    name: 'Try all again', route: 'retry-failed', verb: 'Queued again',
    effect: 'Failed tasks that are queued again',
    rule: 'Each resumes from its checkpoint. A run repeats all its jobs that have not succeeded. '
      + 'Tasks that fail from now on are left alone.',
  },
};

/** @param {string} verb @param {number} planned @param {Json} reply A `ListActionReply`. */
function describeOutcome(verb, planned, { tasks = 0, refused = 0, reasons = [], hasMore }) {
  const others = planned - tasks - refused;
  return [`${verb}: ${count(tasks)} of ${plural(planned, 'task')}.`,
    others > 0 && !hasMore && `${count(others)} had changed meanwhile.`,
    reasons.length > 0 && `Refused${refused ? ` (${count(refused)})` : ''}: ${reasons.join('; ')}.`,
    hasMore && 'More may match; repeat it for those.'].filter(Boolean).join(' ');
}

/** Applies to all tasks that match when its dialog opens. @param {{how: Json, filters: URLSearchParams}} props */
function ListAction({ how, filters }) {
  const path = `v1/tasks/${how.route}?${filters}`;
  const preview = async () => {
    const { tasks = 0, owners = {}, asOfMs, hasMore } = await act({ path });
    return {
      what: tasks ? [`${how.effect}: ${count(tasks)} (${describeOwners(owners)}).`, how.rule,
        hasMore && 'These are only the newest; more may match.'] : ['No task that you may change matches.'],
      isPointless: !tasks,
      path: `${path}${filters.size ? '&' : ''}asOfMs=${asOfMs}`,
      done: (/** @type {Json} */ reply) => describeOutcome(how.verb, tasks, reply),
    };
  };
  return html`<${Action} name=${how.name} danger=${how.danger} preview=${preview} />`;
}

/** @param {{query: URLSearchParams}} props */
export function Tasks({ query }) {
  const live = useLive();
  const tab = Object.keys(tabs).find((x) => x === query.get('state')) ?? 'all';
  const filters = pick(query, filterNames);
  const product = filters.get('product') ?? '';
  // The server counts only by product.
  const isCounted = filters.size === (product ? 1 : 0);
  const rest = pick(query, [...filterNames, 'after', 'afterMs']);
  const path = `v1/tasks?${tabs[tab]}&limit=${pageSize}&totals=${isCounted}${rest.size ? `&${rest}` : ''}`;
  const [page, why] = usePolled(path, 1000, askTasks);
  const products = [...new Set([product, ...(live.counts.items ?? []).map((x) => x.product)])].filter(Boolean).sort();
  const me = myName();
  const isMine = filters.get('owner') === me;
  let empty = "There are no tasks yet. 'coppice run -- COMMAND' starts one.";
  if (page?.next) empty = 'None among the tasks searched so far.';
  else if (tab !== 'all' || rest.size) empty = 'No task matches.';
  return html`<main class="full"><div class="tabs" role="navigation" aria-label="States">
      ${Object.keys(tabs).map((x) => html`<${Tab} to=${{ state: x === 'all' ? '' : x }} isOn=${x === tab}>
        ${x} ${page?.totals?.[x] && html`<span class="soft">${count(page.totals[x])}</span>`}<//>`)}
      <select aria-label="Product" value=${product}
          onChange=${(/** @type {Json} */ e) => setFilter({ product: e.target.value })}>
        <option value="">all products</option>${products.map((x) => html`<option value=${x}>${x}</option>`)}</select>
      <${Filter} query=${query} name="text" label="Filter" /><${Filter} query=${query} name="owner" label="Owner" />
      <${Filter} query=${query} name="node" label="Node" />
      ${me && html`<${Tab} to=${{ owner: isMine ? '' : me }} isOn=${isMine}>mine<//>`}
      ${listActions[tab] && page?.tasks.length > 0
        && html`<${ListAction} how=${listActions[tab]} filters=${filters} />`}
    </div><${Trouble} why=${why} />
    ${page && html`<section class="tasks"><${Table} columns=${columns} rows=${page.tasks} empty=${empty} />
      <${Pager} isFirst=${!query.has('after')} next=${nextTasks(page)} /></section>`}</main>`;
}
