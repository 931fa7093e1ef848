// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What is holding up a run of a flow?
import { html } from '../base.js';
import { askTasks, usePolled } from '../api.js';
import { CauseOutput } from '../output.js';
import { Cause, Section, State, Title, Trouble, When } from '../parts.js';
import { Graph, groupJobs, inOrder, linkOf, longestWay, shownOf } from '../graph.js';
import { Table } from '../table.js';
import { clock, count, hasEnded, isBad, plural, toneOf, took } from '../words.js';
import { Files } from './files.js';
import { Samples } from './samples.js';
import { Decision, TaskActions } from './task_actions.js';

/** @typedef {import('../words.js').Json} Json */

const jobsPath = (id) => `v1/tasks/${id}/jobs?limit=3000`;

/// Returns the duration of each job in the last successful run other than *id*, by name.
function useUsual(flow, id) {
  const [runs] = usePolled(flow ? `v1/tasks?flow=${flow}&state=succeeded&newest=true&limit=2` : null, 60_000, askTasks);
  const other = runs?.tasks.find((x) => x.id !== id);
  const [jobs] = usePolled(other ? jobsPath(other.id) : null, 60_000, askTasks);
  return new Map(jobs?.tasks.map((x) => [x.name, Number(x.shown.tookMs ?? 0)]));
}

/** Returns when a job's latest attempt began and ended; nothing if it has not run. @param {Json} x */
const timesOf = (x) => (x.shown.took ? [Number(x.beganMs), Number(x.beganMs) + Number(x.shown.tookMs ?? 0)] : []);

/// One bar of the timeline. For a group it lasts from the first start to the last end.
function Span({ group, begin, end }) {
  const times = group.jobs.flatMap(timesOf);
  const from = Math.min(...times);
  const at = (x) => `${(100 * x) / (end - begin || 1)}%`;
  return html`<span class="times">${times.length > 0 && html`<i class=${toneOf(shownOf(group))}
    style=${{ left: at(from - begin), width: at(Math.max(...times) - from) }}></i>`}</span>`;
}

function noteOf({ jobs }) {
  const failed = jobs.find(isBad);
  if (failed) return html`<${Cause} of=${failed} />`;
  const [{ pieces, shown }] = jobs;
  if (jobs.length > 1) return null;
  if (jobs[0].state === 'SKIPPED' && pieces?.succeeded) {
    return `${shown.note}; ${count(pieces.succeeded)} of ${plural(pieces.count, 'piece')} succeeded`;
  }
  if (!pieces || jobs[0].state !== 'SUCCEEDED') return shown.note;
  return [plural(pieces.count, 'piece'), ...['failed', 'skipped', 'reused'].filter((x) => pieces[x])
    .map((x) => `${count(pieces[x])} ${x}`)].join(', ');
}

/** @param {{jobs: Json[], begin: number, end: number, open: string | null}} props The group *open* lists its jobs. */
function Timeline({ jobs, begin, end, open }) {
  const rows = groupJobs(jobs).flatMap((x) => (x.key === open
    ? x.jobs.map((job) => ({ key: job.id, name: job.name, jobs: [job] })) : x));
  const single = (f) => (x) => x.jobs.length === 1 && f(x.jobs[0]);
  const columns = [
    ['Job', (x) => html`<a href=${linkOf(x)}>${x.name}${x.jobs.length > 1 && ` ×${x.jobs.length}`}</a>`, 'name'],
    ['State', (x) => html`<${State} of=${shownOf(x)} />`],
    ['', (x) => html`<${Span} group=${x} begin=${begin} end=${end} />`, 'line wide'],
    ['Took', single((x) => x.shown.took), 'num'],
    ['Last time', single((x) => x.usualMs > 0 && took(x.usualMs)), 'num wide soft'],
    ['Note', noteOf, 'soft long-text'],
    ['', single((x) => html`<${TaskActions} task=${x} only=${['rerun']} />`), 'buttons'],
  ];
  return html`<${Section} title="Timeline" class="timeline" more=${html`<span>${clock(begin)} to ${clock(end)}</span>`}>
    <${Table} columns=${columns} rows=${rows} keyOf=${(x) => x.key} /><//>`;
}

/// Describes what is holding up the run, and when it may end.
/// @param failed The run, or its first job that failed while it goes on.
function Story({ run, jobs, failed, way, endMs, children }) {
  const running = jobs.filter((x) => x.shown.tone === 'RUN');
  const holds = running.find((x) => way.has(x.name)) ?? running[0];
  const person = jobs.find((x) => x.approval);
  const facts = hasEnded(run.state) || run.queued ? [run.shown.took, !run.cause && run.shown.note] : [
    `${jobs.filter((x) => hasEnded(x.state)).length} of ${plural(jobs.length, 'job')} have ended`,
    failed && `'${failed.name}' ${failed.shown.state}`,
    person ? `'${person.name}' waits for approval` : holds && `'${holds.name}' has run for ${holds.shown.took}`];
  return html`<section class="why"><p><${State} of=${run.shown} />${facts.map((x) => x && `; ${x}`)}</p>
    ${failed && html`<p><${Cause} of=${failed} /></p>`}
    ${endMs > Date.now() && !person && html`
      <p class="soft">Expected to end at ${clock(endMs)}, judging by its last run.</p>`}${children}
  </section>`;
}

/** Returns how long a job probably still needs. @param {Json} x */
const timeLeft = (x) => (hasEnded(x.state) ? 0 : Math.max(0, x.usualMs - Number(x.shown.tookMs ?? 0)));

/// @param notes What the page of any task says of its people and relatives.
export function Run({ run, why, notes, query, children }) {
  const [list, trouble] = usePolled(jobsPath(run.id), 1000, askTasks);
  const flow = run.spec?.flow;
  const usual = useUsual(flow?.flow?.name, run.id);
  if (!list) return html`<main><${Trouble} why=${why ?? trouble} /></main>`;
  const names = new Map(list.tasks.map((x) => [x.id, x.name]));
  const jobs = inOrder(list.tasks.map((x) => ({
    ...x, after: (x.after ?? []).map((id) => names.get(id)).filter(Boolean), usualMs: usual.get(x.name) ?? 0,
  })));
  const { way } = longestWay(jobs);
  const endMs = run.shown.tone === 'RUN' && usual.size ? Date.now() + longestWay(jobs, timeLeft).sum : 0;
  const times = [...timesOf(run), ...jobs.flatMap(timesOf)];
  const begin = times.length ? Math.min(...times) : Number(run.submittedMs);
  const failed = run.cause ? run : jobs.find(isBad);
  const parameters = Object.entries(flow?.parameters ?? {}).map(([k, v]) => `${k}=${v}`).sort().join(' ');
  return html`<main>
    <${Title} sub=${html`run ${run.id}${run.shown.time && ` for ${run.shown.time}`}, submitted
        ${' '}<${When} ms=${run.submittedMs} />${parameters && `, with ${parameters}`}`}
      actions=${html`${jobs.filter((x) => x.approval).map((x) => html`
        <${Decision} key=${x.id} run=${run} path=${x.name} />`)}<${TaskActions} task=${run} />`}>
      ${flow?.flow?.name ? html`<a href="#/flows/${flow.flow.name}">${flow.flow.name}</a>` : run.name}<//>
    <${Trouble} why=${why ?? trouble} />
    <${Story} run=${run} jobs=${jobs} failed=${failed} way=${way} endMs=${endMs}>${notes}<//>
    <${CauseOutput} of=${failed} />
    <${Section} title="Jobs" more=${html`<span>thick: critical path</span>`}>
      <${Graph} jobs=${jobs} way=${way} /><//>
    <${Timeline} jobs=${jobs} begin=${begin} end=${Math.max(begin, endMs, ...times)} open=${query.get('open')} />
    <${Samples} run=${run} jobs=${jobs} query=${query} />
    <${Files} task=${run} />${children}</main>`;
}
