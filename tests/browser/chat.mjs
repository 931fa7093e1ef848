// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Visits chat_app.mjs in Chromium: chat.mjs PORT COPPICE. The cluster is that of
// chat_trial.py.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startBrowser } from './browser.mjs';

const [port, coppice] = process.argv.slice(2);
const browser = await startBrowser();
const regenerate = (target) => promisify(execFile)(coppice, ['regenerate', target, '--wait']);

async function submit(page, name, value) {
  await page.fill(`[name=${name}]`, value);
  await page.press(`[name=${name}]`, 'Enter');
}

/// Follows a link from another site, logs in, and enters a chat room.
async function enter(user, address) {
  const page = await browser.newPage();
  await page.setContent(`<a href="${address}">chat</a>`);
  await page.click('a');
  await submit(page, 'user', user);
  await submit(page, 'room', 'lobby');
  assert.equal(await page.textContent('h1'), `${user} in lobby`);
  const cookies = await page.context().cookies();
  assert(cookies.some((x) => x.name.startsWith('coppice-') && x.value === '0'));
  return { user, page };
}

/// Checks that every visitor in a chat room receives every message, once each visitor's WebSocket has been closed
/// cleanly *ends* times.
async function talk(room, line, ends) {
  for (const { page } of room) {
    await page.waitForFunction((n) => window.state?.closes.length >= n && window.state.streams > n
      && window.state.socket.readyState === WebSocket.OPEN, ends);
    assert.deepEqual(await page.evaluate(() => window.state.closes), Array(ends).fill('1012 clean'));
  }
  for (const { user, page } of room) {
    await page.evaluate((x) => window.state.socket.send(x), line);
    for (const other of room)
      await other.page.waitForFunction((x) => window.state.lines.includes(x), `${user}: ${line}`);
  }
}

/// Enters a service twice: by its host name, and by its path prefix.
const enterBoth = async (service) => [await enter('ann', `http://${service}.localhost:${port}/`),
  await enter('bob', `http://127.0.0.1:${port}/s/${service}/`)];

try {
  const rooms = [await enterBoth('near'), await enterBoth('far')];
  const steps = [[], ['service:near', 'service:far'], ['node:front']];
  for (const [ends, targets] of steps.entries()) {
    for (const target of targets) await regenerate(target);
    for (const room of rooms) await talk(room, `${ends} `.repeat(50_000), ends);
    console.log(`ok the chat works ${ends ? `after regenerating ${targets.join(' and ')}` : 'at first'}`);
  }
} finally {
  await browser.close();
}
