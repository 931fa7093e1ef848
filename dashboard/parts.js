// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Components shared by several pages.
import { html, useEffect, useRef, useState } from './base.js';
import { act, may, newKey, useLive } from './api.js';
import { date, stateWord, took } from './words.js';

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

/// Slots of a node that are taken.
export const Taken = ({ node }) => html`<span class="done" style=${{ width: '100px' }}>
  <${Bar} percent=${100 * (node.leased ?? 0) / (node.slots || 1)} label="slots in use" />
  <span class="soft">${node.leased ?? 0}/${node.slots ?? 0}</span></span>`;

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

/// A button that explains what it will do and asks for confirmation.
/// @param role Minimum role that sees the button.
export function Action({ name, role = 'OPERATOR', path, body, what, method, done, danger }) {
  const box = useRef();
  const [state, set] = useState({});
  if (!may(role)) return null;
  const { key } = state;
  const go = async () => {
    set({ key, busy: true });
    try {
      await act(key, path, body, method);
      box.current.close();
      done?.();
    } catch (why) {
      set({ key, why });
    }
  };
  const open = () => {
    // A retry after a lost answer uses the same key, so it takes effect once.
    set({ key: newKey() });
    box.current.showModal();
  };
  const style = danger ? 'danger' : '';
  return html`<button class=${style} onClick=${open}>${name}</button>
    <dialog ref=${box} aria-label=${name}>
      <p>${what}</p><${Trouble} why=${state.why} />
      <footer><button onClick=${() => box.current.close()}>Leave it</button>
        <button class="go ${style}" disabled=${state.busy} onClick=${go}>${name}</button></footer>
    </dialog>`;
}

/// The title of a page, with its actions beside it.
export const Title = ({ children, actions, sub }) => {
  const text = useRef();
  useEffect(() => { document.title = `${text.current.textContent.trim()} - Coppice`; });
  return html`<div class="title"><div><h1 ref=${text}>${children}</h1>${sub && html`<p>${sub}</p>`}</div>
    <div class="actions">${actions}</div></div>`;
};
