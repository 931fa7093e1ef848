// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What is holding up a run of a flow?
import { html, useEffect, useState } from '../base.js';
import { askTasks, mayChange, mayEdit, mayStop, usePolled } from '../api.js';
import { CauseOutput } from '../output.js';
import { Action, Cause, Rerun, Section, State, Title, Trouble, When, look } from '../parts.js';
import { Graph, groupJobs, inOrder, longestWay } from '../graph.js';
import { causeOf, clock, count, hasEnded, hasFailed, ownTime, plural, stateWord, took, whyNotRun } from '../words.js';
import { Approval } from './approval.js';
import { Change } from './change.js';
import { Files } from './files.js';

const jobsPath = (id) => `v1/tasks/${id}/jobs?limit=3000`;

const tookMs = (x) => (hasEnded(x.state) && Number(x.beganMs) ? x.changedMs - x.beganMs : 0);

/// Returns the duration of each job in the last successful run, by name.
function useUsual(flow) {
  const [usual, set] = useState(new Map());
  useEffect(() => {
    const over = new AbortController();
    const poll = async () => {
      const list = async (path) => (await askTasks(path, { signal: over.signal })).tasks;
      const [last] = await list(`v1/tasks?flow=${flow}&state=succeeded&newest=true&limit=1`);
      if (last) set(new Map((await list(jobsPath(last.id))).map((x) => [x.name, tookMs(x)])));
    };
    if (flow) poll().catch(() => {}); // Without it, no estimate of the end is shown.
    return () => over.abort();
  }, [flow]);
  return usual;
}

/// Converts a job for the pictures: see graph.js.
/// @param names Names by id.
const jobOf = (x, names, usual) => ({
  ...x,
  after: (x.after ?? []).map((id) => names.get(id)).filter(Boolean),
  percent: x.progress?.percent ?? 0,
  startedMs: Number(x.beganMs) || 0,
  endedMs: hasEnded(x.state) ? Number(x.changedMs) : 0,
  usualMs: usual.get(x.name) ?? 0,
  person: x.reason === 'NEEDS_APPROVAL' && x.state === 'WAITING',
  state: x.state === 'LEASED' ? 'RUNNING' : x.state,
});

/// One row of the timeline. For a group it lasts from the first start to the last end.
function Span({ group, begin, end }) {
  const started = group.jobs.filter((x) => x.startedMs && x.state !== 'SKIPPED');
  if (!started.length) return html`<span class="times"></span>`;
  const from = Math.min(...started.map((x) => x.startedMs));
  const to = Math.max(...started.map((x) => x.endedMs || Date.now()));
  const at = (x) => `${(100 * x) / (end - begin || 1)}%`;
  const state = started.every((x) => x.endedMs) ? started[0].state : 'RUNNING';
  return html`<span class="times"><i class=${look(state)}
    style=${{ left: at(from - begin), width: at(Math.max(0, to - from)) }}></i></span>`;
}

function noteOf({ jobs }) {
  const [only] = jobs;
  const done = jobs.filter((x) => hasEnded(x.state)).length;
  const failed = jobs.find((x) => hasFailed(x.state));
  if (failed) return html`<${Cause} of=${failed} />`;
  if (jobs.length > 1) return `${done} have ended, ${jobs.filter((x) => x.state === 'RUNNING').length} run`;
  if (only.person) return 'waits for approval';
  if (causeOf(only)) return causeOf(only);
  if (!only.pieces) return [whyNotRun(only), only.result].filter(Boolean).join('; ') || only.progress?.message;
  const { succeeded, running, count: all } = only.pieces;
  const others = ['failed', 'skipped', 'reused'].filter((x) => only.pieces[x])
    .map((x) => `${count(only.pieces[x])} ${x}`);
  return [`${count(succeeded)} of ${count(all)}`, `${count(running)} running`, ...others].join(', ');
}

function Row({ group, begin, end }) {
  const { jobs } = group;
  const [only] = jobs;
  const done = jobs.filter((x) => hasEnded(x.state)).length;
  const isOpen = done < jobs.length && (done > 0 || jobs.some((x) => x.state === 'RUNNING'));
  const failed = jobs.find((x) => hasFailed(x.state));
  const state = failed?.state ?? (isOpen ? 'RUNNING' : only.state);
  const ran = only.startedMs > 0 && only.state !== 'SKIPPED';
  return html`<tr><td><a href="#/tasks/${(failed ?? only).id}">${group.name}</a>
      ${jobs.length > 1 && html` <span class="soft">×${jobs.length}</span>`}</td>
    <td><${State} state=${state} /></td><td><${Span} group=${group} begin=${begin} end=${end} /></td>
    <td class="num">${ran && took((only.endedMs || Date.now()) - only.startedMs)}</td>
    <td class="num wide soft">${only.usualMs > 0 && took(only.usualMs)}</td>
    <td class="wide soft long-text">${noteOf(group)}</td>
    <td class="wide buttons">${jobs.length === 1 && html`<${Rerun} job=${only} />`}</td></tr>`;
}

/** @param {{path: string, run: import('../words.js').Json}} props */
function UseLatest({ path, run }) {
  const [keeps, setKeeps] = useState(false);
  return html`<${Action} name="Use latest flow" path="${path}/retry?latest=true${keeps ? '&reuse=*' : ''}"
    isAllowed=${mayEdit(run) && !run.spec?.flow?.isFromFile}
    what="Failed jobs run again, as the flow defines them now. Jobs with reuse run again if their work has changed.">
    <label><input type="checkbox" checked=${keeps} onChange=${() => setKeeps(!keeps)} />
      Keep the results of other finished jobs even if they have changed</label><//>`;
}

const Actions = ({ id, run }) => {
  const path = `v1/tasks/${id}`;
  if (hasEnded(run.state)) {
    return html`${run.state !== 'SUCCEEDED' && html`<${Change} task=${run} />
      <${Action} name="Try again" path="${path}/retry" isAllowed=${mayChange(run)}
      what="Jobs that succeeded are kept. Those that failed run again, and all that depend on them." />`}
      <${UseLatest} path=${path} run=${run} />`;
  }
  return mayStop(run) && html`<${Change} task=${run} />${run.paused
    ? html`<${Action} name="Resume" path="${path}/resume" what="Its jobs start again when they are due." />`
    : html`<${Action} name="Pause" path="${path}/pause" what="No further jobs start; running ones continue." />`}
    <${Action} name="Cancel" danger path="${path}/cancel"
      what=${run.queued ? 'None of its jobs runs.' : 'Its jobs are stopped. Those that always run still do.'} />`;
};

/// Describes what is holding up the run, and when it may end.
/// @param failed The run, or its first job that failed while it goes on.
function Story({ run, jobs, failed, way, endMs, children }) {
  const ended = jobs.filter((x) => hasEnded(x.state)).length;
  const person = jobs.find((x) => x.person);
  const holds = jobs.find((x) => way.has(x.name) && x.state === 'RUNNING') ?? jobs.find((x) => x.state === 'RUNNING');
  let text = `The run ${run.state === 'CANCELLED' ? 'was' : 'has'} ${stateWord(run.state)}`;
  if (run.paused) text = 'It is paused';
  else if (run.queued) text = 'It has not begun: it waits for other runs of its flow or trigger';
  else if (run.reason === 'TOO_LATE') text = 'No job started within the time that its trigger allows';
  else if (!hasEnded(run.state)) text = `${ended} of ${plural(jobs.length, 'job')} have ended`;
  if (failed && failed !== run) text += `; '${failed.name}' failed`;
  if (person) text += `; '${person.name}' waits for approval`;
  else if (holds) text += `; '${holds.name}' has been holding it up for ${took(Date.now() - holds.startedMs)}`;
  return html`<section class="why"><p>${text}.</p>${failed && html`<p><${Cause} of=${failed} /></p>`}
    ${endMs > Date.now() && !person && html`
      <p class="soft">Expected to end at ${clock(endMs)}, judging by its last run.</p>`}${children}
  </section>`;
}

/// @param notes What the page of any task says of its people and relatives.
export function Run({ run, why, notes, children }) {
  const { id } = run;
  const [list, trouble] = usePolled(jobsPath(id), 1000, askTasks);
  const found = list?.tasks;
  const flow = run.spec?.flow;
  const usual = useUsual(flow?.flow?.name);
  if (!found) return html`<main><${Trouble} why=${why ?? trouble} /></main>`;
  const names = new Map(found.map((x) => [x.id, x.name]));
  const jobs = inOrder(found.map((x) => jobOf(x, names, usual)));
  const { way, sum } = longestWay(jobs);
  const begin = Number(run.submittedMs);
  const isOpen = !hasEnded(run.state);
  const endMs = isOpen && usual.size && !run.queued ? begin + sum : 0;
  const end = isOpen ? Math.max(endMs, Date.now()) : Number(run.changedMs);
  const failed = run.cause ? run : jobs.find((x) => hasFailed(x.state));
  const parameters = Object.entries(flow?.parameters ?? {}).map(([k, v]) => `${k}=${v}`).sort().join(' ');
  return html`<main>
    <${Title} sub=${html`run ${id}${ownTime(run) && ` for ${ownTime(run)}`}, started <${When} ms=${begin} />
      ${parameters && `, with ${parameters}`}`}
      actions=${html`${run.parent && html`<${Rerun} job=${run} />`}
        ${jobs.filter((x) => x.approval).map((x) => html`<${Approval} key=${x.id} job=${x} owner=${run} />`)}
        <${Actions} id=${id} run=${run} />`}>
      ${flow?.flow?.name ? html`<a href="#/flows/${flow.flow.name}">${flow.flow.name}</a>` : run.name}<//>
    <${Trouble} why=${why ?? trouble} />
    <${Story} run=${run} jobs=${jobs} failed=${failed} way=${way} endMs=${endMs}>${notes}<//>
    <${CauseOutput} of=${failed} />
    <${Section} title="Jobs" more=${html`<span>thick: critical path</span>`}>
      <${Graph} jobs=${jobs} way=${way} /><//>
    <${Section} title="Timeline" more=${html`<span>${clock(begin)} to ${clock(end)}</span>`}>
      <div class="wrap"><table><thead><tr><th>Job</th><th>State</th><th class="line"></th><th class="num">Took</th>
        <th class="num wide">Last time</th><th class="wide">Note</th><th class="wide"></th></tr></thead>
      <tbody>${groupJobs(jobs).map((x) => html`<${Row} key=${x.key} group=${x} begin=${begin} end=${end} />`)}
      </tbody></table></div><//>
    <${Files} task=${run} />${children}</main>`;
}
