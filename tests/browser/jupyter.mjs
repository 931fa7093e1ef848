// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Makes a notebook in Jupyter, and runs a cell in it: jupyter.mjs ADDRESS.
import { startBrowser } from './browser.mjs';

const browser = await startBrowser();
const list = await browser.newPage();
await list.goto(process.argv[2]);
await list.locator('#new-dropdown-button').click();
const opened = list.waitForEvent('popup');
await list.locator('#kernel-python3 a').click();
const page = await opened;
await page.locator('.kernel_idle_icon').waitFor({ timeout: 60_000 });
await page.locator('.CodeMirror').first().click();
await page.keyboard.insertText('import os; print("task", os.environ["COPPICE_TASK_ID"], 6 * 7)');
await page.keyboard.press('Shift+Enter');
console.log(`a cell in Jupyter prints: ${(await page.locator('.output_stdout').textContent()).trim()}`);
await browser.close();
