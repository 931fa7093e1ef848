// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Does it answer, and is it wearing out?
import { html, useState } from '../base.js';
import { isMember, mayChange, memoryOf, useLive, usePolled, useTraffic } from '../api.js';
import { ServiceOutput } from '../output.js';
import { Action } from '../dialog.js';
import { Ago, Empty, Mark, NodeLink, Section, Spark, State, Title } from '../parts.js';
import { History } from '../plot.js';
import { Table } from '../table.js';
import { bytes, plural, toneOf, took } from '../words.js';
import { Regenerations } from './regenerations.js';
import { Revisions } from './revisions.js';

/** @typedef {import('../words.js').Json} Json */

const isNative = (x) => x.spec.form === 'NATIVE_SERVICE';

const rateOf = (x) => (x ? `${x.perSecond.toFixed(x.perSecond < 10 ? 1 : 0)}/s` : '');

function summaryOf(all) {
  const others = all.filter((x) => x.shown.tone !== 'OK').map((x) => `${x.spec.name}: ${x.shown.state}`);
  if (others.length) return `${others.join('; ')}.`;
  return all.length === 1 ? 'The service is ready.' : `All ${plural(all.length, 'service')} are ready.`;
}

/** @param {{x: Json}} props */
export const ServiceMemory = ({ x: { spec } }) => html`
  <${Spark} values=${memoryOf(`service:${spec.name}`)?.values}
    limit=${Number(spec.memoryLimit ?? 0)} label="memory" />`;

export function Services() {
  const live = useLive();
  const traffic = useTraffic();
  const all = live.services.services ?? [];
  const regenerated = (x) => {
    const last = live.regenerations.regenerations?.find((y) => y.service === x.spec.name);
    return last && html`<${Ago} ms=${last.steps[0].atMs} /> ago`;
  };
  const memory = (x) => x.shown.tone !== 'OFF' && memoryOf(`service:${x.spec.name}`)?.vital.value;
  const columns = [
    ['Service', (x) => html`<a href="#/services/${x.spec.name}"><b>${x.spec.name}</b></a>`, 'name'],
    ['State', (x) => html`<${State} of=${x.shown} />`],
    ['Revision', (x) => html`${x.revision}${x.failed && html` <span class="cause">${x.failed.revision} failed</span>`}`,
      'wide'],
    ['Where', (x) => x.places?.map((y) => y.node || y.why).join(', '), 'wide soft'],
    !isMember() && ['Requests', (x) => rateOf(traffic?.get(x.spec.name)), 'num'],
    !isMember() && ['Took', (x) => traffic?.get(x.spec.name)?.ms > 0 && took(traffic.get(x.spec.name).ms), 'num wide'],
    ['Memory', (x) => memory(x) && bytes(memory(x)), 'num'],
    ['', (x) => html`<${ServiceMemory} x=${x} />`, 'wide'],
    ['Regenerated', regenerated, 'num'],
  ];
  return html`<main>${all.length > 0 && html`<section class="why"><p>${summaryOf(all)}</p></section>`}
    <${Section} title="Services" more=${!isMember() && html`<span>requests: through this gateway</span>`}>
      <${Table} columns=${columns} rows=${live.isWhole ? all : null} keyOf=${(x) => x.spec.name}
        empty="There are none. 'coppice service apply FILE' creates some." /><//></main>`;
}

/** @param {{x: Json}} props */
function Instances({ x }) {
  const columns = [
    ['No.', (y) => String(y.instance ?? 0)],
    ['State', (_, i) => html`<${State} of=${x.shown.parts[i]} />`],
    ['Node', (y) => html`<${NodeLink} name=${y.node} /> <span class="soft">${y.why}</span>`],
    ['For', (y) => html`<${Ago} ms=${y.changedMs} />`],
    ['Revision', (y) => y.node && y.revision, 'num'],
    ['Epoch', (y) => y.epoch, 'wide'],
    ['Address', (y) => y.address, 'wide mono soft'],
  ];
  return html`<${Section} title="Instances"><${Table} columns=${columns} rows=${x.places} /><//>`;
}

/** @param {{x: Json}} props */
function Actions({ x: { spec: { name }, places = [], shown } }) {
  const path = `v1/services/${name}`;
  const withData = places.filter((y) => y.hasData).map((y) => y.node || y.lastNode).join(', ');
  const offers = {
    regenerate: {
      name: 'Regenerate',
      path: 'v1/regenerations',
      body: { target: `service:${name}` },
      what: [`The instances of ${name} save their state and restart one by one. Requests wait meanwhile.`],
    },
    move: {
      name: withData ? 'Move without its data' : 'Move',
      danger: Boolean(withData),
      path: `${path}/move?afresh=${Boolean(withData)}`,
      what: [`The instances of ${name} restart on other nodes, if there are any.`,
        withData && `They start without their files in COPPICE_DATA, which stay on ${withData}.`],
    },
    start: { name: 'Start', path: `${path}/start`, what: [`The instances of ${name} start again.`] },
    stop: {
      name: 'Stop',
      danger: true,
      path: `${path}/stop`,
      what: [`All instances of ${name} stop, and it answers no requests until it is started. Its state is kept.`],
    },
  };
  return shown.actions?.map((y) => html`<${Action} key=${y} version=${shown.version} ...${offers[y]} />`);
}

/// Describes the state of a service, and whether it is wearing out, in a sentence.
function storyOf(x, vitals, traffic) {
  const parts = [x.shown.state];
  if (traffic) parts.push(`${rateOf(traffic)} requests`, `${plural(traffic.held, 'request')} held`);
  const grows = vitals.find((y) => y.vital.leftS > 0);
  if (grows) parts.push(`its ${grows.vital.name} will reach the limit in ${took(1000 * grows.vital.leftS)}`);
  if (x.deploy?.good) parts.push(`revision ${x.revision} is replacing revision ${x.deploy.good.revision}`);
  if (x.failed) parts.push(`back at revision ${x.revision} because revision ${x.failed.revision} failed`);
  return `${parts.join(', ')}.`;
}

function Logs({ x }) {
  const [instance, choose] = useState(0);
  const instances = Array.from({ length: Math.max(x.spec.instances ?? 1, instance + 1) }, (_, i) => i);
  return html`<${ServiceOutput} key=${instance} name=${x.spec.name} instance=${instance}>
    ${instances.length > 1 && html`<select aria-label="Instance" value=${instance}
      onChange=${(e) => choose(Number(e.target.value))}>${instances.map((i) => html`
        <option value=${i}>instance ${i}</option>`)}</select>`}<//>`;
}

export function Service({ name }) {
  const live = useLive();
  const [history] = usePolled(`v1/history?of=service:${name}`, 2000);
  const [cut] = usePolled(`v1/regenerations?of=${name}&limit=100`, 2000);
  const traffic = useTraffic()?.get(name);
  const x = (live.services.services ?? []).find((y) => y.spec.name === name);
  if (!x) return html`<main>${live.isWhole && html`<${Empty}>There is no service '${name}'.<//>`}</main>`;
  const rows = (cut?.regenerations ?? []).filter((y) => y.service === name);
  // A member gets only the outline of a service in another product.
  const isOutline = isMember() && !x.spec.runAs;
  return html`<main>
    <${Title} sub=${isNative(x) ? 'native' : x.spec.command?.join(' ')}
      actions=${mayChange(x) && html`<${Actions} x=${x} />`}>
      <${Mark} tone=${toneOf(x.shown)} /> ${name}<//>
    <section class="why"><p>${storyOf(x, history?.series ?? [], traffic)}</p>
      ${x.owner && html`<p class="soft">Owner: ${x.owner}</p>`}
      ${isOutline && html`<p class="soft">It is not in your products, so you cannot see more.</p>`}
      ${x.lastFailure && html`<p class="soft">Last failure: ${x.lastFailure}</p>`}</section>
    ${isNative(x) ? html`<p class="soft">A native service is part of its node, and shares its memory.</p>`
    : history && !isOutline && html`<${History} series=${history?.series} cuts=${rows}
      limit=${Number(x.spec.memoryLimit ?? 0)} />`}
    <${Instances} x=${x} />
    ${!isOutline && html`<${Revisions} service=${x} />${!isNative(x) && html`<${Logs} x=${x} />`}
      <${Section} title="Regenerations">${cut && html`<${Regenerations} rows=${rows} />`}<//>`}</main>`;
}
