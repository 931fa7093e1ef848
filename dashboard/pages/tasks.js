// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Where is my work, and why is it not done?
import { html, useCallback, useEffect, useRef, useState } from '../base.js';
import { ask, mayChange, myName, useLive } from '../api.js';
import { Action, Ago, Done, Empty, State, Trouble, When } from '../parts.js';
import { LongList } from '../table.js';
import { causeOf, count, describeUsage, hasEnded, parametersOf, plural, shownState, titleOf, took } from '../words.js';

// The filter of each tab, its label, its states, and their names in the counts. Failures have a list of their own.
const tabs = [
  ['', 'all', [], []], ['running', 'running', ['running', 'leased'], ['running']],
  ['waiting', 'waiting', ['waiting'], ['waiting']], ['failed', 'failed', [], ['failed']],
  ['succeeded', 'succeeded', ['succeeded'], ['succeeded']], ['cancelled', 'cancelled', ['cancelled'], ['cancelled']],
];
const page = 500;
const columns = ['State', 'Id', 'Task', 'Product', 'Done', 'Message', 'Node, or end', 'Took', 'Owner'];

const messageOf = (x) => causeOf(x) ?? x.wait?.text ?? x.progress?.message ?? (x.usage && describeUsage(x.usage));

const Row = (x) => html`<${State} state=${shownState(x)} /><span class="mono soft" role="cell">${x.id}</span>
  <span role="cell">${titleOf(x)}${x.parameters && ` ${parametersOf(x)}`}</span>
  <span class="soft" role="cell">${x.product}</span>
  ${!x.product || (hasEnded(x.state) && x.state !== 'FAILED') ? html`<span role="cell"></span>`
    : html`<${Done} percent=${x.progress?.percent} state=${x.state} />`}
  <span class="soft" role="cell" title=${causeOf(x)}>${messageOf(x)}</span>
  <span class="soft" role="cell">${hasEnded(x.state) ? html`<${When} ms=${x.changedMs} />` : x.node}</span>
  <span class="num" role="cell">${hasEnded(x.state) ? took(x.changedMs - x.submittedMs)
    : html`<${Ago} ms=${x.submittedMs} />`}</span>
  <span class="soft" role="cell" title=${x.owner}>${x.owner}</span>`;

/// Loads tasks page by page as the user scrolls, and refreshes those in view.
function useTasks(filter, round) {
  const [state, set] = useState({ rows: [], next: null, why: null });
  const now = useRef({});
  const load = useCallback(async (from) => {
    const { current } = now;
    if (current.busy || (from && current.from === from)) return;
    Object.assign(current, { busy: true, from });
    try {
      const behind = from ? `&after=${from.next}&afterMs=${from.nextMs}` : '';
      const x = await ask(`v1/tasks?${filter}&limit=${page}${behind}`);
      if (current === now.current) {
        const next = x.next ? { next: x.next, nextMs: x.nextMs } : undefined;
        set((old) => ({ rows: (from ? old.rows : []).concat(x.tasks ?? []), next, why: null }));
      }
    } catch (why) {
      set((old) => ({ ...old, next: undefined, why }));
    }
    current.busy = false;
  }, [filter]);
  useEffect(() => {
    now.current = { seen: [] };
    set({ rows: [], next: null, why: null });
    load();
    const timer = setInterval(async () => {
      const ids = now.current.seen.filter((x) => !hasEnded(x.state)).map((x) => `id=${x.id}`).slice(0, 100);
      if (!ids.length || document.hidden) return;
      const { tasks = [] } = await ask(`v1/tasks?${ids.join('&')}`).catch(() => ({}));
      const news = new Map(tasks.map((x) => [x.id, x]));
      // Only a list has the parameters.
      const renew = (x) => (news.has(x.id) ? { ...news.get(x.id), parameters: x.parameters } : x);
      set((old) => ({ ...old, rows: old.rows.map(renew) }));
    }, 1000);
    return () => clearInterval(timer);
  }, [filter, round]);
  return [state, load, (xs) => { now.current.seen = xs; }];
}

/** Says whose tasks these are: "3 of ana, 1 of bo". @param {import('../words.js').Json[]} tasks */
function describeOwners(tasks) {
  const counts = new Map();
  tasks.forEach(({ owner }) => counts.set(owner, (counts.get(owner) ?? 0) + 1));
  const groups = [...counts].sort((a, b) => b[1] - a[1]);
  const named = groups.slice(0, 5).map(([owner, n]) => `${count(n)} ${owner ? `of ${owner}` : 'without an owner'}`);
  return `${named.join(', ')}${groups.length > 5 ? `, and those of ${plural(groups.length - 5, 'other')}` : ''}`;
}

/// Actions for all listed tasks, at most 1,000 at once.
function ForAll({ state, rows: all, again }) {
  const rows = all.filter(mayChange);
  const ids = rows.slice(0, 1000).map((x) => x.id);
  const tasks = `${plural(ids.length, 'task')}${rows.length < all.length ? ' of yours' : ''}`;
  if (!ids.length) return null;
  if (state === 'failed') {
    return html`<${Action} name="Try all again" path="v1/tasks/retry" body=${{ ids }} done=${again}
      what="The ${tasks} in this list are queued again, and resume from their last checkpoints." />`;
  }
  return state === 'waiting' && html`<${Action} name="Cancel all" danger path="v1/tasks/cancel" body=${{ ids }}
    done=${again} what="The ${tasks} in this list will not run: ${describeOwners(rows.slice(0, ids.length))}." />`;
}

/// Keeps what is being typed, since the page is drawn again every second.
function Filter({ text, onChange, label, hint }) {
  const [typed, setTyped] = useState(text);
  useEffect(() => setTyped(text), [text]);
  return html`<input type="search" placeholder=${hint} aria-label=${label} value=${typed}
    onInput=${(e) => setTyped(e.target.value)} onChange=${(e) => onChange(e.target.value)} />`;
}

export function Tasks({ query }) {
  const live = useLive();
  const [round, again] = useState(0);
  const [state, product, text, owner] = ['state', 'product', 'text', 'owner'].map((x) => query.get(x) ?? '');
  const go = (changes) => {
    const x = new URLSearchParams({ state, product, text, owner, ...changes });
    [...x].forEach(([name, value]) => value || x.delete(name));
    return `#/tasks${x.size ? `?${x}` : ''}`;
  };
  const states = tabs.find(([x]) => x === state)?.[2] ?? [];
  const chosen = [...states.map((x) => ['state', x]), ['product', product], ['text', text], ['owner', owner]]
    .filter(([, x]) => x);
  const order = [state === 'failed' ? 'failed' : 'newest', 'true'];
  const [{ rows, next, why }, load, seen] = useTasks(new URLSearchParams([order, ...chosen]).toString(), round);
  const work = (live.counts.items ?? []).filter((x) => !product || x.product === product);
  const total = (names) => work.reduce((n, x) => n + names.reduce((m, name) => m + Number(x[name] ?? 0), 0), 0);
  const products = [...new Set([product, ...(live.counts.items ?? []).map((x) => x.product)])].filter(Boolean).sort();
  const me = myName();
  return html`<main class="full"><div class="tabs" role="navigation" aria-label="States">
      ${tabs.map(([x, name, , counted]) => html`<a href=${go({ state: x })} aria-current=${x === state ? 'true' : null}>
        ${name} ${counted.length > 0 && !owner && live.isWhole
          && html`<span class="soft">${count(total(counted))}</span>`}</a>`)}
      <select aria-label="Product" value=${product}
          onChange=${(e) => { location.hash = go({ product: e.target.value }); }}>
        <option value="">all products</option>${products.map((x) => html`<option value=${x}>${x}</option>`)}</select>
      <${Filter} label="Filter" hint="Filter by id, command, message" text=${text}
        onChange=${(x) => { location.hash = go({ text: x }); }} />
      <${Filter} label="Owner" hint="Owner" text=${owner}
        onChange=${(x) => { location.hash = go({ owner: x.trim() }); }} />
      ${me && html`<a href=${go({ owner: owner === me ? '' : me })} aria-current=${owner === me ? 'true' : null}>
        mine</a>`}
      <${ForAll} state=${state} rows=${rows} again=${() => again((n) => n + 1)} /></div>
    <${Trouble} why=${why} />
    <section class="fill ${state === 'failed' ? 'failures' : ''}">
      ${next === undefined && !rows.length && !why && html`<${Empty}>${state || chosen.length ? 'No task matches.'
    : "There are no tasks yet. 'coppice run -- COMMAND' starts one."}<//>`}
      <${LongList} rows=${rows} row=${Row} href=${(x) => `#/tasks/${x.id}`} more=${next ? () => load(next) : null}
        seen=${seen} label="Tasks" head=${columns.map((x) => html`
          <span role="columnheader" class=${x === 'Took' ? 'num' : ''}>${x}</span>`)} />
    </section></main>`;
}
