// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The grid of a pipeline's run: a row for each sample, and a column for each step.
import { html } from '../base.js';
import { ask, usePolled } from '../api.js';
import { Section, State, TaskLink, Trouble } from '../parts.js';
import { Pager, Table } from '../table.js';
import { count, pieceName } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const pageSize = 50;

/**
 * Returns the groups of jobs that `each` connects, which have the same pieces.
 * @param {Json} run @param {Json[]} jobs @returns {Json[][]}
 */
function pipelinesOf(run, jobs) {
  /** The first step of each job's pipeline. @type {Map<string, string>} */
  const firsts = new Map();
  for (const { name, each = [] } of run.spec?.flow?.flow?.jobs ?? []) {
    for (const before of each) {
      if (!firsts.has(name)) firsts.set(name, firsts.get(before) ?? before);
      if (!firsts.has(before)) firsts.set(before, firsts.get(name) ?? before);
    }
  }
  return [...Map.groupBy(jobs.filter((x) => firsts.has(x.name)), (x) => firsts.get(x.name)).values()];
}

/**
 * Returns the path of a job's pieces from a number on. Their ids are consecutive.
 * @param {Json} job @param {number} from
 */
function piecesPath(job, from) {
  const after = job.pieces.first.replace(/\d+$/, (/** @type {string} */ n) => Number(n) + from - 1);
  return `v1/tasks/${job.id}/jobs?limit=${pageSize}${from ? `&after=${after}` : ''}`;
}

/** Loads several lists, whose paths are separated by spaces. @param {string} paths @param {Json} options */
const askAll = (paths, options) => Promise.all(paths.split(' ').map((x) => ask(x, options)));

/** A piece without a row has not had its turn. @param {{piece?: Json}} props */
const Cell = ({ piece }) => piece && html`<a href="#/tasks/${piece.id}" title=${piece.shown.note}>
  ${piece.reusedFrom ? html`<${State} of=${{ tone: 'NOTE' }}>reused<//>` : html`<${State} of=${piece.shown} />`}
  ${' '}<span class="soft wide">${piece.shown.took}</span></a>`;

/** @param {{step: Json}} props */
const StepHead = ({ step }) => html`<${TaskLink} x=${step}>${step.name}<//>${step.pieces?.failed && html`
  ${' '}<a class="cause" href="#/tasks/${step.id}?pieces=failed">${count(step.pieces.failed)} failed</a>`}`;

/** @param {{steps: Json[], from: number}} props */
function Pipeline({ steps, from }) {
  const begun = steps.filter((x) => x.pieces?.first);
  const [lists, why] = usePolled(begun.map((x) => piecesPath(x, from)).join(' ') || null, 2000, askAll);
  const total = begun[0]?.pieces.count ?? 0;
  const rows = Array.from({ length: Math.max(0, Math.min(pageSize, total - from)) }, (_, i) => ({
    id: from + i, pieces: new Map(),
  }));
  lists?.forEach((/** @type {Json} */ list, /** @type {number} */ i) => {
    for (const x of list.tasks ?? []) rows[(x.piece ?? 0) - from]?.pieces.set(begun[i].name, x);
  });
  /** @type {import('../table.js').Column[]} */
  const columns = [['Sample', (x) => pieceName([...x.pieces.values()][0] ?? { piece: x.id }), 'name']];
  for (const step of steps) {
    columns.push([html`<${StepHead} step=${step} />`, (x) => x.pieces.has(step.name) && html`
      <span class="narrow soft">${step.name} </span><${Cell} piece=${x.pieces.get(step.name)} />`, 'whole']);
  }
  return total > 0 && html`<${Section} title="Samples by steps" class="samples"
      more=${html`<span>${count(total)}</span>`}>
    <${Trouble} why=${why} /><${Table} columns=${columns} rows=${lists && rows} />
    <${Pager} isFirst=${from === 0} next=${from + pageSize < total && { after: from + pageSize }} /><//>`;
}

/** @param {{run: Json, jobs: Json[], query: URLSearchParams}} props */
export const Samples = ({ run, jobs, query }) => pipelinesOf(run, jobs).map((steps) => html`
  <${Pipeline} key=${steps[0].id} steps=${steps} from=${Math.max(0, Math.floor(Number(query.get('after')))) || 0} />`);
