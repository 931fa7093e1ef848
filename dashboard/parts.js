// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Components shared by several pages.
import { html, useEffect, useLayoutEffect, useRef, useState } from './base.js';
import { act, isStale, may, mayChange, newKey, notify, useLive } from './api.js';
import { causeOf, date, day, hasEnded, minute, stateWord, took } from './words.js';

/** @typedef {import('./words.js').Json} Json */

// The state is shown by shape and word as well as by colour.
const shapes = {
  ok: 'M3 6.5 5.2 8.7 9.2 3.8', bad: 'M3.5 3.5l5 5M8.5 3.5l-5 5', run: 'M4.3 3.2 9 6l-4.7 2.8z',
  wait: 'M6 3.5V6l1.8 1.2', off: 'M3.5 6h5', warn: 'M6 3v3.6M6 8.7v.1', note: 'M6 5.4V9M6 3.2v.1',
};
const looks = {
  SUCCEEDED: 'ok', FAILED: 'bad', TIMED_OUT: 'bad', RUNNING: 'run', LEASED: 'run', WAITING: 'wait', QUEUED: 'wait',
  CANCELLED: 'off', SKIPPED: 'off',
  TROUBLE: 'bad', WARNING: 'warn', NOTICE: 'note',
  healthy: 'ok', down: 'bad', left: 'off', unknown: 'off', drained: 'off', suspect: 'warn', quarantined: 'bad',
  regenerating: 'run',
  REGENERATED: 'ok', NOT_CURED: 'warn', ROLLED_BACK: 'off', LOST: 'bad', UNDER_WAY: 'run',
};

export const look = (state) => looks[state] ?? state;

export const Mark = ({ state }) => html`
  <svg class="mark ${look(state)}" viewBox="0 0 12 12" aria-hidden="true">
    <circle cx="6" cy="6" r="5.5" /><path d=${shapes[look(state)] ?? ''} /></svg>`;

export const State = ({ state, word }) => html`
  <span class="state"><${Mark} state=${state} />${word ?? stateWord(state)}</span>`;

/// Time since *ms*, updated continuously.
export const Ago = ({ ms }) => {
  useLive();
  return Number(ms) ? html`<time title=${date(ms)}>${took(Date.now() - ms)}</time>` : html`<span>-</span>`;
};

export const Bar = ({ percent = 0, state = 'RUNNING', label }) => html`
  <span class="bar ${look(state)}" role="progressbar" aria-valuenow=${Math.round(percent)}
      aria-label=${label ?? 'done'}>
    <i style=${{ width: `${Math.min(100, percent)}%` }}></i></span>`;

/// A bar with its percentage.
export const Done = ({ percent = 0, state, width }) => html`
  <span class="done" style=${width && { width }}><${Bar} percent=${percent} state=${state} />
    <span class="num">${Math.floor(percent)}%</span></span>`;

/// Slots of a node that are taken. Without a leader, that is unknown.
export const Taken = ({ node }) => html`<span class="done" style=${{ width: '100px' }}>
  <${Bar} percent=${100 * (node.leased ?? 0) / (node.slots || 1)} label="slots in use" />
  <span class="soft">${isStale() ? '?' : node.leased ?? 0}/${node.slots ?? 0}</span></span>`;

/// A line without axes; plot.js has plots with axes.
export function Spark({ values = [], limit = 0, label }) {
  if (values.length < 2) return html`<span class="spark"></span>`;
  const most = limit || 1.5 * Math.max(...values) || 1;
  const points = values.map((y, i) => {
    const x = (i / (values.length - 1)) * 96 + 2;
    return `${x.toFixed(1)},${(21 - (y / most) * 18).toFixed(1)}`;
  });
  return html`<svg class="spark" viewBox="0 0 100 22" preserveAspectRatio="none" role="img" aria-label=${label}>
    <polyline points=${points.join(' ')} /></svg>`;
}

/// Stacked bars, with a failed part each.
/// @param bars Each has *all*, *bad* and a *title*.
export function Bars({ bars, label }) {
  const most = Math.max(1, ...bars.map((x) => x.all));
  const size = (n) => ({ height: `${(100 * n) / most}%` });
  return html`<span class="bars" role="img" aria-label=${label}>${bars.map((x) => html`
    <i title=${x.title}><i class="bad" style=${size(x.bad)}></i><i class="ok" style=${size(x.all - x.bad)}></i></i>`)}
  </span>`;
}

export const Section = ({ title, more, children, ...rest }) => html`
  <section ...${rest}><header><h2>${title}</h2>${more}</header>${children}</section>`;

export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

export const Trouble = ({ why }) => why && html`
  <p class="trouble" role="alert"><${Mark} state="bad" /> ${why.message}</p>`;

/** The outcome of a task in one sentence, with a link to the output that belongs to it. @param {{of: Json}} props */
export const Cause = ({ of }) => causeOf(of) && html`
  <a class="cause" href=${(of.causeId || of.id) && `#/tasks/${of.causeId || of.id}`}>${causeOf(of)}</a>`;

/** @param {{ms: number | string}} props */
export const When = ({ ms }) => html`<time title=${date(ms)}>${day(ms)} ${minute(ms)}</time>`;

/** Cells with the outcome, date and duration of a `LastRun`. @param {{last?: Json, href?: string}} props */
export function LastRunCells({ last, href }) {
  if (!last) return html`<td class="soft whole">none yet</td><td></td><td></td>`;
  const { state, beganMs, endedMs, scheduledMs } = last;
  const isMissed = state === 'SKIPPED';
  return html`<td><a href=${href}><${State} state=${isMissed ? 'bad' : state} word=${isMissed ? 'missed' : undefined} />
    </a></td><td><${When} ms=${beganMs ?? scheduledMs ?? endedMs} /></td>
    <td class="num">${beganMs && took((endedMs ?? Date.now()) - beganMs)}</td>`;
}

/** A row below that of a flow or trigger, if it has a cause. @param {{of?: Json, columns: number}} props */
export const CauseRow = ({ of, columns }) => of?.cause && html`
  <tr class="below"><td colspan=${columns}><${Cause} of=${of} /></td></tr>`;

/**
 * @typedef {object} ActionProps
 * @property {string} name @property {string} what Explains what it will do.
 * @property {string} path @property {string} [method] @property {Json} [body]
 * @property {string} [role] Minimum role that sees the button.
 * @property {boolean} [isAllowed] False hides it, whatever the role.
 * @property {(reply: Json) => void} [done] @property {boolean} [danger]
 * @property {unknown} [children] Fields to fill in.
 */

/** @param {ActionProps & {onClose: () => void}} props */
function Confirmation({ name, what, path, method, body, done, danger, children, onClose }) {
  const box = useRef();
  // A retry after a lost answer uses the same key, so it takes effect once.
  const [key] = useState(newKey);
  const [state, set] = useState(/** @type {{busy?: boolean, why?: unknown}} */ ({}));
  useLayoutEffect(() => box.current.showModal(), []);
  const go = async (/** @type {Event} */ event) => {
    event.preventDefault();
    set({ busy: true });
    try {
      const reply = await act(key, path, body, method);
      box.current?.close();
      notify(reply.warning ?? null);
      done?.(reply);
    } catch (why) {
      set({ why });
    }
  };
  return html`<dialog ref=${box} aria-label=${name} onClose=${onClose}><form onSubmit=${go}>
    <p>${what}</p>${children}<${Trouble} why=${state.why} />
    <footer><button type="button" onClick=${() => box.current.close()}>Leave it</button>
      <button class="go ${danger ? 'danger' : ''}" disabled=${state.busy}>${name}</button></footer></form></dialog>`;
}

/** A button that explains what it will do and asks for confirmation. @param {ActionProps} props */
export function Action(props) {
  const [isOpen, setOpen] = useState(false);
  if (!may(props.role ?? 'MEMBER') || props.isAllowed === false) return null;
  return html`<button class=${props.danger ? 'danger' : ''} onClick=${() => setOpen(true)}>${props.name}</button>
    ${isOpen && html`<${Confirmation} ...${props} onClose=${() => setOpen(false)} />`}`;
}

/** Reruns a job of a run, once it has run. @param {{job: Json, done?: () => void}} props */
export const Rerun = ({ job, done }) => hasEnded(job.state) && job.state !== 'SKIPPED' && html`<${Action}
  name="Rerun from here" done=${done} isAllowed=${mayChange(job)}
  path="v1/tasks/${job.parent}/retry?from=${encodeURIComponent(job.name)}"
  what="'${job.name}' runs again in run ${job.parent}, and so do all jobs that depend on it." />`;

/// The title of a page, with its actions beside it.
export const Title = ({ children, actions, sub }) => {
  const text = useRef();
  useEffect(() => { document.title = `${text.current.textContent.trim()} - Coppice`; });
  return html`<div class="title"><div><h1 ref=${text}>${children}</h1>${sub && html`<p>${sub}</p>`}</div>
    <div class="actions">${actions}</div></div>`;
};
