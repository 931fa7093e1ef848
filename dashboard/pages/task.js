// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What is it doing, why did it fail, and what ran where?
import { html, useState } from '../base.js';
import { usePolled } from '../api.js';
import { CauseOutput, TaskOutput } from '../output.js';
import { Ago, Bar, NodeLink, Section, State, Title, Trouble } from '../parts.js';
import { Table } from '../table.js';
import { bytes, count, date, hasEnded, pieceName, toneOf, took } from '../words.js';
import { Files } from './files.js';
import { LiveUsage, Outlook } from './live_usage.js';
import { Pieces } from './pieces.js';
import { Ranks } from './ranks.js';
import { Run } from './run.js';
import { TaskActions } from './task_actions.js';

const quoted = (x) => (/^[\w@%+=:,./-]+$/.test(x) ? x : `'${x.replaceAll("'", "'\\''")}'`);

/// Returns the title used in lists, without the folder of the program, which says little.
const titleOf = ({ name, spec, kind }) => name || (spec?.exec?.script && 'script')
  || spec?.exec?.argv?.map(quoted).join(' ').replace(/^\S*\//, '') || kind;

const Stages = ({ stages }) => html`<div class="stages">${stages.map((x) => html`
  <span key=${x.name} style=${{ flexGrow: x.weight ?? 1 }}>
    <${Bar} percent=${x.percent} tone=${x.percent >= 100 ? 'ok' : 'run'} label=${x.name} />
    <small>${x.name} ${Math.floor(x.percent ?? 0)}%</small></span>`)}</div>`;

const endOf = (x) => x.cause?.text
  ?? (x.reason === 'REUSED' ? 'it was reused' : [x.error?.message, x.output?.line].filter(Boolean).join(': '));

/// @param choose Shows an attempt's output. Absent for the rounds of a run or a distributed job, which run on no node.
function Attempts({ task, choose }) {
  const allowed = task.spec?.retry?.attempts;
  const { parts } = task.shown;
  const columns = [
    ['No.', (x) => (choose
      ? html`<button class="link" onClick=${() => choose(x.number)} title="Show its output">${x.number}</button>`
      : x.number)],
    ['Outcome', (_, i) => html`<${State} of=${parts[i]} />`],
    choose && ['Node', (x) => html`<${NodeLink} name=${x.node} />`],
    ['Started', (x) => html`<${Ago} ms=${x.leasedMs} /> ago`, 'whole'],
    ['Took', (_, i) => parts[i].took, 'num'],
    choose && ['Resumed from', (x) => (x.resumedBytes > 0 ? `checkpoint, ${bytes(x.resumedBytes)}` : 'start'),
      'wide soft'],
    choose && ['Peak memory', (x) => x.peakMemoryBytes && bytes(x.peakMemoryBytes), 'num'],
    choose && ['Processor time', (x) => x.cpuMs && took(Number(x.cpuMs)), 'wide num'],
    ['Why it ended', endOf, 'soft long-text'],
  ];
  // The gang counts the tries of its ranks.
  const used = choose && !task.rank && html`<span>${count(task.tries)}${allowed && ` of ${allowed}`} used</span>`;
  return html`<${Section} title=${choose ? 'Attempts' : 'Rounds'} more=${used}>
    <${Table} columns=${columns} rows=${task.attempts} keyOf=${(x) => x.number} /><//>`;
}

const isPiece = (task) => task.piece !== undefined;
const hasParts = (task) => task.jobs || task.pieces;

const Relatives = ({ task, task: { parent, piece, rank } }) => html`
  ${parent && (piece === undefined && !rank
    ? html`<p class="text">It is a job of run <a href="#/flows/${parent}">${parent}</a>.</p>`
    : html`<p class="text">It is ${rank ? `rank ${rank}` : `piece ${pieceName(task)}`} of <a
      href="#/tasks/${parent}">${parent}</a>.</p>`)}`;

const Checkpoint = ({ task: { checkpoint, checkpointRefused, checkpointUpload } }) => html`
  ${checkpoint && html`<p class="soft">Attempt ${checkpoint.attempt} saved a checkpoint
    ${` of ${bytes(checkpoint.sizeBytes)} `}<${Ago} ms=${checkpoint.savedMs} /> ago.</p>`}
  ${checkpointUpload && html`<p class="soft">It is ${checkpointUpload}.</p>`}
  ${checkpointRefused && html`<p>Its last checkpoint was not saved: ${checkpointRefused}</p>`}`;

/** @param {{pieces?: import('../words.js').Json}} props */
const Usage = ({ pieces }) => pieces?.median && html`<p class="soft">
  ${`The median piece used ${bytes(pieces.median.peakMemoryBytes)} and ${took(Number(pieces.median.cpuMs))}`}
  ${` of processor time; the most were ${bytes(pieces.largest.peakMemoryBytes)}`}
  ${` and ${took(Number(pieces.largest.cpuMs))}.`}</p>`;

/** @param {{task: import('../words.js').Json}} props */
const Reuse = ({ task: { pieces, reusedFrom, reusedAttempt } }) => html`
  ${pieces?.reused && html`<p>${count(pieces.reused)} of its pieces did not run, because their work was reused.</p>`}
  ${reusedFrom && html`<p class="text">It did not run: reused from ${reusedAttempt
    ? html`<a href="#/tasks/${reusedFrom}">${reusedFrom}</a>` : `${reusedFrom}, which has left the history`}.</p>`}`;

/** @param {{task: import('../words.js').Json}} props */
const People = ({ task: { owner, actions = [] } }) => html`
  ${owner && html`<p class="soft">Owner: <a href="#/tasks?owner=${encodeURIComponent(owner)}">${owner}</a></p>`}
  ${actions.filter((x, i) => x.kind !== 'ACCESSED' || i >= actions.length - 5)
    .map((x) => (x.by || x.what) && html`<p class="soft">
    ${`${x.by ?? 'Somebody'} ${x.kind.toLowerCase()} it `}<${Ago} ms=${x.atMs} />
    ${` ago${x.what ? `: ${x.what}` : '.'}`}</p>`)}`;

/** @param {{task: import('../words.js').Json, reasons?: import('../words.js').Json}} props */
const Notes = ({ task, reasons }) => html`
  ${task.state === 'SKIPPED' && task.shown.note && html`<p>It did not run: ${task.shown.note}.</p>`}
  ${task.state === 'RUNNING' && task.wait && html`<p>${task.wait.text}</p>`}
  ${reasons?.lines?.map((x) => html`<p class="soft">${x}</p>`)}
  ${reasons?.startMs && html`<p>Expected to start on ${reasons.startNode} by ${date(reasons.startMs)}.</p>`}
  <${Reuse} task=${task} />
  ${task.shown.lines?.map((x) => html`<p>${x}</p>`)}
  ${task.warning && html`<p>Warning: ${task.warning}</p>`}
  ${task.removalMs && html`<p class="soft">It is kept with its outputs at least until ${date(task.removalMs)}.</p>`}
  <${Outlook} task=${task} /><${People} task=${task} />
  <${Usage} pieces=${task.pieces} /><${Checkpoint} task=${task} /><${Relatives} task=${task} />`;

/// Describes the state of a task in sentences.
function Story({ task, notes }) {
  // The progress of a whole counts the parts that failed, too.
  const reached = hasParts(task) && hasEnded(task.state) ? 0 : task.progress?.percent ?? 0;
  const percent = task.state === 'SUCCEEDED' ? 100 : reached;
  const stages = task.progress?.stages ?? [];
  return html`<section><div class="why">
      <p><${State} of=${task.shown} />${task.node && html` on <${NodeLink} name=${task.node} />`}
        ${percent > 0 && `, ${Math.floor(percent)}%`}${task.progress?.message && html`, ${task.progress.message}`}</p>
      ${task.cause && html`<p class="cause">${task.cause}</p>`}
      ${notes}</div>
    ${stages.length ? html`<${Stages} stages=${stages} />`
    : percent > 0 && html`<div class="inside">
      <${Bar} percent=${percent} tone=${toneOf(task.shown)} /></div>`}</section>`;
}

/// The output of the chosen attempt; 0: of the latest.
function OwnOutput({ task, chosen }) {
  const attempt = chosen || task.attempt;
  if (task.reusedFrom && attempt === task.attempt) {
    return task.reusedAttempt && html`<${TaskOutput} key=${task.reusedFrom} id=${task.reusedFrom}
      attempt=${task.reusedAttempt} title="Output of ${task.reusedFrom}" />`;
  }
  // The output of a gang is that of rank 0, unless another rank has failed.
  if (!chosen && task.causeId && task.causeId !== task.id) return html`<${CauseOutput} of=${task} />`;
  const isLive = task.attempts?.some((x) => x.number === attempt && !x.endedMs);
  return task.attempts && html`<${TaskOutput} key=${attempt} id=${task.id} attempt=${attempt} isLive=${isLive}
    title="Output of attempt ${attempt}${task.gang ? ', rank 0' : ''}" />`;
}

/**
 * What a member sees of a task in another product.
 * @param {{task: import('../words.js').Json}} props
 */
const Outline = ({ task }) => html`<main>
  <${Title} sub=${html`${task.id}, submitted <${Ago} ms=${task.submittedMs} /> ago`}
    actions=${html`<${TaskActions} task=${task} only=${['cancel']} />`}>
    ${task.name ?? 'A task'}<//>
  <section class="why"><p><${State} of=${task.shown} /></p><${People} task=${task} />
    <p class="soft">It is not in your products, so you cannot see more.</p></section></main>`;

export function Task({ name, query }) {
  const [task, why] = usePolled(`v1/tasks/${encodeURIComponent(name)}`, 1000);
  const id = task?.id;
  const isHeldUp = task?.product && !hasEnded(task.state) && (task.shown.tone !== 'RUN' || task.paused);
  // The state is in the path, so that the reasons for an earlier one are not shown.
  const [reasons] = usePolled(isHeldUp ? `v1/tasks/${id}/explain#${task.shown.state}` : null);
  // The choice of an attempt ends when another attempt begins.
  const [choice, setChoice] = useState({ number: 0, latest: 0 });
  if (!task) return html`<main><${Trouble} why=${why} /></main>`;
  if (!task.product) return html`<${Outline} task=${task} />`;
  const chosen = choice.latest === task.attempt ? choice.number : 0;
  const choose = (number) => setChoice({ number, latest: task.attempt });
  const notes = html`<${Notes} task=${task} reasons=${reasons} />`;
  const details = html`
    ${task.attempts && html`<${Attempts} task=${task} choose=${hasParts(task) ? undefined : choose} />`}
    ${task.spec && html`<${Section} title="Specification">
      <pre class="spec">${JSON.stringify(task.spec, null, 2)}</pre><//>`}`;
  if (task.jobs) return html`<${Run} run=${task} why=${why} notes=${notes} query=${query}>${details}<//>`;
  return html`<main>
    <${Title} sub=${html`${id} of ${task.product}, submitted <${Ago} ms=${task.submittedMs} /> ago`}
      actions=${html`<${TaskActions} task=${task} />`}>
      ${titleOf(task)}${isPiece(task) && `, piece ${pieceName(task)}`}${task.rank && `, rank ${task.rank}`}<//>
    <${Trouble} why=${why} /><${Story} task=${task} notes=${notes} />
    ${task.gang?.ranks && html`<${Ranks} gang=${task.gang} />`}
    ${task.usage && html`<${LiveUsage} key=${task.attempt} task=${task} />`}
    ${hasParts(task) ? html`<${CauseOutput} of=${task} />` : html`<${OwnOutput} task=${task} chosen=${chosen} />`}
    <${Files} task=${task} />
    ${task.pieces && html`<${Pieces} job=${task} query=${query} />`}
    ${details}
  </main>`;
}
