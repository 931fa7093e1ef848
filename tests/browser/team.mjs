// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The people of truth_trial.py, each with a command line and a browser.
import { execFileSync, spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { patience, startBrowser } from './browser.mjs';

export const { coppice, address, credentials, pictures } = JSON.parse(process.argv[2]);
const browser = await startBrowser();
const crashes = [];
let failed = 0;

class Person {
  constructor(name) {
    this.name = name;
    this.env = { ...process.env, COPPICE_CREDENTIAL: credentials[name], COLUMNS: '1000' };
  }

  /// Runs coppice with *input*, and returns what it prints.
  feed(input, ...words) {
    const options = { env: this.env, input, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1e8 };
    return execFileSync(coppice, words, options).trim();
  }

  run(...words) {
    return this.feed('', ...words);
  }

  /// Like `run`, for a command that waits for work that fails.
  runFailing(...words) {
    try {
      this.run(...words);
    } catch (x) {
      if (x.status === 1 && x.stdout) return x.stdout.split(/\s/)[0];
      throw x;
    }
    throw new Error(`${words.join(' ')} has not failed`);
  }

  json(...words) {
    return this.run(words[0], '--json', ...words.slice(1)).split('\n').filter(Boolean).map((x) => JSON.parse(x));
  }

  /// The exit code of `status` says that something needs attention.
  status() {
    return spawnSync(coppice, ['status', '--json'], { env: this.env, encoding: 'utf8' }).stdout;
  }

  task(id) {
    return this.json('task', id)[0];
  }

  /// Opens a window in which this person is signed in.
  async open(hash = '', options = {}) {
    this.window ??= await browser.newContext({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' });
    const page = await this.window.newPage();
    if (options.viewport) await page.setViewportSize(options.viewport);
    page.on('pageerror', (x) => crashes.push(`${page.url()}: ${x.stack}`));
    this.signedIn ??= page.goto(`${address}#token=${this.run('login').split('=')[1]}`)
      .then(() => page.getByRole('button', { name: 'Sign out' }).waitFor());
    await this.signedIn;
    await page.goto(`${address}#/${hash}`);
    return page;
  }
}

export const [ann, cy, olga, ada] = ['ann', 'cy', 'olga', 'ada'].map((x) => new Person(x));

/// Repeats *attempt* until it does not throw.
export async function eventually(attempt) {
  for (const deadline = Date.now() + patience; ; await sleep(100)) {
    try {
      return await attempt();
    } catch (x) {
      if (Date.now() > deadline) throw x;
    }
  }
}

export async function check(what, run) {
  if (!what.includes(process.env.ONLY ?? '')) return;
  const began = Date.now();
  const why = await run().then(() => crashes.splice(0).join('\n'), (x) => x.stack);
  const pages = browser.contexts().flatMap((x) => x.pages());
  console.log(`${why ? 'FAILED' : 'ok'} ${what}, ${((Date.now() - began) / 1000).toFixed(1)} s${why && `: ${why}`}`);
  if (why) {
    ++failed;
    for (const page of pages) console.log(`${page.url()} shows:\n${(await page.innerText('body')).slice(0, 2000)}`);
  }
  await Promise.all(pages.map((x) => x.close()));
}

export async function finish() {
  await browser.close();
  process.exit(failed ? 1 : 0);
}
