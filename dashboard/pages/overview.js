// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Is anything wrong, and what is going on?
import { html } from '../base.js';
import { askTasks, isMember, isStale, memoryOf, useLive, usePolled, useTraffic } from '../api.js';
import { Ago, Bars, Done, Empty, Mark, Section, Spark, Taken, Trouble } from '../parts.js';
import { bytes, causeOf, clock, count, plural, titleOf, until } from '../words.js';
import { eventText } from './events.js';
import { FleetRow, nodeState } from './nodes.js';
import { readyOf, serviceState } from './services.js';

const most = 10;
const hour = 3_600_000;

/// Returns the page for a path of the API.
function linkOf(about = '') {
  const page = about.replace('/v1/', '#/');
  return /^#\/(tasks|flows|triggers|nodes|services)\b/.test(page) ? page : '#/nodes';
}

const Concern = ({ x }) => html`<a class="look" href=${linkOf(x.about)} title=${x.hint}>
  <${Mark} state=${x.weight} /><span>${x.text}</span>
  ${Number(x.sinceMs) > 0 && !x.isDated && html`<${Ago} ms=${x.sinceMs} />`}</a>`;

function Concerns({ live }) {
  const all = live.status.concerns ?? [];
  const calm = 'Nothing: every node is healthy.';
  return html`<${Section} title="Needs attention" more=${all.length > 0 && html`<span>${all.length}</span>`}>
    ${!all.length && html`<${Empty}><${Mark} state="ok" /> ${calm}<//>`}
    ${all.slice(0, most).map((x) => html`<${Concern} key=${x.text} x=${x} />`)}
    ${all.length > most && html`<p class="look soft"><span></span>
      and ${all.length - most} more: 'coppice status' lists all</p>`}<//>`;
}

function Failures() {
  const [failed, why] = usePolled(`v1/tasks?failed=true&since=24h&limit=${isMember() ? 100 : 5}`, 3000, askTasks);
  const tasks = (failed?.tasks ?? []).filter((x) => x.product).slice(0, 5);
  return (tasks.length > 0 || why?.status === 400) && html`
    <${Section} title="Latest failures" more=${html`<a href="#/tasks?state=failed">all failures</a>`}>
      <${Trouble} why=${why} />
      ${tasks.map((x) => html`<a class="look short" key=${x.id} href="#/tasks/${x.id}" title=${causeOf(x)}>
        <${Mark} state=${x.state} /><span><b>${x.jobs ? `${x.product}/${x.name}` : titleOf(x)}</b>
          ${' '}<span class="soft">${causeOf(x)}</span></span>
        <${Ago} ms=${x.changedMs} /></a>`)}<//>`;
}

const Fact = ({ href, value, of, name, children }) => html`<a href=${href}><span class="soft">${name}</span>
  <b>${value}${of && html` <small class="soft">${of}</small>`}</b>${children}</a>`;

function Facts({ live }) {
  const work = live.counts.items ?? [];
  const sum = (name) => work.reduce((n, x) => n + Number(x[name] ?? 0), 0);
  const nodes = live.nodes.nodes ?? [];
  const slots = nodes.reduce((n, x) => n + (x.state === 'healthy' ? x.slots ?? 0 : 0), 0);
  const leased = nodes.reduce((n, x) => n + (x.leased ?? 0), 0);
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
      of="${isStale() ? '?' : leased} of ${slots} slots in use" />
    <${Fact} name="Waiting" href="#/tasks?state=waiting" value="${count(sum('waiting'))}${more}"
      of=${live.counts.sleeping && `${count(live.counts.sleeping)} until later`} />
    <${Fact} name="Ended in 24 hours" href="#/tasks" value=${count(sum('succeeded') + sum('failed') + sum('cancelled'))}
      of="${count(sum('failed'))} failed"><${Bars} bars=${hours} label="Tasks that ended in each hour" /><//>
    ${!isMember() && html`<${Fact} name="Requests to services" href="#/services"
      value=${rates ? `${rate.toFixed(rate < 10 ? 1 : 0)}/s` : '…'} of=${rates && `${count(held)} held`} />`}
  </section>`;
}

function Running() {
  const [running, why] = usePolled('v1/tasks?state=running&state=leased&newest=true&limit=12', 1000);
  const tasks = running?.tasks ?? [];
  return html`<${Section} title="Running now" more=${html`<a href="#/tasks">all tasks</a>`}>
    <${Trouble} why=${why} />
    ${running && !tasks.length && html`<${Empty}>Nothing is running. 'coppice run -- COMMAND' starts a task.<//>`}
    <table><tbody>${tasks.map((x) => html`<tr key=${x.id}>
      <td class="cut"><a href="#/tasks/${x.id}">${titleOf(x)}</a> <span class="soft">${x.progress?.message}</span></td>
      <td class="wide soft">${x.node}</td>
      <td>${x.product && html`<${Done} percent=${x.progress?.percent} width="130px" />`}</td>
      <td class="num wide"><${Ago} ms=${x.submittedMs} /></td></tr>`)}</tbody></table><//>`;
}

const Next = ({ live }) => (live.status.next ?? []).length > 0 && html`
  <${Section} title="Due next" more=${html`<a href="#/triggers">all triggers</a>`}>
    ${live.status.next.map((x) => html`<p class="look" key=${x.trigger}><${Mark} state="wait" />
      <span>${x.trigger}</span><time>${until(x.dueMs)}</time></p>`)}<//>`;

const LatestEvents = ({ live }) => html`
  <${Section} title="Latest events" more=${html`<a href="#/events">all events</a>`}>
    ${live.events.slice(-9).reverse().map((x) => html`<div class="look short" key=${x.number} title=${eventText(x)}>
      <time>${clock(x.atMs)}</time><span>${eventText(x)}</span></div>`)}<//>`;

function NodeRow({ x }) {
  const memory = x.state === 'healthy' && memoryOf(`node:${x.name}`);
  return html`<tr><td><a class="state" href="#/nodes/${x.name}"><${Mark} state=${nodeState(x)} />${x.name}</a></td>
    <td><${Taken} node=${x} /></td>
    <td class="num soft">${memory && bytes(memory.vital.value)}</td>
    <td class="num">${memory && html`<${Spark} values=${memory.values} label="memory" />`}</td></tr>`;
}

function ServiceRow({ x }) {
  const { name, memoryLimit } = x.spec;
  const values = memoryOf(`service:${name}`)?.values;
  return html`<tr><td><a class="state" href="#/services/${name}"><${Mark} state=${serviceState(x)} />${name}</a></td>
    <td class="soft">${readyOf(x)}</td>
    <td class="num"><${Spark} values=${values} limit=${Number(memoryLimit ?? 0)} label="memory" /></td></tr>`;
}

export function Overview() {
  const live = useLive();
  const nodes = (live.nodes.nodes ?? []).filter((x) => x.state !== 'left');
  const services = live.services.services ?? [];
  const leads = (live.shards.shards ?? []).map((x) => `${x.group} led by ${x.leader || 'nobody'}`);
  return html`<main><${Concerns} live=${live} /><${Failures} />${live.isWhole && html`<${Facts} live=${live} />`}
    <div class="two"><div><${Running} /><${LatestEvents} live=${live} /></div><div>
      <${Section} title="Nodes" more=${html`<a href="#/nodes">all nodes</a>`}><table><tbody>
        ${nodes.filter((x) => !x.fleet).slice(0, most).map((x) => html`<${NodeRow} key=${x.name} x=${x} />`)}
        ${live.nodes.fleets?.slice(0, most).map((x) => html`<${FleetRow} key=${x.name} x=${x} />`)}</tbody></table><//>
      <${Section} title="Services" more=${html`<a href="#/services">all services</a>`}>
        ${live.isWhole && !services.length && html`<${Empty}>There are none.<//>`}
        <table><tbody>${services.slice(0, most).map((x) => html`<${ServiceRow} key=${x.spec.name} x=${x} />`)}
        </tbody></table><//>
      <${Next} live=${live} /></div></div>
    <footer class="soft">${plural(nodes.length, 'node')}, ${leads.join(', ')}</footer></main>`;
}
