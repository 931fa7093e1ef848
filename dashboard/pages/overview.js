// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Is anything wrong, and what is going on?
import { html } from '../base.js';
import { askTasks, isMember, isStale, useLive, usePolled, useTraffic } from '../api.js';
import { Ago, Bars, Done, Empty, Mark, NodeLink, Section, Spark, State, Taken, TaskLink, Trouble } from '../parts.js';
import { Table } from '../table.js';
import { bytes, clock, count, parametersOf, plural, titleOf, toneOf } from '../words.js';
import { Fleets, nodeMemory } from './nodes.js';
import { ServiceMemory } from './services.js';
import { Decision } from './task_actions.js';

/** @typedef {import('../words.js').Json} Json */

const weights = { TROUBLE: 'bad', WARNING: 'warn', NOTICE: 'note' };
const most = 10;
const hour = 3_600_000;

/// Returns the page for a path of the API.
function linkOf(about = '') {
  const page = about.replace('/v1/', '#/');
  return /^#\/(tasks|flows|triggers|nodes|services)\b/.test(page) ? page : '#/nodes';
}

const Concern = ({ x }) => html`<a class="look" href=${linkOf(x.about)} title=${x.hint}>
  <${Mark} tone=${weights[x.weight]} /><span>${x.text}</span>
  ${Number(x.sinceMs) > 0 && !x.isDated && html`<${Ago} ms=${x.sinceMs} />`}</a>`;

function Concerns({ live }) {
  const all = live.status.concerns ?? [];
  return html`<${Section} title="Needs attention" more=${all.length > 0 && html`<span>${all.length}</span>`}>
    ${!all.length && html`<${Empty}><${Mark} tone="ok" /> Nothing.<//>`}
    ${all.slice(0, most).map((x) => html`<${Concern} key=${x.text} x=${x} />`)}
    ${all.length > most && html`<p class="look soft"><span></span>
      and ${all.length - most} more: 'coppice status' lists all</p>`}<//>`;
}

/** @type {import('../table.js').Column[]} */
const approvalColumns = [
  ['', ({ run, path }) => html`<${TaskLink} x=${run}><b>${run.product}/${run.name}</b> ${run.id}: ${path}<//>
    ${' '}<span class="soft">${parametersOf(run)}</span>`, 'name'],
  ['', (x) => html`<${Decision} ...${x} />`, 'buttons'],
];

function Approvals() {
  const [runs] = usePolled('v1/tasks?kind=flow&state=running&newest=true&limit=1000', 3000);
  const rows = (runs?.tasks ?? []).flatMap((run) => (run.unapproved ?? []).map((path) => ({ run, path })));
  return rows.length > 0 && html`<${Section} title="Waiting for approval" more=${html`<span>${rows.length}</span>`}>
    <${Table} columns=${approvalColumns} rows=${rows.slice(-most)} keyOf=${(x) => x.run.id + x.path} /><//>`;
}

function Failures() {
  const [failed, why] = usePolled(`v1/tasks?failed=true&since=24h&limit=${isMember() ? 100 : 5}`, 3000, askTasks);
  const tasks = (failed?.tasks ?? []).filter((x) => x.product).slice(0, 5);
  return (tasks.length > 0 || why?.status === 400) && html`
    <${Section} title="Latest failures" more=${html`<a href="#/tasks?state=failed">all failures</a>`}>
      <${Trouble} why=${why} />
      ${tasks.map((x) => html`<a class="look short" key=${x.id} href="#/tasks/${x.id}" title=${x.cause}>
        <${Mark} tone=${toneOf(x.shown)} /><span><b>${x.jobs ? `${x.product}/${x.name}` : titleOf(x)}</b>
          ${' '}<span class="soft">${x.cause}</span></span>
        <${Ago} ms=${x.changedMs} /></a>`)}<//>`;
}

const Fact = ({ href, value, of, name, children }) => html`<a href=${href}><span class="soft">${name}</span>
  <b>${value}${of && html` <small class="soft">${of}</small>`}</b>${children}</a>`;

function Facts({ live }) {
  const work = live.counts.items ?? [];
  const sum = (name) => work.reduce((n, x) => n + Number(x[name] ?? 0), 0);
  const nodes = live.nodes.nodes ?? [];
  const slots = nodes.reduce((n, x) => n + (x.state === 'healthy' ? x.slots ?? 0 : 0), 0);
  const used = nodes.reduce((n, x) => n + (x.state === 'healthy' ? x.usedSlots ?? 0 : 0), 0);
  const rates = useTraffic();
  const traffic = [...rates?.values() ?? []];
  const rate = traffic.reduce((n, x) => n + x.perSecond, 0);
  const held = traffic.reduce((n, x) => n + x.held, 0);
  const known = new Map((live.counts.hours ?? []).map((x) => [Number(x.atMs), x]));
  const hours = Array.from({ length: 24 }, (_, i) => {
    const atMs = hour * (Math.floor(Date.now() / hour) - 23 + i);
    const { succeeded = 0, failed = 0, cancelled = 0 } = known.get(atMs) ?? {};
    const all = Number(succeeded) + Number(failed) + Number(cancelled);
    return { all, bad: Number(failed), title: `from ${clock(atMs)}: ${count(all)} ended, ${count(failed)} failed` };
  });
  const more = work.some((x) => x.moreWait) ? '+' : '';
  return html`<section class="facts">
    <${Fact} name="Running" href="#/tasks?state=running" value=${count(sum('running'))}
      of="${isStale() ? '?' : used} of ${slots} slots in use" />
    <${Fact} name="Waiting for a node" href="#/tasks?state=waiting" value="${count(sum('waiting'))}${more}"
      of=${live.counts.sleeping && `and ${count(live.counts.sleeping)} paused or for later`} />
    <${Fact} name="Ended in 24 hours" href="#/tasks" value=${count(sum('succeeded') + sum('failed') + sum('cancelled'))}
      of="${count(sum('failed'))} failed"><${Bars} bars=${hours} label="Tasks that ended in each hour" /><//>
    ${!isMember() && html`<${Fact} name="Requests to services" href="#/services"
      value=${rates ? `${rate.toFixed(rate < 10 ? 1 : 0)}/s` : '…'} of=${rates && `${count(held)} held`} />`}
  </section>`;
}

/** @type {import('../table.js').Column[]} */
const runningColumns = [
  ['', (x) => html`<${State} of=${x.shown} />`],
  ['', (x) => html`<${TaskLink} x=${x}>${titleOf(x)}<//> <span class="soft">${x.shown.note}</span>`, 'cut'],
  ['', (x) => html`<${NodeLink} name=${x.node} />`, 'wide soft'],
  ['', (x) => x.product && html`<${Done} percent=${x.progress?.percent} width="130px" />`],
  ['', (x) => x.shown.took, 'num wide'],
];

function Running() {
  const [running, why] = usePolled('v1/tasks?state=running&state=leased&newest=true&limit=12', 1000);
  return html`<${Section} title="Running now" more=${html`<a href="#/tasks">all tasks</a>`}><${Trouble} why=${why} />
    <${Table} columns=${runningColumns} rows=${running && (running.tasks ?? [])}
      empty="Nothing is running. 'coppice run -- COMMAND' starts a task." /><//>`;
}

const Next = ({ live }) => (live.status.next ?? []).length > 0 && html`
  <${Section} title="Due next" more=${html`<a href="#/triggers">all triggers</a>`}>
    ${live.status.next.map((x) => html`<a class="look" key=${x.trigger} href="#/triggers/${x.trigger}">
      <${Mark} tone="wait" /><span>${x.trigger}</span><time>${x.shown.state}</time></a>`)}<//>`;

const LatestEvents = ({ live }) => html`
  <${Section} title="Latest events" more=${html`<a href="#/events">all events</a>`}>
    ${live.events.slice(-9).reverse().map((x) => html`<div class="look short" key=${x.number} title=${x.shown.note}>
      <time>${clock(x.atMs)}</time><span>${x.shown.note}</span><span class="soft wide">${x.by}</span></div>`)}<//>`;

/** @type {import('../table.js').Column[]} */
const nodeColumns = [
  ['', (x) => html`<${NodeLink} name=${x.name} />`, 'whole'],
  ['', (x) => html`<${State} of=${x.shown} />`],
  ['', (x) => x.worker && html`<${Taken} node=${x} />`],
  ['', (x) => nodeMemory(x) && bytes(nodeMemory(x).vital.value), 'num soft wide'],
  ['', (x) => html`<${Spark} values=${nodeMemory(x)?.values} label="memory" />`, 'num wide'],
];

/** @type {import('../table.js').Column[]} */
const serviceColumns = [
  ['', (x) => html`<a href="#/services/${x.spec.name}">${x.spec.name}</a>`],
  ['', (x) => html`<${State} of=${x.shown} />`],
  ['', (x) => html`<${ServiceMemory} x=${x} />`, 'num'],
];

export function Overview() {
  const live = useLive();
  const nodes = (live.nodes.nodes ?? []).filter((x) => x.state !== 'left');
  const leads = (live.shards.shards ?? []).map((x) => `${x.group} led by ${x.leader || 'nobody'}`);
  return html`<main><${Concerns} live=${live} /><${Approvals} /><${Failures} />
    ${live.isWhole && html`<${Facts} live=${live} />`}
    <div class="two"><div><${Running} /><${LatestEvents} live=${live} /></div><div>
      <${Section} title="Nodes" more=${html`<a href="#/nodes">all nodes</a>`}>
        <${Table} columns=${nodeColumns} rows=${nodes.filter((x) => !x.fleet).slice(0, most)} keyOf=${(x) => x.name} />
        <${Fleets} fleets=${live.nodes.fleets?.slice(0, most)} /><//>
      <${Section} title="Services" more=${html`<a href="#/services">all services</a>`}>
        <${Table} columns=${serviceColumns} rows=${live.isWhole ? (live.services.services ?? []).slice(0, most) : null}
          keyOf=${(x) => x.spec.name} empty="There are none." /><//>
      <${Next} live=${live} /></div></div>
    <footer class="soft">${plural(nodes.length, 'node')}, ${leads.join(', ')}</footer></main>`;
}
