// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Visits the pages of the dashboard in several roles: member_pages.mjs ADDRESS SCENE [PICTURES].
// The cluster is that of member_pages_trial.py.
import assert from 'node:assert/strict';
import { startBrowser } from './browser.mjs';

const [address, scene, pictures] = process.argv.slice(2);
const { work: { ann, bo, cy }, tokens } = JSON.parse(scene);
const browser = await startBrowser();

// For each person: a page, a text that shows that all its parts have loaded, and its buttons for changes.
const visits = {
  ann: [
    ['', /Needs attention[^]*one\/nightly-ann failed[^]*Latest failures[^]*Ended in 24 hours/, []],
    ['tasks', /train-cy/, []],
    ['tasks?state=failed', /nightly-cy/, ['Try all again']],
    [`tasks/${ann.task}`, /Owner: ann/, ['Change', 'Pause', 'Cancel']],
    [`tasks/${bo.task}`, /Owner: bo/, []],
    [`tasks/${cy.task}`, /not in your products/, []],
    ['flows', /one\/nightly-bo\s+bo/, []],
    [`flows/${ann.flow}`, /owner ann[^]*Jobs by runs[^]*Schedule/, ['Start', 'Rerun from here', 'Pause', 'Fire']],
    [`flows/${bo.flow}`, /owner bo[^]*Jobs by runs[^]*Schedule/, ['Start', 'Fire']],
    [`flows/${ann.run}`, /Timeline/, ['Try again', 'Use latest flow', 'Rerun from here']],
    [`flows/${bo.run}`, /Timeline/, []],
    [`flows/${cy.run}`, /not in your products/, []],
    ['triggers', /one\/nightly-bo\s+bo/, ['Pause', 'Fire', 'Fire']],
    ['services', /web-cy/, []],
    ['services/web-ann', /Owner: ann[^]*Revisions/, ['Regenerate', 'Move', 'Stop']],
    ['services/web-bo', /Owner: bo[^]*Revisions/, []],
    ['services/web-cy', /not in your products/, []],
    ['nodes', /Disk free[^]*iB/, []],
    ['nodes/a', /Disk: .* free[^]*train-cy/, []],
    ['usage', /Hours by product/, []],
    ['events', /node a .* has registered/, []],
    ['people', /Needs attention/, []],
  ],
  olga: [
    [`tasks/${ann.task}`, /Owner: ann/, ['Pause', 'Cancel']],
    [`flows/${ann.run}`, /Timeline/, ['Try again', 'Rerun from here']],
  ],
  ada: [
    ['people', /one\s+1\s+\d of 6[^]*500[^]*ann\s+member\s+one[^]*olga\s+operator/, []],
    [`tasks/${ann.task}`, /Owner: ann/, ['Change', 'Pause', 'Cancel']],
  ],
};

for (const [who, all] of Object.entries(visits)) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' });
  const problems = [];
  page.on('pageerror', (x) => problems.push(x.message));
  page.on('response', (x) => x.status() >= 400 && problems.push(`${x.status()} for ${x.url()}`));
  await page.goto(`${address}#token=${tokens[who]}`);
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
  for (const [hash, loaded, expected] of all) {
    console.log(who, hash);
    await page.evaluate((x) => { location.hash = `#/${x}`; }, hash);
    // Each change of page replaces the whole of `main` at the next frame.
    await page.evaluate(() => new Promise((go) => { requestAnimationFrame(() => requestAnimationFrame(go)); }));
    await page.waitForFunction((x) => x.test(document.querySelector('main')?.innerText), loaded);
    await page.waitForFunction(() => !document.querySelector('main').innerText.includes('…'));
    if (pictures) await page.screenshot({ path: `${pictures}/${who}-${hash.replace(/\W/g, '-')}.png` });
    const buttons = await page.locator('main :is(.actions, .buttons, .tabs) > button:not(.link)').allTextContents();
    assert.deepEqual(buttons, expected);
    assert.doesNotMatch(await page.locator('main').innerText(), /undefined|NaN|two\//);
    assert.deepEqual(problems, []);
  }
  await page.close();
}
await browser.close();
