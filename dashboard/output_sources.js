// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads the output of tasks and services into a terminal.
import { useEffect, useMemo, useState } from './base.js';
import { askBytes, pause, useVisible } from './api.js';
import { Terminal } from './terminal.js';
import { bytes } from './words.js';

/** @typedef {import('./terminal.js').Line} Line */
/** @typedef {{lines: Line[] | null, why: Error | null}} Shown Without lines, the first answer has not come yet. */
/** @typedef {{terminal: Terminal, offset: number}} Reader */

// At most this much of the end is read at a time, so a page keeps up with any task.
const mostBytes = 1 << 20;
const serviceLines = 1000;

/** @type {Shown} */
const nothing = { lines: null, why: null };

/** Returns the first and last byte of a reply; null if it has the whole output. @param {Response} reply */
function rangeOf(reply) {
  const found = /(\d+)-(\d+)/.exec(reply.headers.get('Content-Range') ?? '');
  return found && { first: Number(found[1]), last: Number(found[2]) };
}

/** Passes on the part of a chunk that is new. @param {Reader} reader @param {Uint8Array} chunk @param {number} at */
function take(reader, chunk, at) {
  let from = Math.max(0, reader.offset - at);
  // A gap may end in the middle of a character.
  if (at > reader.offset) while (from < 3 && chunk[from] >> 6 === 2) ++from;
  reader.terminal.write(chunk.subarray(from));
  reader.offset = Math.max(reader.offset, at + chunk.length);
}

/**
 * Reads what a task has written since the last call. Ranges need no lasting connection, and skip what is too much.
 * @param {string} path @param {Reader} reader @param {AbortSignal} over
 * @returns {Promise<boolean>} Whether it has reached the end.
 */
async function readNew(path, reader, over) {
  const signal = AbortSignal.any([over, AbortSignal.timeout(60_000)]);
  // The last byte tells the size. Empty output has none, and comes as a whole.
  const end = rangeOf(await askBytes(path, { signal, range: '-1' }, (chunk, at, reply) => {
    if (!rangeOf(reply)) take(reader, chunk, at);
  }));
  if (!end || end.last < reader.offset) return true;
  const wanted = Math.max(reader.offset, end.last + 1 - mostBytes);
  await askBytes(path, { signal, range: `${wanted}-${end.last}` }, (chunk, at, reply) => {
    const first = rangeOf(reply)?.first ?? 0;
    if (first + at > reader.offset) {
      const why = first > wanted ? 'they were not kept, or their node is gone' : 'the download has them';
      reader.terminal.gap(`${bytes(first - reader.offset)} are left out here: ${why}`);
    }
    take(reader, chunk, first + at);
  });
  return reader.offset > end.last;
}

/**
 * Repeats *read* while the page is visible, until it returns true.
 * @param {(signal: AbortSignal) => Promise<boolean>} read
 * @param {(why: Error) => boolean} onError Returns whether to give up.
 * @param {unknown[]} inputs It begins anew when these change.
 */
function useReading(read, onError, inputs) {
  const isVisible = useVisible();
  useEffect(() => {
    const over = new AbortController();
    const repeat = async () => {
      while (!over.signal.aborted && !await read(over.signal).catch((x) => over.signal.aborted || onError(x))) {
        await pause(1000);
      }
    };
    if (isVisible) repeat();
    return () => over.abort();
  }, [isVisible, ...inputs]);
}

/** @param {Error & {status?: number}} why */
const isRefusal = ({ status = 0 }) => status >= 400 && status < 500;

/** @param {string} path @param {boolean} isLive @returns {Shown} */
export function useTaskOutput(path, isLive) {
  const reader = useMemo(() => ({ terminal: new Terminal(), offset: 0 }), [path]);
  const [shown, set] = useState(nothing);
  useReading(async (signal) => {
    const isAll = await readNew(path, reader, signal);
    set({ lines: reader.terminal.lines(), why: null });
    return isAll && !isLive;
  }, (why) => {
    set({ lines: reader.offset ? reader.terminal.lines() : null, why });
    return isRefusal(why) && !isLive;
  }, [reader, isLive]);
  return shown;
}

/** Follows an instance. What was read stays until a new connection replaces it. @param {string} path */
export function useServiceOutput(path) {
  const [shown, set] = useState(nothing);
  useReading(async (signal) => {
    const terminal = new Terminal();
    let isNew = true;
    const show = () => {
      if (isNew) set({ lines: terminal.lines(), why: null });
      isNew = false;
    };
    let timer = 0;
    const onHead = () => { timer = window.setInterval(show, 250); };
    try {
      await askBytes(`${path}&tail=${serviceLines}&follow=true`, { signal, onHead }, (chunk) => {
        terminal.write(chunk);
        isNew = true;
      });
      show();
    } finally {
      clearInterval(timer);
    }
    return false;
  }, (why) => {
    set(({ lines }) => ({ lines, why }));
    return false;
  }, [path]);
  return shown;
}
