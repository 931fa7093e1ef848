// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The page of a flow: its runs, and a grid that shows which jobs failed in which run.
import { html, useRef, useState } from '../base.js';
import { ask, askTasks, mayRunCode, usePolled } from '../api.js';
import { Action } from '../dialog.js';
import { Cause, Mark, Section, State, TaskLink, Title, Trouble, When } from '../parts.js';
import { Pager, Table, nextTasks, pick } from '../table.js';
import { count, date, day, hasEnded, isBad, minute, parametersOf, plural, toneOf, zone } from '../words.js';
import { TaskActions } from './task_actions.js';
import { Schedule } from './triggers.js';

/** @typedef {import('../words.js').Json} Json */
/** @typedef {Json & {byName: Map<string, Json>}} Run A run with its jobs. */
/** @typedef {{run: string, job: string}} Cell */

const pageSize = 20;
const maxJobsShown = 200;

/** Polls a page of runs with their jobs. Only runs that may have changed are read again. @param {string} path */
function useRuns(path) {
  const known = useRef(new Map());
  return usePolled(path, 2000, async (_, options) => {
    const page = await askTasks(path, options);
    const runs = await Promise.all(page.tasks.map(async (x) => {
      const before = known.current.get(x.id);
      const isSame = before?.changedMs === x.changedMs && before?.shown.state === x.shown.state;
      if (isSame && (hasEnded(x.state) || x.queued)) return before;
      const jobsPath = `v1/tasks/${x.id}/jobs?limit=${maxJobsShown}`;
      const jobs = async (filter = '') => (await ask(jobsPath + filter, options)).tasks ?? [];
      // Failed jobs come first if not all jobs are shown.
      const failed = x.jobs?.count > maxJobsShown ? await jobs('&state=failed&state=timed_out') : [];
      return { ...x, byName: new Map([...failed, ...await jobs()].map((y) => [y.name, y])) };
    }));
    known.current = new Map(runs.map((x) => [x.id, x]));
    return { ...page, runs };
  });
}

/**
 * A default with placeholders is only a hint, because entered values are taken literally.
 * @param {[string, string]} parameter
 */
function fieldOf([name, value]) {
  const type = value.includes('\n') ? 'lines' : 'text';
  if (!value.includes('{{')) return { name, label: name, type, value, required: !value, hint: value ? '' : 'required' };
  const check = (/** @type {string} */ x) => (x.includes('{{') ? 'Enter the value itself, without placeholders.' : '');
  return { name, label: name, type, hint: `default: ${value}`, check };
}

/** @param {{definition: Json}} props */
function Start({ definition }) {
  const { flow, owner, isByMember, revision } = definition;
  const disabled = !mayRunCode(definition, isByMember);
  const fields = Object.entries(flow.parameters ?? {}).sort().map((x) => ({ ...fieldOf(x), disabled }));
  return !(disabled && fields.some((x) => x.required)) && html`<${Action} name="Start" path="v1/flows/${flow.name}/runs"
    version=${String(revision)} fields=${fields}
    request=${(/** @type {Json} */ parameters) => ({ body: { parameters } })}
    what=${[`A new run of ${flow.name} starts now${isByMember ? `, as ${owner}` : ''}.`]}
    done=${(/** @type {Json} */ x) => { location.hash = `#/flows/${x.id}`; }} />`;
}

/** @param {Run} run */
const tookMs = (run) => Number(run.shown.tookMs ?? 0);

/** A run that stands for another time has that time, with its zone. @param {{run: Run, longest: number}} props */
function Column({ run, longest }) {
  const lines = run.shown.time?.slice('2000-'.length).split(' ')
    ?? [day(run.submittedMs), minute(run.submittedMs), zone];
  return html`<th scope="col"><a href="#/flows/${run.id}"
      title="${run.id}, ${date(run.submittedMs)}: ${run.shown.state} ${run.shown.took ?? ''}">
    <i class=${toneOf(run.shown)} style=${{ height: `${3 + (25 * tookMs(run)) / longest}px` }}></i>
    ${lines.map((/** @type {string} */ x) => html`<span>${x}</span>`)}</a></th>`;
}

/** @param {{runs: Run[], names: string[], chosen?: Cell, choose: (x: Cell) => void}} props */
function Grid({ runs, names, chosen, choose }) {
  const longest = Math.max(1, ...runs.map(tookMs));
  const cell = (/** @type {Run} */ run, /** @type {string} */ name) => {
    const job = run.byName.get(name);
    const label = job && `${name} in ${run.id}: ${job.shown.state}`;
    return html`<td key=${run.id}>${job && html`<button class=${toneOf(job.shown)} title=${label} aria-label=${label}
      aria-pressed=${chosen?.run === run.id && chosen?.job === name}
      onClick=${() => choose({ run: run.id, job: name })}><${Mark} tone=${toneOf(job.shown)} /></button>`}</td>`;
  };
  return html`<div class="grid"><table>
    <thead><tr><td></td>${runs.map((x) => html`<${Column} key=${x.id} run=${x} longest=${longest} />`)}</tr></thead>
    <tbody>${names.map((name) => html`<tr key=${name}><th scope="row" title=${name}>${name}</th>
      ${runs.map((x) => cell(x, name))}</tr>`)}</tbody></table></div>`;
}

/** @param {{job?: Json}} props */
function Chosen({ job }) {
  if (!job) return html`<footer class="chosen soft">Select a job to see how it ended, or to rerun it.</footer>`;
  return html`<footer class="chosen"><div>
      <p><b>${job.name}</b> in run <a href="#/flows/${job.parent}">${job.parent}</a>: <${State} of=${job.shown} />
        ${job.shown.took && `, ${job.shown.took}`}</p><p><${Cause} of=${job} /></p></div>
    <div class="actions"><a class="button" href="#/tasks/${job.id}">Open job</a>
      <${TaskActions} task=${job} only=${['rerun']} /></div></footer>`;
}

/** Returns a run's first failed job, which is the default selection. @param {Run} run @returns {Cell | undefined} */
function firstFailure(run) {
  const job = [...run.byName.values()].find(isBad);
  return job && { run: run.id, job: job.name };
}

/** @param {{runs: Run[]}} props */
function JobsByRuns({ runs }) {
  const [picked, choose] = useState(/** @type {Cell | undefined} */ (undefined));
  const chosen = picked ?? firstFailure(runs[0]);
  const names = [...new Set(runs.flatMap((x) => [...x.byName.keys()]))];
  const jobCount = Math.max(...runs.map((x) => x.jobs?.count ?? 0));
  const note = jobCount > maxJobsShown ? `the failed ones and the first ${maxJobsShown} of ${count(jobCount)} jobs`
    : 'newest first; height: duration';
  return html`<${Section} title="Jobs by runs" more=${html`<span>${note}</span>`}>
    <${Grid} runs=${runs} names=${names} chosen=${chosen} choose=${choose} />
    <${Chosen} job=${chosen && runs.find((x) => x.id === chosen.run)?.byName.get(chosen.job)} /><//>`;
}

/** @type {import('../table.js').Column[]} */
const runColumns = [
  ['Run', (x) => html`<${TaskLink} x=${x}>${x.id}<//>`, 'mono'],
  ['Outcome', (x) => html`<${State} of=${x.shown} />`],
  ['Submitted', (x) => html`<${When} ms=${x.submittedMs} />${x.shown.time && `, for ${x.shown.time}`}`, 'whole'],
  ['Took', (x) => x.shown.took, 'num'],
  ['Cause or result', (x) => html`${x.parameters && html`<b>${parametersOf(x)}</b> `}
    ${x.cause ? html`<${Cause} of=${x} />` : x.shown.note}`, 'cut soft'],
];

/** @param {{run: Run}} props */
const Latest = ({ run }) => html`<section class="why">
  <p class="text">Last run: <${State} of=${run.shown} />, <${TaskLink} x=${run}>${run.id}<//></p>
  ${isBad(run) && html`<p><${Cause} of=${run} /></p>`}</section>`;

/** @param {{name: string, behind: URLSearchParams}} props *behind* selects the page; it is empty for the first. */
function Runs({ name, behind }) {
  const path = `v1/tasks?flow=${encodeURIComponent(name)}&newest=true&limit=${pageSize}&${behind}`;
  const [page, why] = useRuns(path);
  /** @type {Run[]} */
  const runs = page?.runs ?? [];
  return html`<${Trouble} why=${why} />${runs.length > 0 && !behind.size && html`<${Latest} run=${runs[0]} />`}
    ${runs.length > 0 && html`<${JobsByRuns} runs=${runs} />`}
    <${Schedule} flow=${name} />
    ${page && html`<${Section} title="Runs"><${Table} columns=${runColumns} rows=${runs}
      empty=${page.next ? 'None among the runs searched so far.' : 'The history has none.'} />
      <${Pager} isFirst=${!behind.size} next=${nextTasks(page)} /><//>`}`;
}

/** @param {{name: string, query: URLSearchParams}} props */
export function Flow({ name, query }) {
  const [definition, why] = usePolled(`v1/flows/${name.split('/').map(encodeURIComponent).join('/')}`);
  // A flow can have runs but no definition: it was removed, or the runs belong to a trigger with a single task.
  const isUnknown = why?.status === 404;
  const flow = isUnknown ? undefined : definition?.flow;
  const summary = flow && plural(flow.jobs?.length, 'job') + (definition?.owner ? `, owner ${definition.owner}` : '');
  const behind = pick(query, ['after', 'afterMs']);
  return html`<main>
    <${Title} sub=${isUnknown ? 'No flow of this name is defined.' : summary}
      actions=${flow && html`<${Start} definition=${definition} />`}>${name}<//>
    <${Trouble} why=${!isUnknown && why} /><${Runs} name=${name} behind=${behind} />
    ${flow && html`<${Section} title="Definition" more=${html`<span>revision ${definition?.revision}</span>`}>
      <pre class="spec">${JSON.stringify(flow, null, 2)}</pre><//>`}</main>`;
}
