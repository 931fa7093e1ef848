// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Pages through the tasks in Chromium, and prints how long that takes: measure.mjs ADDRESS
import { startBrowser } from './browser.mjs';

const [address] = process.argv.slice(2);
const pages = 50;
const browser = await startBrowser();
const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
const firstId = page.locator('.tasks tbody .mono').first();
let began = Date.now();
await page.goto(`${address}#/tasks`);
await firstId.waitFor();
console.log(`first rows: ${Date.now() - began} ms after the address was entered`);
began = Date.now();
for (let i = 0; i < pages; ++i) {
  const before = await firstId.textContent();
  await page.getByRole('link', { name: 'Next page' }).click();
  await firstId.filter({ hasNotText: before }).waitFor();
}
console.log(`each further page: ${Math.round((Date.now() - began) / pages)} ms`);
await browser.close();
