// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What is it doing, why did it fail, and what ran where?
import { html, useState } from '../base.js';
import { mayChange, mayStop, usePolled } from '../api.js';
import { CauseOutput, TaskOutput } from '../output.js';
import { Action, Ago, Bar, Rerun, Section, State, Title, Trouble } from '../parts.js';
import { bytes, causeOf, count, date, hasEnded, pieceName, shownState, took, whyNotRun } from '../words.js';
import { Approval } from './approval.js';
import { Change } from './change.js';
import { Files } from './files.js';
import { LiveUsage, Outlook } from './live_usage.js';
import { Pieces } from './pieces.js';
import { Ranks } from './ranks.js';
import { Run } from './run.js';

const quoted = (x) => (/^[\w@%+=:,./-]+$/.test(x) ? x : `'${x.replaceAll("'", "'\\''")}'`);

/// Returns the title used in lists, without the folder of the program, which says little.
const titleOf = ({ name, spec, kind }) => name || (spec?.exec?.script && 'script')
  || spec?.exec?.argv?.map(quoted).join(' ').replace(/^\S*\//, '') || kind;

const Stages = ({ stages }) => html`<div class="stages">${stages.map((x) => html`
  <span key=${x.name} style=${{ flexGrow: x.weight ?? 1 }}>
    <${Bar} percent=${x.percent} state=${x.percent >= 100 ? 'SUCCEEDED' : 'RUNNING'} label=${x.name} />
    <small>${x.name} ${Math.floor(x.percent ?? 0)}%</small></span>`)}</div>`;

const Actions = ({ id, task, again }) => {
  const path = `v1/tasks/${id}`;
  if (task.rank) return null; // These apply only to its whole gang.
  if (hasEnded(task.state)) {
    return task.state !== 'SUCCEEDED' && html`<${Change} task=${task} done=${again} />
      <${Action} name="Try again" path="${path}/retry" done=${again} isAllowed=${mayChange(task)}
      what="It is queued again under the same id, and resumes from its last checkpoint if it has one." />`;
  }
  if (task.approval) return html`<${Approval} job=${task} owner=${task} done=${again} />`;
  return mayStop(task) && html`<${Change} task=${task} done=${again} />${task.paused
    ? html`<${Action} name="Resume" path="${path}/resume" done=${again}
        what="It continues as soon as a node has a free slot." />`
    : html`<${Action} name="Pause" path="${path}/pause" done=${again}
        what="No new attempt starts until it is resumed. A running one continues." />`}
    <${Action} name="Cancel" danger path="${path}/cancel" done=${again}
      what="Its command gets SIGTERM, and SIGKILL if it has not ended 10 s later. Its checkpoints are kept." />`;
};

const endOf = (x) => x.cause?.text
  ?? (x.reason === 'REUSED' ? 'it was reused' : [x.error?.message, x.output?.line].filter(Boolean).join(': '));

/// @param choose Shows its output. Absent for the rounds of a run or a distributed job, which run on no node.
const Attempt = ({ x, choose }) => html`<tr>
  <td>${choose
    ? html`<button class="link" onClick=${() => choose(x.number)} title="Show its output">${x.number}</button>`
    : x.number}</td><td><${State} state=${x.outcome} /></td>
  ${choose && html`<td>${x.node && html`<a href="#/nodes/${x.node}">${x.node}</a>`}</td>`}
  <td class="whole" title=${date(x.leasedMs)}><${Ago} ms=${x.leasedMs} /> ago</td>
  <td>${took((Number(x.endedMs) || Date.now()) - x.leasedMs)}</td>
  ${choose && html`<td class="wide soft">${x.resumedBytes > 0 ? `checkpoint, ${bytes(x.resumedBytes)}` : 'start'}</td>`}
  ${choose && html`<td class="num whole">${x.peakMemoryBytes && bytes(x.peakMemoryBytes)}</td>
    <td class="wide num">${x.cpuMs && took(Number(x.cpuMs))}</td>`}
  <td class="soft long-text">${endOf(x)}</td></tr>`;

function Attempts({ task, choose }) {
  const allowed = choose && task.spec?.retry?.attempts;
  return html`<${Section} title=${choose ? 'Attempts' : 'Rounds'}
      more=${choose && html`<span>${count(task.tries)}${allowed && ` of ${allowed}`} used</span>`}>
    <div class="wrap"><table><thead><tr><th>No.</th><th>Outcome</th>${choose && html`<th>Node</th>`}<th>Started</th>
      <th>Took</th>${choose && html`<th class="wide">Resumed from</th><th class="num">Peak memory</th>
        <th class="wide num">Processor time</th>`}<th>Why it ended</th></tr></thead>
    <tbody>${task.attempts.map((x) => html`<${Attempt} key=${x.number} x=${x} choose=${choose} />`)}</tbody></table>
    </div><//>`;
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
const Reuse = ({ task, task: { pieces, reusedFrom, reusedAttempt } }) => html`
  ${pieces?.reused && html`<p>${count(pieces.reused)} of its pieces did not run, because their work was reused.</p>`}
  ${whyNotRun(task) && html`<p>It did not run: ${reusedAttempt
    ? html`reused from <a href="#/tasks/${reusedFrom}">${reusedFrom}</a>`
    : `${whyNotRun(task)}${reusedFrom ? ', which has left the history' : ''}`}.</p>`}`;

/** @param {{task: import('../words.js').Json}} props */
const People = ({ task: { owner, actions = [] } }) => html`
  ${owner && html`<p class="soft">Owner: <a href="#/tasks?owner=${encodeURIComponent(owner)}">${owner}</a></p>`}
  ${actions.filter((x, i) => x.kind !== 'ACCESSED' || i >= actions.length - 5)
    .map((x) => (x.by || x.what) && html`<p class="soft">
    ${`${x.by ?? 'Somebody'} ${x.kind.toLowerCase()} it `}<${Ago} ms=${x.atMs} />
    ${` ago${x.what ? `: ${x.what}` : '.'}`}</p>`)}`;

/** @param {{task: import('../words.js').Json, reasons?: import('../words.js').Json}} props */
const Notes = ({ task, reasons }) => html`
  ${(task.state === 'WAITING' || task.queued) && reasons?.lines?.map((x) => html`<p class="soft">${x}</p>`)}
  ${task.state === 'WAITING' && reasons?.startMs
    && html`<p>Expected to start on ${reasons.startNode} by ${date(reasons.startMs)}.</p>`}
  <${Reuse} task=${task} />
  ${task.result && html`<p>Result: ${task.result}</p>`}
  ${task.resultLost && html`<p>The result is lost: ${task.resultLost}</p>`}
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
      <p><${State} state=${shownState(task)} />${task.node
        && html` on <a href="#/nodes/${task.node}">${task.node}</a>`}
        ${percent > 0 && `, ${Math.floor(percent)}%`}${task.progress?.message && html`, ${task.progress.message}`}</p>
      ${causeOf(task) && html`<p class="cause">${causeOf(task)}</p>`}
      ${notes}</div>
    ${stages.length ? html`<${Stages} stages=${stages} />`
    : percent > 0 && html`<div class="inside"><${Bar} percent=${percent} state=${task.state} /></div>`}</section>`;
}

/// The output of the chosen attempt; 0: of the latest.
function OwnOutput({ task, chosen }) {
  const attempt = chosen || task.attempt;
  if (task.reusedFrom && attempt === task.attempt) {
    return task.reusedAttempt && html`<${TaskOutput} key=${task.reusedFrom} id=${task.reusedFrom}
      attempt=${task.reusedAttempt} title="Output of ${task.reusedFrom}" />`;
  }
  const isLive = task.attempts?.some((x) => x.number === attempt && !x.endedMs);
  return task.attempts && html`<${TaskOutput} key=${attempt} id=${task.id} attempt=${attempt} isLive=${isLive}
    title="Output of attempt ${attempt}" />`;
}

/**
 * What a member sees of a task in another product.
 * @param {{task: import('../words.js').Json, again: () => void}} props
 */
const Outline = ({ task, again }) => html`<main>
  <${Title} sub=${html`${task.id}, submitted <${Ago} ms=${task.submittedMs} /> ago`}
    actions=${!hasEnded(task.state) && html`<${Actions} id=${task.id} task=${task} again=${again} />`}>
    ${task.name ?? 'A task'}<//>
  <section class="why"><p><${State} state=${task.state} /></p><${People} task=${task} />
    <p class="soft">It is not in your products, so you cannot see more.</p></section></main>`;

export function Task({ name, query }) {
  const [task, why, again] = usePolled(`v1/tasks/${encodeURIComponent(name)}`, 1000);
  const id = task?.id;
  const waits = task?.product && (task.state === 'WAITING' || task.queued);
  const [reasons] = usePolled(waits ? `v1/tasks/${id}/explain` : null, 2000);
  const [chosen, choose] = useState(0);
  if (!task) return html`<main><${Trouble} why=${why} /></main>`;
  if (!task.product) return html`<${Outline} task=${task} again=${again} />`;
  const notes = html`<${Notes} task=${task} reasons=${reasons} />`;
  const details = html`
    ${task.attempts && html`<${Attempts} task=${task} choose=${hasParts(task) ? undefined : choose} />`}
    ${task.spec && html`<${Section} title="Specification">
      <pre class="spec">${JSON.stringify(task.spec, null, 2)}</pre><//>`}`;
  if (task.jobs) return html`<${Run} run=${task} why=${why} notes=${notes}>${details}<//>`;
  return html`<main>
    <${Title} sub=${html`${id} of ${task.product}, submitted <${Ago} ms=${task.submittedMs} /> ago`}
      actions=${html`${task.parent && !isPiece(task) && !task.rank && html`<${Rerun} job=${task} done=${again} />`}
        <${Actions} id=${id} task=${task} again=${again} />`}>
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
