// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Which machine is unwell, and what has been done about it?
import { html } from '../base.js';
import { askTasks, isMember, isStale, memoryOf, useLive, usePolled } from '../api.js';
import { Action } from '../dialog.js';
import { Ago, Bar, Empty, Mark, Section, Spark, State, Taken, TaskLink, Title, Trouble } from '../parts.js';
import { History } from '../plot.js';
import { Table } from '../table.js';
import { bytes, count, describeUsage, gpus, plural, processors, titleOf, toneOf, took } from '../words.js';
import { Regenerations } from './regenerations.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {import('../words.js').Json} x The resources of a worker. */
const describeResources = (x) => `Memory of tasks: ${bytes(x.usedRamBytes)} used, ${bytes(x.promisedRamBytes)} promised`
  + ` of ${bytes(x.ramBytes)}.`
  + (x.gpus ? ` GPUs: ${gpus(x.promisedGpus, x.promisedMilliGpus)} promised of ${x.gpus}.` : '');

/** @param {import('../words.js').Json} x The resources of a worker. */
const describeLoad = (x) => `The machine has a load of ${processors(x.load)} on ${plural(x.processors, 'processor')}.`
  + ` Tasks keep ${processors(x.usedCpus)} of them busy.`;

/** @param {import('../words.js').Json} x A `DiskSpace`. */
const describeDisk = (x) => `${bytes(x.freeBytes)} of ${bytes(x.sizeBytes)}`;

/** Returns the series of a node's own memory, while the node is up. @param {Json} x */
export const nodeMemory = (x) => (x.state === 'healthy' ? memoryOf(`node:${x.name}`) : undefined);

/** @param {Json[]} nodes @param {Json[]} shards @returns {(import('../table.js').Column | false)[]} */
const columnsOf = (nodes, shards) => [
  ['Node', (x) => html`<a href="#/nodes/${x.name}"><b>${x.name}</b></a>`, 'name'],
  ['State', (x) => html`<${State} of=${x.shown} />`],
  ['For', (x) => html`<${Ago} ms=${x.drainedMs ?? x.changedMs} />`],
  ['Slots', (x) => x.worker && html`<${Taken} node=${x} />`],
  ['CPU used', (x) => x.resources?.processors && processors(x.resources.usedCpus), 'num'],
  ['RAM used', (x) => x.resources && bytes(x.resources.usedRamBytes), 'num'],
  ['Promised', (x) => x.resources && bytes(x.resources.promisedRamBytes), 'num wide'],
  ['Total', (x) => x.resources && bytes(x.resources.ramBytes), 'num wide'],
  ['Disk free', (x) => x.disk && bytes(x.disk.freeBytes), 'num'],
  nodes.some((x) => x.resources?.gpus) && ['GPUs', ({ resources: x }) => x?.gpus
    && `${gpus(x.promisedGpus, x.promisedMilliGpus)}/${x.gpus}`, 'num'],
  ['Own memory', (x) => html`<${Spark} values=${nodeMemory(x)?.values} label="memory" />`, 'wide'],
  ['Roles', (x) => x.shown.note?.replaceAll(',', ', '), 'soft'],
  ['Leads', (x) => shards.filter((y) => y.leader === x.name).map((y) => y.group).join(', '), 'wide soft'],
  ['Labels', (x) => x.labels?.join(' '), 'wide soft'],
  ['Version', (x) => x.version, 'wide soft'],
];

/** @type {import('../table.js').Column[]} */
const fleetColumns = [
  ['', (x) => html`<a href="#/nodes?fleet=${x.name}">
    <${State} of=${x.healthy && { tone: 'OK' }}>fleet ${x.name}<//></a>`],
  ['', (x) => `${plural(x.healthy ?? 0, 'node')}${x.gone ? `, ${count(x.gone)} gone` : ''}, `
    + `${isStale() ? '?' : count(x.usedSlots)} of ${plural(x.slots ?? 0, 'slot')} taken`, 'soft'],
];

/** @param {{fleets?: Json[]}} props */
export const Fleets = ({ fleets }) => html`<${Table} columns=${fleetColumns} rows=${fleets} />`;

export function Nodes({ query }) {
  const live = useLive();
  const fleet = query.get('fleet') ?? '';
  const fleets = (live.nodes.fleets ?? []).filter((x) => !fleet || x.name === fleet);
  const nodes = (live.nodes.nodes ?? []).filter((x) => (x.fleet ?? '') === fleet);
  return html`<main>
    ${!fleet && nodes.length > 0 && html`<section class="why"><p>Nodes: ${live.nodes.shown?.note}.</p>
      ${live.nodes.notes?.map((x) => html`<p class="soft">${x}</p>`)}</section>`}
    ${fleets.length > 0 && html`<${Section} title="Fleets"><${Fleets} fleets=${fleets} /><//>`}
    <${Section} title=${fleet ? `Nodes of ${fleet}` : 'Nodes'}>
      <${Table} columns=${columnsOf(nodes, live.shards.shards ?? [])} rows=${nodes} keyOf=${(x) => x.name} /><//>
    ${!isMember() && html`<${Section} title="Regenerations">
      <${Regenerations} rows=${live.regenerations.regenerations ?? []} /><//>`}</main>`;
}

const partTones = { RUNNING: 'ok', SILENT: 'bad', STOPPING: 'warn', ENDED: 'off' };

function Part({ part, slowest }) {
  const us = Number(part.answerUs ?? 0);
  const wait = us < 1000 ? '<1ms' : took(us / 1000);
  return html`<li><span title="${count(part.handled)} messages handled">
    <span><${Mark} tone=${partTones[part.state]} /> ${part.name}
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

/** @type {import('../table.js').Column[]} */
const taskColumns = [
  ['', (x) => html`<${State} of=${x.shown} />`],
  ['', (x) => html`<${TaskLink} x=${x}>${titleOf(x)}<//> <span class="soft">${x.owner}</span>`, 'cut'],
  ['', (x) => x.usage && describeUsage(x.usage), 'num soft'],
  ['', (x) => x.product && `${Math.floor(x.progress?.percent ?? 0)}% done`, 'num soft'],
];

function RunsHere({ name }) {
  const live = useLive();
  const [reply, why] = usePolled(`v1/tasks?node=${name}&newest=true&limit=100`, 2000, askTasks);
  const tasks = reply?.tasks ?? [];
  const services = (live.services.services ?? []).filter((x) => x.places?.some((y) => y.node === name));
  return html`<${Section} title="Runs here"><${Trouble} why=${why} />
    ${reply && !tasks.length && !services.length && html`<${Empty}>Nothing.<//>`}
    <${Table} columns=${taskColumns} rows=${tasks} />
    ${reply?.next && html`<p class="inside soft">These are the newest ${tasks.length}.</p>`}
    ${services.map((x) => html`<a class="look" key=${x.spec.name} href="#/services/${x.spec.name}">
      <${State} of=${x.shown} /><span>service ${x.spec.name}</span></a>`)}<//>`;
}

/** @param {{node: Json}} props */
function Actions({ node: { name, shown } }) {
  const path = `v1/nodes/${name}`;
  const offers = {
    release: { name: 'Release', path: `${path}/release`, what: [`${name} gets tasks again immediately.`] },
    drain: {
      name: 'Drain',
      path: `${path}/drain`,
      what: [`${name} gets no new tasks until it is released. Running ones move at their next checkpoint, or run to `
        + 'their end.'],
    },
    regenerate: {
      name: 'Regenerate',
      path: 'v1/regenerations',
      body: { target: `node:${name}` },
      what: [`${name} restarts. Its commands keep running, and its other work moves or starts again.`],
    },
    forget: {
      name: 'Forget', path, method: 'DELETE', role: 'ADMIN', danger: true, what: [`${name} is removed from the list.`],
    },
  };
  return shown.actions?.map((x) => html`<${Action} key=${x} role="OPERATOR"
    version=${shown.version} ...${offers[x]} />`);
}

export function Node({ name }) {
  const live = useLive();
  const [history] = usePolled(`v1/history?of=node:${name}`, 2000);
  const [cut] = usePolled(`v1/regenerations?of=${name}&limit=100`, 5000);
  const node = (live.nodes.nodes ?? []).find((x) => x.name === name);
  if (!node) return html`<main><${Empty}>There is no node '${name}'.<//></main>`;
  const rows = (cut?.regenerations ?? []).filter((x) => !x.service && x.node === name);
  const { shown } = node;
  return html`<main>
    <${Title} sub="${shown.note?.replaceAll(',', ', ')}, process ${node.pid ?? '?'} on ${node.host}, ${node.address}"
      actions=${html`<${Actions} node=${node} />`}><${Mark} tone=${toneOf(shown)} /> ${name}<//>
    <section class="why"><p><${State} of=${shown} /></p>
      ${(shown.lines ?? (shown.tone === 'OK' ? node.notes : []))?.map((x) => html`<p>${x}</p>`)}
      ${node.resources?.processors && html`<p>${describeLoad(node.resources)}</p>`}
      ${node.disk && html`<p class="soft">Disk: ${describeDisk(node.disk)} free.</p>`}
      ${node.resources && html`<p class="soft">${describeResources(node.resources)}</p>`}</section>
    <${RunsHere} name=${name} />
    <div class="two"><div>${history && html`<${History} series=${history.series} cuts=${rows} />`}</div>
      <div>${node.state === 'healthy' && !isMember() && html`<${Parts} name=${name} />`}</div></div></main>`;
}
