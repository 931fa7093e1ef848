// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The page of a flow: its runs, and a grid that shows which jobs failed in which run.
import { html, useRef, useState } from '../base.js';
import { ask, askTasks, mayRunCode, usePolled } from '../api.js';
import { Action, Cause, Empty, Mark, Rerun, Section, State, Title, Trouble, When, look } from '../parts.js';
import {
  count, date, day, durationOf, hasEnded, hasFailed, minute, ownTime, parametersOf, plural, shownState, stateWord, took,
} from '../words.js';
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
      const isSame = before?.changedMs === x.changedMs && shownState(before) === shownState(x);
      if (isSame && (hasEnded(x.state) || x.queued)) return before;
      const { tasks = [] } = await ask(`v1/tasks/${x.id}/jobs?limit=${maxJobsShown}`, options);
      return { ...x, byName: new Map(tasks.map((/** @type {Json} */ y) => [y.name, y])) };
    }));
    known.current = new Map(runs.map((x) => [x.id, x]));
    return { ...page, runs };
  });
}

/** Starts a run. Sends only edited parameters, since a default may be a template. @param {{definition: Json}} props */
function Start({ definition }) {
  const { flow, owner, isByMember } = definition;
  const mayChoose = mayRunCode(definition, isByMember);
  const [parameters, set] = useState(/** @type {Record<string, string>} */ ({}));
  const defaults = Object.entries(flow.parameters ?? {}).sort(([a], [b]) => a.localeCompare(b));
  const changed = Object.entries(parameters).filter(([name, value]) => value !== flow.parameters?.[name]);
  return html`<${Action} name="Start" path="v1/flows/${flow.name}/runs"
      body=${{ parameters: Object.fromEntries(changed) }}
      what="A new run of ${flow.name} starts now${isByMember ? `, as ${owner}` : ''}."
      isAllowed=${mayChoose || defaults.every(([, value]) => value)}
      done=${(/** @type {Json} */ x) => { location.hash = `#/flows/${x.id}`; }}>
    ${defaults.map(([name, value]) => html`<label key=${name}><span>${name}</span>
      <input value=${parameters[name] ?? value} required=${!value} placeholder=${value ? '' : 'required'}
        disabled=${!mayChoose}
        onInput=${(/** @type {Json} */ e) => set((old) => ({ ...old, [name]: e.target.value }))} /></label>`)}<//>`;
}

/** Returns a run's time to show. A backfilled run keeps its scheduled day in any time zone. @param {Run} run */
const shownMs = (run) => Date.parse(ownTime(run).replace(' ', 'T')) || run.submittedMs;

/** @param {{run: Run, longest: number}} props */
const Column = ({ run, longest }) => html`<th scope="col"><a href="#/flows/${run.id}"
    title="${run.id}, ${date(run.submittedMs)}: ${stateWord(shownState(run))} after ${took(durationOf(run))}">
  <i class=${look(shownState(run))} style=${{ height: `${3 + (25 * durationOf(run)) / longest}px` }}></i>
  <span>${day(shownMs(run))}</span><span>${minute(shownMs(run))}</span></a></th>`;

/** @param {{runs: Run[], names: string[], chosen?: Cell, choose: (x: Cell) => void}} props */
function Grid({ runs, names, chosen, choose }) {
  const longest = Math.max(1, ...runs.map(durationOf));
  const cell = (/** @type {Run} */ run, /** @type {string} */ name) => {
    const job = run.byName.get(name);
    const label = job && `${name} in ${run.id}: ${stateWord(job.state)}`;
    return html`<td key=${run.id}>${job && html`<button class=${look(job.state)} title=${label} aria-label=${label}
      aria-pressed=${chosen?.run === run.id && chosen?.job === name}
      onClick=${() => choose({ run: run.id, job: name })}><${Mark} state=${job.state} /></button>`}</td>`;
  };
  return html`<div class="grid"><table>
    <thead><tr><td></td>${runs.map((x) => html`<${Column} key=${x.id} run=${x} longest=${longest} />`)}</tr></thead>
    <tbody>${names.map((name) => html`<tr key=${name}><th scope="row" title=${name}>${name}</th>
      ${runs.map((x) => cell(x, name))}</tr>`)}</tbody></table></div>`;
}

/** @param {{job?: Json, again: () => void}} props */
function Chosen({ job, again }) {
  if (!job) return html`<footer class="chosen soft">Select a job to see how it ended, or to rerun it.</footer>`;
  const ran = job.beganMs && hasEnded(job.state) && job.state !== 'SKIPPED';
  return html`<footer class="chosen"><div>
      <p><b>${job.name}</b> in run <a href="#/flows/${job.parent}">${job.parent}</a>: <${State} state=${job.state} />
        ${ran && ` after ${took(job.changedMs - job.beganMs)}`}</p><p><${Cause} of=${job} /></p></div>
    <div class="actions"><a class="button" href="#/tasks/${job.id}">Open job</a>
      <${Rerun} key=${job.id} job=${job} done=${again} /></div></footer>`;
}

/** Returns a run's first failed job, which is the default selection. @param {Run} run @returns {Cell | undefined} */
function firstFailure(run) {
  const job = [...run.byName.values()].find((x) => hasFailed(x.state));
  return job && { run: run.id, job: job.name };
}

/** @param {{runs: Run[], again: () => void}} props */
function JobsByRuns({ runs, again }) {
  const [picked, choose] = useState(/** @type {Cell | undefined} */ (undefined));
  const chosen = picked ?? firstFailure(runs[0]);
  const names = [...new Set(runs.flatMap((x) => [...x.byName.keys()]))];
  const jobCount = Math.max(...runs.map((x) => x.jobs?.count ?? 0));
  const note = jobCount > maxJobsShown ? `the first ${maxJobsShown} of ${count(jobCount)} jobs`
    : 'newest first; height: duration';
  return html`<${Section} title="Jobs by runs" more=${html`<span>${note}</span>`}>
    <${Grid} runs=${runs} names=${names} chosen=${chosen} choose=${choose} />
    <${Chosen} job=${chosen && runs.find((x) => x.id === chosen.run)?.byName.get(chosen.job)} again=${again} /><//>`;
}

/** @param {{run: Run}} props */
const RunRow = ({ run }) => html`<tr><td class="mono"><a href="#/flows/${run.id}">${run.id}</a></td>
  <td><${State} state=${shownState(run)} /></td>
  <td class="whole"><${When} ms=${run.submittedMs} />${ownTime(run) && `, for ${ownTime(run)}`}</td>
  <td class="num">${took(durationOf(run))}</td>
  <td class="cut soft wide">${run.parameters && html`<b>${parametersOf(run)}</b> `}${run.cause
    ? html`<${Cause} of=${run} />`
    : run.result ?? run.progress?.message}</td></tr>`;

/** @param {{run: Run}} props */
const Latest = ({ run }) => html`<section class="why">
  <p class="text">Last run: <${State} state=${shownState(run)} />, <a href="#/flows/${run.id}">${run.id}</a></p>
  ${hasFailed(run.state) && html`<p><${Cause} of=${run} /></p>`}</section>`;

/** @param {{name: string, behind: string}} props *behind* is the paging query; empty on the first page. */
function Runs({ name, behind }) {
  const path = `v1/tasks?flow=${encodeURIComponent(name)}&newest=true&limit=${pageSize}${behind}`;
  const [page, why, again] = useRuns(path);
  /** @type {Run[]} */
  const runs = page?.runs ?? [];
  return html`<${Trouble} why=${why} />${runs.length > 0 && !behind && html`<${Latest} run=${runs[0]} />`}
    ${runs.length > 0 && html`<${JobsByRuns} runs=${runs} again=${again} />`}
    <${Schedule} flow=${name} />
    ${page && html`<${Section} title="Runs">
      ${runs.length ? html`<div class="wrap"><table><thead><tr><th>Run</th><th>Outcome</th><th>Started</th>
        <th class="num">Took</th><th class="wide">Cause or result</th></tr></thead>
        <tbody>${runs.map((x) => html`<${RunRow} key=${x.id} run=${x} />`)}</tbody></table></div>`
    : html`<${Empty}>${page.next ? 'None among the runs searched so far.' : 'The history has none.'}<//>`}
      ${(behind || page.next) && html`<footer class="tabs">${behind && html`<a href="#/flows/${name}">Newest runs</a>`}
        ${page.next && html`<a href="#/flows/${name}?after=${page.next}&afterMs=${page.nextMs}">Earlier runs</a>`}
      </footer>`}<//>`}`;
}

/** @param {{name: string, query: URLSearchParams}} props */
export function Flow({ name, query }) {
  const [definition, why] = usePolled(`v1/flows/${name.split('/').map(encodeURIComponent).join('/')}`, 10_000);
  // A flow can have runs but no definition: it was removed, or the runs belong to a trigger with a single task.
  const isUnknown = why?.status === 404;
  const flow = isUnknown ? undefined : definition?.flow;
  const summary = flow && plural(flow.jobs?.length, 'job') + (definition?.owner ? `, owner ${definition.owner}` : '');
  const behind = query.has('after') ? `&${query}` : '';
  return html`<main>
    <${Title} sub=${isUnknown ? 'No flow of this name is defined.' : summary}
      actions=${flow && html`<${Start} definition=${definition} />`}>${name}<//>
    <${Trouble} why=${!isUnknown && why} /><${Runs} key=${behind} name=${name} behind=${behind} />
    ${flow && html`<${Section} title="Definition" more=${html`<span>revision ${definition?.revision}</span>`}>
      <pre class="spec">${JSON.stringify(flow, null, 2)}</pre><//>`}</main>`;
}
