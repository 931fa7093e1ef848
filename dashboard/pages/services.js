// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Does it answer, and is it wearing out?
import { html, useState } from '../base.js';
import { isMember, mayChange, memoryOf, useLive, usePolled, useTraffic } from '../api.js';
import { ServiceOutput } from '../output.js';
import { Action, Ago, Empty, Section, Spark, State, Title } from '../parts.js';
import { History } from '../plot.js';
import { bytes, plural, took } from '../words.js';
import { Regenerations } from './regenerations.js';
import { Revisions } from './revisions.js';

// An instance has two places while it overlaps with its successor.
const ready = (x) => new Set(x.places?.filter((y) => y.status === 'SERVICE_READY').map((y) => y.instance ?? 0)).size;
const wanted = (x) => x.spec.instances ?? 1;
export const readyOf = (x) => (x.stopped ? 'stopped' : `${ready(x)} of ${wanted(x)} ready`);

export function serviceState(x) {
  if (ready(x) >= wanted(x)) return 'ok';
  return ready(x) || x.stopped ? 'warn' : 'bad';
}

const isNative = (x) => x.spec.form === 'NATIVE_SERVICE';

const rateOf = (x) => (x ? `${x.perSecond.toFixed(x.perSecond < 10 ? 1 : 0)}/s` : '');

function summaryOf(all) {
  const bad = all.filter((x) => serviceState(x) !== 'ok').map((x) => x.spec.name);
  if (!bad.length) return all.length === 1 ? 'The service answers.' : `All ${plural(all.length, 'service')} answer.`;
  return `${bad.join(', ')}: not all instances answer.`;
}

function Row({ x, regenerations, traffic }) {
  const { name, memoryLimit } = x.spec;
  const last = regenerations.find((y) => y.service === name);
  const memory = memoryOf(`service:${name}`);
  return html`<tr><td><a href="#/services/${name}"><b>${name}</b></a></td>
    <td><${State} state=${serviceState(x)} word=${readyOf(x)} /></td>
    <td class="wide">${x.revision}${x.failed && html` <span class="cause">${x.failed.revision} failed</span>`}</td>
    <td class="wide soft">${x.places?.map((y) => y.node || y.why).join(', ')}</td>
    ${!isMember() && html`<td class="num">${rateOf(traffic)}</td>
      <td class="num wide">${traffic?.ms > 0 && took(traffic.ms)}</td>`}
    <td class="num">${memory && bytes(memory.vital.value)}</td>
    <td><${Spark} values=${memory?.values} limit=${Number(memoryLimit ?? 0)} label="memory" /></td>
    <td>${last ? html`<${Ago} ms=${last.steps[0].atMs} /> ago`
    : x.revision && html`<span class="soft">never</span>`}</td></tr>`;
}

export function Services() {
  const live = useLive();
  const traffic = useTraffic();
  const all = live.services.services ?? [];
  return html`<main>${all.length > 0 && html`<section class="why"><p>${summaryOf(all)}</p></section>`}
    <${Section} title="Services" more=${!isMember() && html`<span>requests: through this gateway</span>`}>
    ${live.isWhole && !all.length && html`<${Empty}>There are none. 'coppice service apply FILE' creates some.<//>`}
    <div class="wrap"><table><thead><tr><th>Service</th><th>Ready</th><th class="wide">Revision</th>
      <th class="wide">Where</th>${!isMember() && html`<th class="num">Requests</th><th class="num wide">Took</th>`}
      <th class="num">Memory</th>
      <th></th><th>Regenerated</th></tr></thead><tbody>${all.map((x) => html`<${Row} key=${x.spec.name} x=${x}
        regenerations=${live.regenerations.regenerations ?? []} traffic=${traffic?.get(x.spec.name)} />`)}
    </tbody></table></div><//></main>`;
}

const Place = ({ x }) => html`<tr><td>${x.instance ?? 0}</td>
  <td><${State} state=${x.status === 'SERVICE_READY' ? 'ok' : 'warn'}
    word=${(x.status ?? 'nowhere').replace('SERVICE_', '').toLowerCase()} /></td>
  <td>${x.node ? html`<a href="#/nodes/${x.node}">${x.node}</a>` : html`<span class="soft">${x.why}</span>`}</td>
  <td><${Ago} ms=${x.changedMs} /></td><td>${x.node && x.revision}</td><td class="wide">${x.epoch}</td>
  <td class="wide mono soft">${x.address}</td></tr>`;

/// Describes the state of a service, and whether it is wearing out, in a sentence.
function storyOf(x, vitals, traffic) {
  const parts = [readyOf(x)];
  if (traffic) parts.push(`${rateOf(traffic)} requests`, `${plural(traffic.held, 'request')} held`);
  const grows = vitals.find((y) => y.vital.leftS > 0);
  if (grows) parts.push(`its ${grows.vital.name} will reach the limit in ${took(1000 * grows.vital.leftS)}`);
  if (x.deploy?.good) parts.push(`revision ${x.revision} is replacing revision ${x.deploy.good.revision}`);
  if (x.failed) parts.push(`back at revision ${x.revision} because revision ${x.failed.revision} failed`);
  return `${parts.join(', ')}.`;
}

function Logs({ x }) {
  const [instance, choose] = useState(0);
  const instances = Array.from({ length: Math.max(wanted(x), instance + 1) }, (_, i) => i);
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
    <${Title} sub=${isNative(x) ? 'native' : x.spec.command?.join(' ')} actions=${mayChange(x) && html`
      <${Action} name="Regenerate" path="v1/regenerations" body=${{ target: `service:${name}` }}
        what="Its instances save their state and restart one by one. Requests wait, and none fails." />
      <${Action} name="Move" path="v1/services/${name}/move"
        what="Its instances move to other nodes, if there are any. Nothing is lost." />`}>
      <${State} state=${serviceState(x)} word=${name} /><//>
    <section class="why"><p>${storyOf(x, history?.series ?? [], traffic)}</p>
      ${x.owner && html`<p class="soft">Owner: ${x.owner}</p>`}
      ${isOutline && html`<p class="soft">It is not in your products, so you cannot see more.</p>`}
      ${x.lastFailure && html`<p class="soft">Last failure: ${x.lastFailure}</p>`}</section>
    ${isNative(x) ? html`<p class="soft">A native service is part of its node, and shares its memory.</p>`
    : history && html`<${History} series=${history?.series} cuts=${rows} limit=${Number(x.spec.memoryLimit ?? 0)} />`}
    <${Section} title="Instances"><div class="wrap"><table><thead><tr><th>No.</th><th>State</th><th>Node</th>
      <th>For</th><th>Revision</th><th class="wide">Epoch</th><th class="wide">Address</th></tr></thead>
      <tbody>${x.places?.map((y) => html`<${Place} key=${y.epoch} x=${y} />`)}</tbody></table></div><//>
    ${!isOutline && html`<${Revisions} service=${x} />${!isNative(x) && html`<${Logs} x=${x} />`}
      <${Section} title="Regenerations">${cut && html`<${Regenerations} rows=${rows} />`}<//>`}</main>`;
}
