// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Signs in and out in Chromium: sign_in.mjs SCENE. The cluster is that of sign_in_trial.py.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { patience, startBrowser } from './browser.mjs';

/** @type {{direct: string, proxied: string, links: string[], token: string}} */
const { direct, proxied, links, token } = JSON.parse(process.argv[2]);
const browser = await startBrowser();
const page = await browser.newPage();
const signOut = page.getByRole('button', { name: 'Sign out' });
const form = page.getByRole('heading', { name: 'This cluster requires a token' });

/** @param {string} at @param {string} bearer @returns {Promise<number>} */
async function statusOf(at, bearer, method = 'GET', path = 'v1/me') {
  return (await fetch(at + path, { method, headers: { Authorization: `Bearer ${bearer}` } })).status;
}

/** Waits until the page is live, signs out, and checks both gateways. @param {string} at @param {string} used */
async function useAndLeave(at, used) {
  await page.getByText('Ended in 24 hours').waitFor(); // This needs the event stream.
  const session = await page.evaluate(() => localStorage.getItem('coppice-token'));
  assert(session && session !== used && !page.url().includes(used));
  const other = at === direct ? proxied : direct;
  assert.equal(await statusOf(other, session), 200);
  await signOut.click();
  await form.waitFor();
  assert.equal(await statusOf(at, session), 401);
  for (const deadline = Date.now() + patience; await statusOf(other, session) !== 401; await sleep(100)) {
    assert(Date.now() < deadline, 'the other gateway still accepts the sign-in');
  }
}

for (const [i, at] of [direct, proxied].entries()) {
  const link = `${at}#token=${links[i]}`;
  // Neither a preview nor a request with the link's token uses it up.
  assert.equal((await fetch(link)).status, 200);
  assert.equal(await statusOf(at, links[i]), 401);
  await page.goto(link);
  await useAndLeave(at, links[i]);
  assert.equal(await statusOf(at, links[i], 'POST', 'v1/sign-in'), 401);
  await page.goto(link);
  await page.getByText('This link was used or has expired').waitFor();
  console.log(`ok a link at ${at}`);
}

await page.getByLabel('Token').fill(token);
await page.keyboard.press('Enter');
await useAndLeave(proxied, token);
assert.equal(await statusOf(proxied, token), 200);
console.log('ok a pasted token');

const race = [direct, proxied, direct, proxied].map((at) => statusOf(at, links[2], 'POST', 'v1/sign-in'));
assert.deepEqual((await Promise.all(race)).sort(), [200, 401, 401, 401]);
await browser.close();
