// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads the output of tasks and services into a terminal.
import { useEffect, useMemo, useState } from './base.js';
import { askBytes, isRefusal, pause, useVisible } from './api.js';
import { Terminal } from './terminal.js';
import { bytes } from './words.js';

/** @typedef {import('./terminal.js').Line} Line */
/** @typedef {{lines: Line[] | null, why: Error | null}} Shown `lines` is null until the first response. */
/** @typedef {{terminal: Terminal, offset: number}} Reader The offset is 0 until a range has been read. */

// Each poll reads at most this many bytes from the end of the output, so the page keeps up with any task.
const maxReadBytes = 1 << 20;
// How many of a service's latest log lines are loaded.
const serviceLines = 1000;

/** @type {Shown} */
const nothing = { lines: null, why: null };

/** Returns the first and last byte of a reply; null if it has the whole output. @param {Response} reply */
function rangeOf(reply) {
  const found = /(\d+)-(\d+)/.exec(reply.headers.get('Content-Range') ?? '');
  return found && { first: Number(found[1]), last: Number(found[2]) };
}

/**
 * A reply without a range replaces what is shown. It may contain notes of the gateway, so it gives no offset.
 * @param {Reader} reader @param {Uint8Array} chunk @param {number} at
 */
function writeFullResponse(reader, chunk, at) {
  if (at === 0) Object.assign(reader, { terminal: new Terminal(), offset: 0 });
  reader.terminal.write(chunk);
}

/**
 * @param {Reader} reader @param {Uint8Array} chunk @param {number} at
 * @param {boolean} isLost Whether the cluster has lost the bytes before *at*; otherwise the page skipped them.
 */
function writeRangeResponse(reader, chunk, at, isLost) {
  let from = 0;
  if (reader.offset === 0) reader.terminal = new Terminal();
  if (at > reader.offset) {
    const why = isLost ? 'they were not kept, or their node is gone' : 'the download has them';
    reader.terminal.gap(`${bytes(at - reader.offset)} are left out here: ${why}`);
    // A gap may end in the middle of a character.
    while (from < 3 && chunk[from] >> 6 === 2) ++from;
  }
  reader.terminal.write(chunk.subarray(from));
  reader.offset = at + chunk.length;
}

/**
 * Reads a task's output since the last call. Range requests need no open connection, and can skip excess output.
 * @param {string} path @param {Reader} reader @param {AbortSignal} over
 * @returns {Promise<boolean>} Whether it has reached the end.
 */
async function readNew(path, reader, over) {
  const signal = AbortSignal.any([over, AbortSignal.timeout(60_000)]);
  // Requests only the last byte, to learn the size from Content-Range.
  const end = rangeOf(await askBytes(path, { signal, range: '-1' }, (chunk, at, reply) => {
    if (!rangeOf(reply)) writeFullResponse(reader, chunk, at);
  }));
  if (!end || end.last < reader.offset) return true;
  const wanted = Math.max(reader.offset, end.last + 1 - maxReadBytes);
  await askBytes(path, { signal, range: `${wanted}-${end.last}` }, (chunk, at, reply) => {
    const range = rangeOf(reply);
    if (!range) writeFullResponse(reader, chunk, at);
    else writeRangeResponse(reader, chunk, range.first + at, range.first > wanted);
  });
  return reader.offset > end.last;
}

/**
 * Repeats *read* while the page is visible, until it returns true.
 * @param {(signal: AbortSignal) => Promise<boolean>} read
 * @param {(why: Error) => boolean} onError Returns whether to give up.
 * @param {unknown[]} inputs Reading restarts when these values change.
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

/** @param {string} path @param {boolean} isLive @returns {Shown} */
export function useTaskOutput(path, isLive) {
  const reader = useMemo(() => ({ terminal: new Terminal(), offset: 0 }), [path]);
  const [shown, set] = useState(nothing);
  useReading(async (signal) => {
    const isAll = await readNew(path, reader, signal);
    set({ lines: reader.terminal.lines(), why: null });
    return isAll && !isLive;
  }, (why) => {
    set({ lines: reader.terminal.lines(), why });
    return isRefusal(why) && !isLive;
  }, [reader, isLive]);
  return shown;
}

/** Streams a service instance's output. The old lines stay visible while it reconnects. @param {string} path */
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
