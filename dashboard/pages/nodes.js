// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Which machine is unwell, and what has been done about it?
import { html } from '../base.js';
import { askTasks, isMember, isStale, may, memoryOf, useLive, usePolled } from '../api.js';
import { Action, Ago, Bar, Empty, Mark, Section, Spark, State, Taken, Title } from '../parts.js';
import { History } from '../plot.js';
import { bytes, count, describeUsage, gpus, plural, processors, titleOf, took } from '../words.js';
import { Regenerations } from './regenerations.js';

export function nodeState(x) {
  if (x.name.startsWith('client:')) return x.quarantined ? 'quarantined' : x.connected ? 'healthy' : 'suspect';
  if (x.state !== 'healthy') return x.state || 'unknown';
  if (x.regeneration && x.regeneration !== 'NO_PHASE') return 'regenerating';
  if (x.quarantined) return 'quarantined';
  if (x.suspected) return 'suspect';
  return Number(x.drainedMs) ? 'drained' : 'healthy';
}

function summaryOf(nodes) {
  const unwell = nodes.filter((x) => !['healthy', 'left'].includes(nodeState(x)));
  if (!unwell.length && nodes.length === 1) return 'The node is healthy.';
  if (!unwell.length) return `All ${count(nodes.length)} nodes are healthy.`;
  return `${unwell.map((x) => `${x.name} is ${nodeState(x)}`).slice(0, 5).join(', ')}`
    + `${unwell.length > 5 ? ` and ${unwell.length - 5} others need attention` : ''}.`;
}

/** @param {import('../words.js').Json} x The resources of a worker. */
const describeResources = (x) => `Memory of tasks: ${bytes(x.usedRamBytes)} used, ${bytes(x.promisedRamBytes)} promised`
  + ` of ${bytes(x.ramBytes)}.`
  + (x.gpus ? ` GPUs: ${gpus(x.promisedGpus, x.promisedMilliGpus)} promised of ${x.gpus}.` : '');

/** @param {import('../words.js').Json} x The resources of a worker. */
const describeLoad = (x) => `The machine has a load of ${processors(x.load)} on ${plural(x.processors, 'processor')}.`
  + ` Tasks keep ${processors(x.usedCpus)} of them busy.`;

/** @param {import('../words.js').Json} x A `DiskSpace`. */
const describeDisk = (x) => `${bytes(x.freeBytes)} of ${bytes(x.sizeBytes)}`;

function Row({ x, leads, withGpus }) {
  const memory = x.state === 'healthy' && memoryOf(`node:${x.name}`);
  return html`<tr><td><a href="#/nodes/${x.name}"><b>${x.name}</b></a></td>
    <td><${State} state=${nodeState(x)} word=${nodeState(x)} /></td>
    <td><${Ago} ms=${x.changedMs} /></td><td><${Taken} node=${x} /></td>
    <td class="num">${x.resources?.processors && processors(x.resources.usedCpus)}</td>
    ${['usedRamBytes', 'promisedRamBytes', 'ramBytes'].map((key) => html`
      <td class="num whole">${x.resources && bytes(x.resources[key])}</td>`)}
    <td class="num whole" title=${x.disk && describeDisk(x.disk)}>${x.disk && bytes(x.disk.freeBytes)}</td>
    ${withGpus && html`<td>${x.resources?.gpus
      && `${gpus(x.resources.promisedGpus, x.resources.promisedMilliGpus)}/${x.resources.gpus}`}</td>`}
    <td class="wide" title=${memory && bytes(memory.vital.value)}>
      <${Spark} values=${memory?.values} label="memory" /></td>
    <td class="wide soft">${leads || (x.manager ? 'nothing' : 'a worker')}</td>
    <td class="wide soft">${x.labels?.join(' ')}</td><td class="wide soft">${x.version}</td>
    <td class="wide mono soft">${x.address}</td></tr>`;
}

/** @param {{ x: import('../words.js').Json }} props A fleet. */
export const FleetRow = ({ x }) => html`<tr><td><a class="state" href="#/nodes?fleet=${x.name}">
    <${Mark} state=${x.healthy ? 'healthy' : 'left'} />fleet ${x.name}</a></td>
  <td class="soft" colspan="3">${plural(x.healthy ?? 0, 'node')}${x.gone ? `, ${count(x.gone)} gone` : ''},
    ${' '}${isStale() ? '?' : count(x.resources?.promisedSlots ?? 0)} of
    ${' '}${plural(x.slots ?? 0, 'slot')} taken</td></tr>`;

export function Nodes({ query }) {
  const live = useLive();
  const fleet = query.get('fleet') ?? '';
  const fleets = (live.nodes.fleets ?? []).filter((x) => !fleet || x.name === fleet);
  const nodes = (live.nodes.nodes ?? []).filter((x) => (x.fleet ?? '') === fleet);
  const shards = live.shards.shards ?? [];
  const leads = (name) => shards.filter((x) => x.leader === name).map((x) => x.group).join(', ');
  const withGpus = nodes.some((x) => x.resources?.gpus);
  return html`<main>
    ${!fleet && nodes.length > 0 && html`<section class="why"><p>${summaryOf(nodes)}</p>
      ${live.nodes.notes?.map((x) => html`<p class="soft">${x}</p>`)}</section>`}
    ${fleets.length > 0 && html`<${Section} title="Fleets"><table><tbody>
      ${fleets.map((x) => html`<${FleetRow} key=${x.name} x=${x} />`)}</tbody></table><//>`}
    <${Section} title=${fleet ? `Nodes of ${fleet}` : 'Nodes'}><div class="wrap">
      <table><thead><tr><th>Node</th><th>State</th><th>For</th><th>Slots</th>
      <th class="num">CPU used</th><th class="num">RAM used</th><th class="num">Promised</th><th class="num">Total</th>
      <th class="num">Disk free</th>${withGpus && html`<th>GPUs</th>`}<th class="wide">Own memory</th>
      <th class="wide">Leads</th><th class="wide">Labels</th>
      <th class="wide">Version</th><th class="wide">Address</th></tr></thead>
      <tbody>${nodes.map((x) => html`<${Row} key=${x.name} x=${x} leads=${leads(x.name)}
        withGpus=${withGpus} />`)}</tbody></table></div><//>
    ${!isMember() && html`<${Section} title="Regenerations">
      <${Regenerations} rows=${live.regenerations.regenerations ?? []} /><//>`}</main>`;
}

const partState = { RUNNING: 'ok', SILENT: 'bad', STOPPING: 'warn', ENDED: 'off' };

function Part({ part, slowest }) {
  const us = Number(part.answerUs ?? 0);
  const wait = us < 1000 ? '<1ms' : took(us / 1000);
  return html`<li><span title="${count(part.handled)} messages handled">
    <span><${Mark} state=${partState[part.state]} /> ${part.name}
      ${part.restarts > 0 && html` <small class="soft">${plural(part.restarts, 'restart')}</small>`}</span>
    <${Bar} percent=${(100 * us) / slowest} label="wait" />
    <small class="num soft">${part.answerUs && wait}</small></span>
    ${part.parts && html`<ul class="tree">
      ${part.parts.map((x) => html`<${Part} key=${x.name} part=${x} slowest=${slowest} />`)}</ul>`}</li>`;
}

function Parts({ name }) {
  const [tree] = usePolled(`v1/nodes/${name}/tree`, 3000);
  const parts = tree?.root?.parts ?? [];
  const slowest = Math.max(20_000, ...parts.map((y) => Number(y.answerUs ?? 0)));
  return html`<${Section} title="Parts, and how long messages to them wait">
    <ul class="tree">${parts.map((x) => html`<${Part} key=${x.name} part=${x} slowest=${slowest} />`)}</ul><//>`;
}

function RunsHere({ name }) {
  const live = useLive();
  const [reply] = usePolled(`v1/tasks?node=${name}&newest=true&limit=100`, 2000, askTasks);
  const tasks = reply?.tasks ?? [];
  const services = (live.services.services ?? []).filter((x) => x.places?.some((y) => y.node === name));
  return html`<${Section} title="Runs here">
    ${reply && !tasks.length && !services.length && html`<${Empty}>Nothing.<//>`}
    ${tasks.map((x) => html`<a class="look" key=${x.id} href="#/tasks/${x.id}"><${Mark} state=${x.state} />
      <span>${titleOf(x)} <span class="soft">${x.owner}</span></span>
      <span class="soft">${x.usage && `${describeUsage(x.usage)}, `}
        ${x.product && `${Math.floor(x.progress?.percent ?? 0)}% done`}</span>
      </a>`)}
    ${reply?.next && html`<p class="inside soft">These are the newest ${tasks.length}.</p>`}
    ${services.map((x) => html`<a class="look" key=${x.spec.name} href="#/services/${x.spec.name}">
      <${Mark} state="ok" /><span>service ${x.spec.name}</span></a>`)}<//>`;
}

const Actions = ({ name, state }) => may('OPERATOR') && html`
  ${['drained', 'quarantined'].includes(state)
    ? html`<${Action} name="Release" path="v1/nodes/${name}/release" what="It gets tasks again immediately." />`
    : state === 'healthy' && html`<${Action} name="Drain" path="v1/nodes/${name}/drain" what="It gets no new tasks until
        it is released. Running ones move at their next checkpoint, or run to their end." />`}
  ${state !== 'down' && html`<${Action} name="Regenerate" path="v1/regenerations" body=${{ target: `node:${name}` }}
    what="Its tasks and services move, and it restarts. Requests wait meanwhile; none fails." />`}
  ${['down', 'left'].includes(state) && html`<${Action} name="Forget" role="ADMIN" danger method="DELETE"
    path="v1/nodes/${name}" what="It is removed from the list." />`}`;

export function Node({ name }) {
  const live = useLive();
  const [history] = usePolled(`v1/history?of=node:${name}`, 2000);
  const [cut] = usePolled(`v1/regenerations?of=${name}&limit=100`, 5000);
  const node = (live.nodes.nodes ?? []).find((x) => x.name === name);
  if (!node) return html`<main><${Empty}>There is no node '${name}'.<//></main>`;
  const state = nodeState(node);
  const roles = [node.manager && 'manager', node.worker && 'worker'].filter(Boolean).join(', ');
  const rows = (cut?.regenerations ?? []).filter((x) => !x.service && x.node === name);
  const notes = node.notes?.length ? node.notes : [`${name} is ${state}.`];
  return html`<main>
    <${Title} sub="${roles}, process ${node.pid ?? '?'} on ${node.host}, ${node.address}"
      actions=${html`<${Actions} name=${name} state=${state} />`}><${State} state=${state} word=${name} /><//>
    <section class="why">${notes.map((x) => html`<p>${x}</p>`)}
      ${node.resources?.processors && html`<p>${describeLoad(node.resources)}</p>`}
      ${node.disk && html`<p class="soft">Disk: ${describeDisk(node.disk)} free.</p>`}
      ${node.resources && html`<p class="soft">${describeResources(node.resources)}</p>`}</section>
    <${RunsHere} name=${name} />
    <div class="two"><div>${history && html`<${History} series=${history.series} cuts=${rows} />`}</div>
      <div>${state !== 'down' && !isMember() && html`<${Parts} name=${name} />`}</div></div></main>`;
}
