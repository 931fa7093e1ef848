// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Takes pictures of the dashboard: shots.mjs ADDRESS FOLDER
import { startBrowser } from './browser.mjs';

const [address, folder] = process.argv.slice(2);
const desk = { width: 1280, height: 800 };
const failed = await (await fetch(`${address}v1/tasks?flow=bank/pricing&newest=true&limit=1`)).json();
const pipeline = await (await fetch(`${address}v1/tasks?flow=genome/variants&newest=true&limit=1`)).json();
const pictures = [
  ['overview', '#/', { viewport: desk }],
  ['service', '#/services/sessions', { viewport: { width: 1280, height: 620 } }],
  ['grid', '#/flows/bank/pricing', { viewport: { width: 1280, height: 560 } }],
  ['traceback', `#/tasks/${failed.tasks[0].causeId}`, { viewport: { width: 1280, height: 560 } }],
  ['samples', `#/flows/${pipeline.tasks[0].id}`, { viewport: desk }, '.samples'],
];

const browser = await startBrowser();
for (const [name, hash, options, part] of pictures) {
  const page = await browser.newPage({ colorScheme: 'light', ...options });
  await page.goto(address + hash);
  await page.locator('main section').first().waitFor();
  // Rates need two samples.
  await page.waitForTimeout(4500);
  await (part ? page.locator(part) : page).screenshot({ path: `${folder}/${name}.png` });
  await page.close();
}
await browser.close();
