// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Starts the installed Chromium. MODULES is the folder where npm has installed
// playwright-core.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join, resolve } from 'node:path';

const { chromium } = createRequire(`${resolve(process.env.MODULES)}/`)('playwright-core');

/// The deadline of each wait, in milliseconds.
export const patience = 60_000;

export async function startBrowser() {
  // The headless shell has the same engine, and needs much less processor time for each window.
  const places = ['chromium-headless-shell', 'chromium']
    .flatMap((name) => process.env.PATH.split(delimiter).map((x) => join(x, name)));
  const executablePath = process.env.CHROMIUM ?? places.find(existsSync);
  if (!executablePath) throw new Error('there is no chromium on PATH');
  // Disables features that contact other hosts.
  const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update',
    '--disable-sync'];
  const browser = await chromium.launch({ executablePath, args });
  browser.on('context', (x) => x.setDefaultTimeout(patience));
  return browser;
}
