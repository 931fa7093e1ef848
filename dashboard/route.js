// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The address after "#", which holds the page and all its filters, and the scroll position of each visit.
import { useLayoutEffect, useState } from './base.js';

/** Users type addresses, too: an invalid % is kept as it is. @param {string} text */
function readName(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function readRoute() {
  const [, path = '', query] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  const [page, ...rest] = path.split('/');
  return { path, page: page || 'overview', name: readName(rest.join('/')), query: new URLSearchParams(query) };
}

export function useRoute() {
  const [, set] = useState(location.hash);
  useLayoutEffect(() => {
    const update = () => set(location.hash);
    const events = ['hashchange', 'filterchange'];
    events.forEach((x) => addEventListener(x, update));
    return () => events.forEach((x) => removeEventListener(x, update));
  }, []);
  return readRoute();
}

/**
 * Returns the current address with other parameters. An empty value removes one. The list begins at its first page
 * unless *changes* name another.
 * @param {Record<string, string | number | undefined>} changes
 */
export function linkWith(changes) {
  const { path, query } = readRoute();
  for (const [name, value] of Object.entries({ after: '', afterMs: '', before: '', ...changes })) {
    if (value) query.set(name, String(value));
    else query.delete(name);
  }
  return `#/${path}${query.size ? `?${query}` : ''}`;
}

/** Changes the address without a new entry in the history. @param {Record<string, string>} changes */
export function setFilter(changes) {
  history.replaceState(history.state, '', linkWith(changes));
  dispatchEvent(new Event('filterchange'));
}

/** The scroll position of each visit. @type {Map<number, number>} */
const positions = new Map();
let restoring = new AbortController();
let lastPath = readRoute().path;

/** Scrolls down as the page grows, until it is there or the user takes over. @param {number} top */
function restorePosition(top) {
  const own = restoring;
  const watcher = new ResizeObserver(() => {
    scrollTo(0, top);
    if (scrollY >= top - 1) own.abort();
  });
  own.signal.addEventListener('abort', () => watcher.disconnect());
  for (const x of ['wheel', 'touchstart', 'keydown', 'pointerdown']) {
    addEventListener(x, () => own.abort(), { signal: own.signal });
  }
  // The previous page is still there at first, and may be long enough.
  requestAnimationFrame(() => own.signal.aborted || watcher.observe(document.body));
}

function beginVisit() {
  restoring.abort();
  restoring = new AbortController();
  const { path } = readRoute();
  const top = positions.get(history.state?.visit);
  if (top) restorePosition(top);
  else if (path !== lastPath) scrollTo(0, 0);
  if (!history.state?.visit) history.replaceState({ visit: Date.now() + Math.random() }, '');
  lastPath = path;
}

history.scrollRestoration = 'manual';
addEventListener('hashchange', beginVisit);
addEventListener('scroll', () => positions.set(history.state?.visit, scrollY));
beginVisit();
