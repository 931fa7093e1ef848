// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did everything fire, and what fires next?
import { html } from '../base.js';
import { ask, mayChange, usePolled } from '../api.js';
import { Action } from '../dialog.js';
import { Cause, Section, State, TaskLink, Title, Trouble, lastRunColumns } from '../parts.js';
import { Pager, Table } from '../table.js';
import { date, plural } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const pageSize = 200;

/** Returns the trigger of a list's item; that of a flow has the flow's name. @param {Json} item */
function triggerOf({ definition: { trigger, flow } }) {
  return trigger ?? { name: flow.name, schedule: flow.trigger, flow: flow.name };
}

/** @param {Json} item */
const nameOf = (item) => triggerOf(item).name;

/** Returns the name of the runs that a trigger starts. @param {Json} item */
export const flowOf = (item) => triggerOf(item).flow || nameOf(item);

/** Loads all triggers. @param {string} path @param {Json} options @returns {Promise<Json[]>} */
export async function askTriggers(path, options, after = '') {
  const { triggers = [], next } = await ask(`${path}?after=${encodeURIComponent(after)}`, options);
  return next ? triggers.concat(await askTriggers(path, options, next)) : triggers;
}

/** @param {Json} item */
function doesOf(item) {
  const { flow, task } = triggerOf(item);
  return flow ? html`<a href="#/flows/${flow}">flow ${flow}</a>`
    : task?.exec?.script ?? task?.exec?.argv?.join(' ') ?? task?.kind;
}

/** @param {{item: Json}} props */
function Actions({ item }) {
  const name = nameOf(item);
  /** @type {Record<string, string[]>} */
  const offers = {
    pause: ['Pause', 'pause', `${name} starts nothing until it is resumed. Emitted events wait in its backlog.`],
    resume: ['Resume', 'resume', `${name} is due again from now on, and fires for the events in its backlog.`],
    discard: ['Discard and resume', 'resume?discard=true',
      `${name} drops the ${plural(item.backlog, 'event')} in its backlog, and is due again from now on.`],
    fire: ['Fire', 'fire', `${name} fires once now, ${triggerOf(item).schedule?.on
      ? 'without an event, so placeholders for its data have no value' : 'in addition to its schedule'}.`],
  };
  /** @type {string[]} */
  const actions = item.shown.actions;
  return actions.filter((x) => x === 'fire' || mayChange(item.definition)).map((x) => html`
    <${Action} key=${x} name=${offers[x][0]} path="v1/triggers/${name}/${offers[x][1]}" what=${[offers[x][2]]}
    version=${item.shown.version} />`);
}

/** @type {import('../table.js').Column[]} */
const columns = [
  ['Trigger', (x) => html`<a href="#/triggers/${nameOf(x)}"><b>${nameOf(x)}</b></a>`, 'name'],
  ['Owner', (x) => x.definition.owner, 'wide soft'],
  ...lastRunColumns,
  ['When', (x) => html`<code>${x.shown.note}</code>`, 'when'],
  ['Does', doesOf, 'soft cut wide'],
  ['Next', (x) => html`<span title=${x.nextMs && date(x.nextMs)}><${State} of=${x.shown} /></span>`],
  ['', (x) => html`<${Actions} item=${x} />`, 'buttons'],
];

/** @param {Json} x */
const problemsOf = (x) => (x.trouble || x.last?.cause) && html`
  ${x.trouble && html`<p class="cause">${x.trouble}</p>`}<${Cause} of=${x.last} />`;

/** @param {{items: Json[], empty: string}} props */
const TriggerTable = ({ items, empty }) => html`
  <${Table} columns=${columns} rows=${items} keyOf=${nameOf} below=${problemsOf} empty=${empty} />`;

/** The triggers that start a flow, or that have its name. @param {{flow: string}} props */
export function Schedule({ flow }) {
  const [all, why] = usePolled('v1/triggers', 2000, askTriggers);
  return html`<${Trouble} why=${why} />${all && html`<${Section} title="Schedule"><${TriggerTable}
    items=${all.filter((/** @type {Json} */ x) => flowOf(x) === flow).slice(0, pageSize)}
    empty="No trigger starts it." /><//>`}`;
}

/** @type {import('../table.js').Column[]} */
const timeColumns = [['', (x) => x.replace('T', ' ').replace(/[Z+-][\d:]*$/, ' $&')]];

/** @param {Json[]} all */
function summaryOf(all) {
  const due = all.filter((x) => x.nextMs).sort((a, b) => a.nextMs - b.nextMs)[0];
  const paused = all.filter((x) => x.definition.paused).length;
  const bad = all.filter((x) => x.lastShown?.tone === 'BAD').length;
  return [bad && `${plural(bad, 'trigger')} failed or missed last time.`,
    due ? `The next one is ${nameOf(due)}, ${due.shown.state}.` : 'None is due at a known time.',
    paused && `${paused} paused.`].filter(Boolean).join(' ');
}

/** @param {{query: URLSearchParams}} props */
export function Triggers({ query }) {
  const [all, why] = usePolled('v1/triggers', 2000, askTriggers);
  const from = Number(query.get('after')) || 0;
  return html`<main><${Trouble} why=${why} />
    ${all?.length > 0 && html`<section class="why"><p>${summaryOf(/** @type {Json[]} */ (all))}</p></section>`}
    <${Section} title="Triggers"><${TriggerTable} items=${all?.slice(from, from + pageSize)}
        empty="There are none. 'coppice apply FILE' defines them." />
      <${Pager} isFirst=${!from} next=${from + pageSize < all?.length && { after: from + pageSize }} /><//></main>`;
}

/** @type {import('../table.js').Column[]} */
const firingColumns = [
  ['Due', (x) => x.due, 'whole'],
  ['State', (x) => html`<${State} of=${x.shown} />`],
  ['Took', (x) => x.shown.took, 'num'],
  ['Run', (x) => x.run?.state && html`<${TaskLink} x=${x.run}>${x.run.id}<//>`, 'mono'],
  ['Note', (x) => x.shown.note, 'soft long-text rest'],
];

/** @param {{name: string}} props */
export function Trigger({ name }) {
  const path = `v1/triggers/${name.split('/').map(encodeURIComponent).join('/')}`;
  const [item, why] = usePolled(path);
  const [history, historyWhy] = usePolled(item && `${path}/history?limit=20`, 5000);
  // The time of the next firing is in the path, so that the times are loaded again after each.
  const [next] = usePolled(item?.nextMs ? `${path}/next?count=5#${item.nextMs}` : null, 60_000);
  if (!item) return html`<main><${Trouble} why=${why} /></main>`;
  const { schedule = {} } = triggerOf(item);
  return html`<main><${Title} sub=${item.shown.note} actions=${html`<${Actions} item=${item} />`}>${name}<//>
    <${Trouble} why=${why ?? historyWhy} />
    <section class="why"><p><${State} of=${item.shown} /></p>${problemsOf(item)}
      <p class="text long-text">It starts ${doesOf(item)}${schedule.where && `, where: ${schedule.where}`}</p>
      ${item.backlog && html`<p class="soft">${plural(item.backlog, 'event')} in its backlog.</p>`}
      ${item.definition.owner && html`<p class="soft">Owner: ${item.definition.owner}</p>`}</section>
    ${next?.times && html`<${Section} title="Next times" more=${html`<span>${schedule.zone ?? 'UTC'}</span>`}>
      <${Table} columns=${timeColumns} rows=${next.times} /><//>`}
    <${Section} title="Last firings"><${Table} columns=${firingColumns} rows=${history && (history.firings ?? [])}
      empty="It has not fired yet." /><//></main>`;
}
