// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What users can do with a task, a run or a job. The server says which actions the state allows.
import { html } from '../base.js';
import { ask, may, mayChange, mayEdit, mayStop, myName, usePolled } from '../api.js';
import { Action } from '../dialog.js';
import { spanOf, took } from '../words.js';

/** @typedef {import('../words.js').Json} Json */
/** @typedef {import('../dialog.js').Field} Field */
/** @typedef {import('../dialog.js').Offer} Offer */
/** @typedef {import('../dialog.js').Values} Values */

/** Catches `A = 1` and `export A=1`, which would set a variable with another name. @param {string} lines */
const checkVariables = (lines) => (lines.split('\n').some((x) => /\s/.test(x.trim().split('=')[0]))
  ? 'Write NAME=VALUE, without a space before the =.' : '');

/** @type {(Field & {isForCommands?: boolean})[]} */
const optionFields = [
  { name: 'ram', label: 'Memory', hint: 'such as 16G', isForCommands: true },
  { name: 'cpus', label: 'Processors', hint: '1', isForCommands: true },
  { name: 'timeout', label: 'Time limit in all', hint: 'such as 1d 12h' },
  { name: 'attempt_timeout', label: 'Time limit of each attempt', hint: 'such as 90m', isForCommands: true },
  { name: 'priority', label: 'Priority', hint: '-9 to 9' },
  { name: 'env', label: 'Set variables', hint: 'NAME=VALUE, one on each line', type: 'lines', isForCommands: true,
    check: checkVariables },
];

/** @param {Json} task */
const fieldsOf = (task) => optionFields.filter((x) => !x.isForCommands || task.kind === 'exec')
  .map((x) => ({ ...x, value: task.shown.options?.[x.name] }));

/** Returns the changed fields as `OptionTexts`. @param {Values} values */
const optionsIn = ({ env = '', ...rest }) => [
  ...Object.entries(rest).map(([key, value]) => `${key}=${value.trim()}`),
  ...env.split('\n').filter((x) => x.trim()).map((x) => `env=${x.trimStart()}`)];

/** @param {Json} reply A `ChangeReply`. */
const describeChange = ({ what, notes = [] }) => [`Changed: ${what || 'nothing'}`, ...notes].join('; ');

/** Asks what a retry would do. @param {string} id @param {string} query @param {string} [remark] */
async function previewRetry(id, query, remark) {
  const { shown } = await ask(`v1/tasks/${id}/retry-preview${query}`);
  return { what: [...shown.lines, remark], version: shown.version };
}

/** @param {Json} x */
function describeStop({ spec }) {
  if (!spec?.exec) return 'is told to stop';
  const wait = spec.timeouts?.stop ? took(spanOf(spec.timeouts.stop)) : "its node's task.term_grace";
  return `gets SIG${spec.exec.stopSignal?.replace(/^SIG/, '') ?? 'TERM'}, and SIGKILL after ${wait}`;
}

/** @param {Json} x */
const isUnstarted = (x) => x.state === 'WAITING' && !x.attempt;

/** @param {Json} x */
function describeCancel(x) {
  if (isUnstarted(x) || x.queued) return `${x.id} has not started, and will not run.`;
  if (x.jobs) return `The running jobs of ${x.id} are stopped, and only jobs that always run still start.`;
  if (x.pieces) {
    return `Each running piece of ${x.id} ${describeStop(x)}. Its other pieces do not start.`;
  }
  return `The running attempt of ${x.id} ${describeStop(x)}. Its work since the last checkpoint is lost.`;
}

/** @param {Json} job @param {Json} owner */
function mayDecide(job, owner) {
  const approvers = job.approval?.approvers;
  return approvers ? may('ADMIN') || approvers.includes(myName()) : mayStop(owner);
}

/**
 * For each action: whether the viewer may use it, and its dialog.
 * @type {Record<string, [(x: Json, owner: Json) => boolean, (x: Json, path: string) => Offer]>}
 */
const actions = {
  change: [mayEdit, (x, path) => ({
    name: 'Change',
    what: [`Time limits and priority apply to ${x.id} at once, and the rest from its next attempt on.`],
    fields: [...fieldsOf(x), { name: 'force', label: 'Even if it stops at once', type: 'flag', afterConflict: true }],
    request: ({ force, ...rest }) => ({
      path: `${path}/options?force=${Boolean(force)}`, body: { options: optionsIn(rest) },
    }),
    done: describeChange,
  })],
  retry: [mayChange, (x, path) => ({
    name: 'Try again',
    preview: () => previewRetry(x.id, '', x.spec?.reuse && x.pieces?.succeeded
      && 'But with reuse, new variables make all pieces run again. To correct one piece, use its page.'),
    fields: mayEdit(x) ? fieldsOf(x) : [],
    request: (values) => (optionsIn(values).length
      ? { path: `${path}/options?retry=true`, body: { options: optionsIn(values) }, done: describeChange }
      : { path: `${path}/retry` }),
  })],
  rerun: [mayChange, (x) => ({
    name: 'Rerun from here',
    preview: () => previewRetry(x.parent, `?branch=${encodeURIComponent(x.name)}`),
    path: `v1/tasks/${x.parent}/retry?branch=${encodeURIComponent(x.name)}`,
  })],
  latest: [mayEdit, (x, path) => ({
    name: 'Use latest flow',
    what: [`All jobs of ${x.id} that have not succeeded run again, as the flow defines them now.`,
      'Jobs with reuse run again if their work has changed.'],
    fields: [{ name: 'keep', label: 'Keep the results of finished jobs even if they have changed', type: 'flag' }],
    request: ({ keep }) => ({ path: `${path}/retry?latest=true${keep ? '&reuse=*' : ''}` }),
  })],
  pause: [mayStop, (x, path) => ({
    name: 'Pause',
    what: [`Nothing more of ${x.id} starts until it is resumed. What is running continues.`],
    path: `${path}/pause`,
  })],
  resume: [mayStop, (x, path) => ({ name: 'Resume', what: [`${x.id} may start again.`], path: `${path}/resume` })],
  cancel: [mayStop, (x, path) => ({
    name: 'Cancel',
    danger: true,
    what: [describeCancel(x), x.parent && x.piece === undefined && 'The jobs that need its success do not run.'],
    path: `${path}/cancel?waiting=${isUnstarted(x)}`,
  })],
  approve: [mayDecide, (x, path) => ({
    name: `Approve ${x.name}`,
    what: [`'${x.name}' starts, and run ${x.parent} continues after it.`],
    path: `${path}/approve`,
  })],
  reject: [mayDecide, (x, path) => ({
    name: `Reject ${x.name}`,
    danger: true,
    what: [`'${x.name}' does not run, nor do the jobs of run ${x.parent} that need its success.`],
    fields: [{ name: 'reason', label: 'Reason' }],
    request: ({ reason = '' }) => ({ path: `${path}/reject?reason=${encodeURIComponent(reason)}` }),
  })],
};

/** @param {{task: Json, run?: Json, only?: string[]}} props *run* is that of a job in a list. */
export const TaskActions = ({ task, run = task, only }) => (task.shown.actions ?? [])
  .filter((/** @type {string} */ x) => (only?.includes(x) ?? true) && actions[x]?.[0](task, run))
  .map((/** @type {string} */ x) => html`<${Action} key=${x}
    ...${{ version: task.shown.version, ...actions[x][1](task, `v1/tasks/${task.id}`) }} />`);

/**
 * Approves or rejects a job. It loads the job itself, because the versions in a list do not cover changes.
 * @param {{run: Json, path: string}} props *path* names a job of the run.
 */
export function Decision({ run, path }) {
  const [job] = usePolled(`v1/tasks/${encodeURIComponent(`${run.id}/${path}`)}`, 1000);
  return job && html`<${TaskActions} task=${job} run=${run} only=${['approve', 'reject']} />`;
}
