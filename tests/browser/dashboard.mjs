// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Uses the dashboard in Chromium as users do: dashboard.mjs ADDRESS COPPICE PART PARTS [timed].
// The cluster is that of demonstration.py. The checks are dealt to the parts in turn, so no check may need another.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { patience, startBrowser } from './browser.mjs';

const [address, coppice, part, parts, timed] = process.argv.slice(2);
const browser = await startBrowser();
const complaints = [];
const strangers = new Set();
const only = process.env.ONLY ?? '';
let dealt = 0;
let passed = 0;
let failed = 0;

/// Opens a page of the dashboard, and records everything that goes wrong on it.
async function open(hash, options = {}, at = address) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce', ...options });
  const complain = (text) => complaints.push(`${hash}: ${text}`);
  page.on('console', (x) => {
    const text = `${x.text()} ${x.location().url}`;
    // A task can end while its usage is being asked for.
    if (['error', 'warning'].includes(x.type()) && !/status of 409 .*\/usage$/.test(text)) complain(text);
  });
  page.on('pageerror', (x) => complain(x.message));
  page.on('dialog', (x) => {
    complain('a script of a task ran');
    x.dismiss();
  });
  page.on('request', (x) => x.url().startsWith(at) || x.url().startsWith('blob:') || strangers.add(x.url()));
  await page.goto(at + hash);
  return page;
}

/// @param run Returns the fault, or nothing.
/// @param loud Whether browsers complain about what it does to the network.
async function check(what, run, loud = false) {
  if (dealt++ % Number(parts) !== Number(part) - 1 || !what.includes(only)) return;
  const began = Date.now();
  let why;
  try {
    why = await run();
  } catch (x) {
    why = x.message.split('\n').slice(0, 3).join(' ');
  }
  if (!loud && complaints.length) why = [why, ...complaints].filter(Boolean).join('; ');
  for (const x of browser.contexts()) await x.close(); // A failed check leaves its pages open.
  complaints.length = 0;
  why ? ++failed : ++passed;
  const took = ((Date.now() - began) / 1000).toFixed(1);
  console.log(`${why ? 'FAILED' : 'ok'} ${what}, ${took} s${why ? `: ${why}` : ''}`);
}

const ask = async (path, options) => (await fetch(address + path, options)).json();
const send = (path, body) => ask(path, {
  method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body),
});
const run = (...words) => execFileSync(coppice, words, { encoding: 'utf8', stdio: 'pipe' });
const taskCalled = async (text) => (await ask(`v1/tasks?newest=true&text=${text}`)).tasks[0].id;

async function eventually(what, condition) {
  const deadline = Date.now() + patience;
  while (!await condition()) {
    assert(Date.now() < deadline, `${what}: not within ${patience} ms`);
    await sleep(250);
  }
}

await eventually('the failed import', async () => (await ask('v1/tasks?state=failed&text=prices.csv')).tasks?.length);
await eventually('two instances of quotes', async () => (await ask('v1/services/quotes')).places
  ?.filter((x) => x.status === 'SERVICE_READY').length === 2);

const [pricing] = (await ask('v1/tasks?flow=bank/pricing&newest=true')).tasks;
const priceJob = (await ask(`v1/tasks/${pricing.id}/jobs`)).tasks.find((x) => x.name === 'price').id;
const cause = /price, piece 5, on w1, exit 1: ValueError: row 4711 has no price/;
const traceback = (page) => page.locator('.output', { hasText: /Traceback[^]*ValueError: row 4711 has no price/ });

const pages = ['#/', '#/tasks', `#/tasks/${await taskCalled('atlas')}`, '#/flows',
  `#/flows/${(await ask('v1/tasks?flow=bank/nightly&newest=true')).tasks[0].id}`, '#/triggers', '#/services',
  '#/services/sessions', '#/nodes', '#/nodes/a', '#/events', '#/usage', '#/people',
  '#/flows/bank/pricing', `#/tasks/${priceJob}`, '#/triggers/bank/pricing'];

/// Calls *look* on each page, until it finds something.
async function visitAll(options, look) {
  const page = await open('#/', options);
  let found;
  for (const hash of pages) {
    await page.evaluate((x) => { location.hash = x; }, hash);
    await page.locator('main section').first().waitFor();
    await page.waitForTimeout(250);
    found = await look(page);
    if (found) break;
  }
  await page.close();
  return found && `${page.url()}: ${found}`;
}

await check('all pages fit a phone', () => {
  const phone = { viewport: { width: 375, height: 720 }, isMobile: true, hasTouch: true };
  return visitAll(phone, async (page) => {
    const wide = await page.evaluate(() => Math.max(document.scrollingElement.scrollWidth - innerWidth,
      ...[...document.querySelectorAll('.wrap')].map((x) => x.scrollWidth - x.clientWidth)));
    const squeezed = await page.locator('td.name').evaluateAll((all) => all.some((x) => x.clientWidth === 0));
    return (wide > 0 && `${wide} px too wide`) || (squeezed && 'a name has no room');
  });
});

/// Returns texts whose contrast is too low for level AA of WCAG 2, which is 4.5.
function findFaint() {
  const luminance = ([r, g, b]) => {
    const [x, y, z] = [r, g, b].map((v) => (v <= 0.03928 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4));
    return 0.2126 * x + 0.7152 * y + 0.0722 * z;
  };
  const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  const rgba = (css) => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = css;
    canvas.fillRect(0, 0, 1, 1);
    return [...canvas.getImageData(0, 0, 1, 1).data].map((v) => v / 255);
  };
  const behind = (x) => {
    for (let at = x; at; at = at.parentElement) {
      const colour = rgba(getComputedStyle(at).backgroundColor);
      if (colour[3] > 0.9) return colour;
    }
    return [1, 1, 1];
  };
  const out = new Set();
  for (const x of document.querySelectorAll('body *')) {
    const text = [...x.childNodes].filter((y) => y.nodeType === 3).map((y) => y.data.trim()).join('');
    if (!text || !x.checkVisibility() || x.closest('svg, option')) continue;
    const [a, b] = [rgba(getComputedStyle(x).color), behind(x)].map(luminance).sort((p, q) => q - p);
    const contrast = (a + 0.05) / (b + 0.05);
    if (contrast < 4.5) out.add(`${text.slice(0, 20)} ${contrast.toFixed(1)}`);
  }
  return [...out];
}

await check('texts can be read, dark and light', async () => {
  const look = async (page) => (await page.evaluate(findFaint)).join(', ');
  return await visitAll({ colorScheme: 'light' }, look) || visitAll({ colorScheme: 'dark' }, look);
});

await check('what a task calls itself and writes is text', async () => {
  const page = await open(`#/tasks/${await taskCalled('hostile')}`);
  await page.locator('.output', { hasText: '<img src=x onerror=alert(1)>' }).first().waitFor();
  await page.locator('.output .red', { hasText: /^red$/ }).waitFor();
  await page.locator('h1', { hasText: '\\x1b[31mred' }).waitFor();
  const made = await page.locator('main img, main script, main b[onmouseover]').count();
  await page.close();
  return made ? `${made} elements were made of it` : undefined;
});

await check('the overview leads to the traceback of a piece whose worker is dead', async () => {
  assert.equal((await ask('v1/nodes/w1')).state, 'down');
  const page = await open('#/');
  await page.locator('section', { hasText: 'Needs attention' }).getByRole('link', { name: cause }).click();
  await traceback(page).waitFor({ timeout: patience });
  assert.match(await page.locator('h1').textContent(), /piece 5/);
  assert.match(await traceback(page).textContent(), /an hour\n█{17}░{3} 680\/800 rows\nERROR/);
  assert.equal(await page.locator('.output .red.bold').textContent(), 'ERROR');
  await page.close();
});

await check('the overview leads to the output of a plain task that failed', async () => {
  const page = await open('#/');
  await page.getByRole('link', { name: 'all failures' }).click();
  await page.locator('.tasks tr', { hasText: /import prices\.csv.*exit 2/ }).locator('.name a').click();
  await page.locator('.output', { hasText: 'expected 7 columns' }).waitFor({ timeout: patience });
  await page.close();
});

await check('lists of flows and triggers give the cause, and lead to it', async () => {
  const page = await open('#/flows');
  // The marks of earlier runs are links with the same words.
  const lastCause = page.getByRole('link', { name: cause }).and(page.locator('.cause'));
  await lastCause.waitFor();
  await page.getByRole('link', { name: 'Triggers' }).click();
  await page.locator('tr', { hasText: /bank\/pricing\s*\S+\?\s*failed.*\d\d:\d\d.*\dm?s/ }).waitFor();
  await lastCause.click();
  await traceback(page).waitFor();
  await page.close();
});

await check('a gang shows the rank that has failed first', async () => {
  const script = '[ $COPPICE_RANK = 1 ] || exec sleep 600; echo bad tensor; exit 7';
  const id = run('run', '--product=checks', '--nodes=2', '--attempts=1', '--', 'sh', '-c', script).trim();
  const page = await open(`#/tasks/${id}`);
  await page.locator('.ranks tr', { hasText: /rank 0\s*stopped/ }).waitFor();
  await page.locator('.log', { hasText: /Output of.*bad tensor/s }).waitFor();
  await page.locator('.ranks tr', { hasText: /failed\s*first.*bad tensor/ }).getByText('rank 1').click();
  await page.getByText(`It is rank 1 of ${id}`).waitFor();
  await page.getByText('bad tensor', { exact: true }).waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /\d used/);
  await page.close();
});

await check('a split job lists its pieces in pages, the failed ones first', async () => {
  const page = await open(`#/tasks/${priceJob}`);
  const pieces = page.locator('.pieces tbody tr');
  await pieces.filter({ hasText: /piece 5.*ValueError/ }).waitFor();
  assert.equal(await pieces.count(), 1);
  assert.equal(await page.locator('a[href*="undefined"]').count(), 0);
  const id = run('run', '--wait', '--product=checks', '--split=60', '--', 'true').trim();
  await page.goto(`${address}#/tasks/${id}`);
  await page.getByRole('link', { name: 'Next page' }).click();
  await pieces.filter({ hasText: 'piece 59' }).waitFor();
  assert.equal(await pieces.count(), 10);
  await page.close();
});

await check('of a long output the end is shown and searched, and all is downloaded', async () => {
  const id = run('run', '--wait', '--product=checks', '--', 'seq', '-f', 'row %0100.0f', '30000').trim();
  const page = await open(`#/tasks/${id}`);
  await page.locator('.output', { hasText: /are left out here[^]*030000\n$/ }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.insertText('002500');
  await page.getByText('1 of 10', { exact: true }).waitFor();
  await page.keyboard.press('Enter');
  await page.locator('.current', { hasText: /25001$/ }).waitFor();
  const [box, match] = await Promise.all(['.output', '.current .found'].map((x) => page.locator(x).boundingBox()));
  assert.ok(match.y > box.y && match.y < box.y + box.height, 'the match is out of view');
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download' }).click();
  assert.equal(readFileSync(await (await saved).path()).length, 30_000 * 105);
  await page.close();
});

await check('the outputs of a piece are listed as text, and can be downloaded', async () => {
  const name = '<img src=x onerror=alert(1)> ä&.html';
  const job = run('run', '--wait', '--split=2', '--output=out', '--', 'sh', '-c',
    'mkdir out; echo "<script>alert({{piece}})</script>" >"out/$0"', name).trim();
  const page = await open(`#/tasks/${job}`);
  await page.locator('.files').getByRole('link', { name: 'piece 1' }).click();
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: `out/${name}` }).click();
  assert.equal(readFileSync(await (await saved).path(), 'utf8'), '<script>alert(1)</script>\n');
  await page.close();
});

/// Serves the dashboard below /ops/. Like nginx with only proxy_pass, it replaces the header Host.
async function startProxy() {
  const server = http.createServer((near, back) => {
    const headers = { ...near.headers, host: new URL(address).host };
    const far = http.request(address + near.url.replace('/ops/', ''), { method: near.method, headers }, (reply) => {
      reply.pipe(back.writeHead(reply.statusCode, reply.headers));
    });
    near.pipe(far).on('error', () => back.destroy());
    back.on('close', () => far.destroy());
  });
  await new Promise((go) => { server.listen(0, '127.0.0.1', go); });
  return `http://127.0.0.1:${server.unref().address().port}/ops/`;
}

await check('behind a proxy, a flow is started with parameters and rerun from a job', async () => {
  const jobs = [['a', []], ['b', ['a']], ['c', ['b']]].map(([name, after]) => ({
    name, after, task: { kind: 'exec', exec: { argv: ['echo', '{{who}} {{day}}'] } },
  }));
  const body = JSON.stringify({ parameters: { who: '', day: '{{date}}' }, jobs });
  await ask('v1/flows/checks/chain', { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body });
  const page = await open('#/flows/checks/chain', {}, await startProxy());
  await page.getByRole('button', { name: 'Start' }).click();
  await page.getByLabel('who').fill('Ann & Bo');
  await page.keyboard.press('Enter');
  await page.locator('.why', { hasText: /^\s*succeeded/ }).waitFor();
  const id = page.url().split('/').pop();
  await page.getByRole('link', { name: 'checks/chain' }).click();
  await page.getByRole('button', { name: `b in ${id}: succeeded` }).click();
  await page.getByRole('button', { name: 'Rerun from here' }).click();
  await page.locator('dialog[open] .go').click();
  await page.locator('dialog[open]').waitFor({ state: 'detached' });
  await page.close();
  run('watch', id);
  const { tasks } = await ask(`v1/tasks/${id}/jobs`);
  assert.deepEqual(tasks.map((x) => x.attempt), [1, 2, 2]);
  assert.match(run('logs', tasks[2].id), /^Ann & Bo \d{4}-\d\d-\d\d\n$/);
});

await check('a run has one page, and a flow has its schedule and definition', async () => {
  for (const way of ['tasks', 'flows']) {
    const page = await open(`#/${way}/${pricing.id}`);
    for (const name of ['Timeline', 'Rounds']) await page.getByRole('heading', { name }).waitFor();
    await page.close();
  }
  const input = 'flow = "checks/daily"\n[trigger]\ncron = "0 1 * * *"\nzone = "Asia/Tokyo"\n[jobs.a]\ncommand = "true"';
  execFileSync(coppice, ['apply', '-'], { input });
  run('flow', 'backfill', 'checks/daily', '--from=2020-03-04', '--to=2020-03-04');
  const page = await open('#/flows/checks/daily');
  await page.getByText('for 2020-03-04 01:00').waitFor();
  await page.locator('.spec', { hasText: 'Asia/Tokyo' }).waitFor();
  await page.getByRole('button', { name: 'Pause' }).click();
  await page.locator('dialog[open] .go').click();
  await page.getByRole('button', { name: 'Resume' }).waitFor();
  await page.close();
  run('flow', 'remove', 'checks/daily');
});

await check('a task gets another time limit and priority', async () => {
  const id = run('run', '--in=1h', '--timeout=1m', '--', 'true').trim();
  const page = await open(`#/tasks/${id}`);
  await page.getByRole('button', { name: 'Change' }).first().click();
  await page.locator('dialog[open] [name=timeout]').fill('36h');
  await page.locator('dialog[open] [name=priority]').fill('2');
  await page.locator('dialog[open] .go').click();
  await page.locator('.why', { hasText: 'timeout 1m -> 1d12h, priority unset -> 2' }).waitFor();
  await page.close();
  run('cancel', id);
});

await check('a running task shows its usage, and its node lists it first', async () => {
  const id = await taskCalled('atlas');
  const page = await open(`#/tasks/${id}`);
  await page.locator('.measures', { hasText: /Processors \d\.\d\d of 1 booked/ }).locator('canvas').nth(1).waitFor();
  await page.locator('.why a[href^="#/nodes/"]').click();
  await page.getByText('The machine has a load of').waitFor();
  await page.locator(`main > section tr:has(a[href="#/tasks/${id}"])`, { hasText: 'CPU' }).waitFor();
  await page.close();
});

await check('pieces are sorted by the numbers in their results', async () => {
  const input = '0.4\n1e-3\n0.31\n-2\n';
  const words = ['run', '--wait', '--split=@-', '--', 'coppice', 'result', 'loss {{item}}'];
  const page = await open(`#/tasks/${execFileSync(coppice, words, { input, encoding: 'utf8', stdio: 'pipe' }).trim()}`);
  for (const order of [/-2.*1e-3.*0\.31.*0\.4/, /0\.4.*0\.31.*1e-3.*-2/]) {
    await page.getByRole('link', { name: 'Result' }).click();
    await page.locator('.pieces tbody', { hasText: order }).waitFor();
  }
  await page.close();
});

await check('no page claims anything while it loads', async () => {
  for (const held of [/v1\/changes/, /v1\/(?!changes|me)/]) {
    const page = await browser.newPage();
    await page.route(held, () => {});
    await page.goto(address);
    await page.getByText(held.test('v1/changes') ? 'Loading…' : 'Needs attention').waitFor();
    for (const hash of pages.filter((x) => x !== '#/nodes')) {
      await page.evaluate((x) => { location.hash = x; }, hash);
      await page.waitForTimeout(50);
      assert.doesNotMatch(await page.locator('main').innerText(), /\b0 (failed|held)|There are no|None yet|No flow/);
    }
    await page.close();
  }
});

await check('a service shows its revision, and its output as it comes', async () => {
  const page = await open('#/services/quotes');
  await page.locator('section', { hasText: 'Revisions' }).locator('tr', { hasText: /1\s*current\s*2/ }).waitFor();
  await page.getByLabel('Instance').selectOption('1');
  await page.locator('.output', { hasText: '"GET / HTTP' }).waitFor({ timeout: patience });
  const before = await page.locator('.output').textContent();
  await page.waitForFunction((x) => document.querySelector('.output').textContent !== x, before);
  await page.close();
});

await check('a task is found and cancelled without a mouse', async () => {
  const mark = `check-${Date.now()}`;
  const spec = { kind: 'exec', product: 'checks', exec: { argv: ['sleep', '600'] }, name: mark };
  const { id } = await send('v1/tasks', spec);
  const page = await open('#/');
  await page.getByText('admin', { exact: true }).waitFor();
  for (const key of ['g', 't']) await page.keyboard.press(key);
  await page.locator('.tasks .name a').first().waitFor();
  await page.keyboard.press('/');
  await page.keyboard.type(mark.toUpperCase(), { delay: 100 }); // New data arrives meanwhile.
  await page.keyboard.press('Enter');
  await page.waitForFunction((x) => {
    const rows = [...document.querySelectorAll('.tasks .name a')];
    return rows.length === 1 && rows[0].textContent.includes(x);
  }, mark, { timeout: patience });
  await page.locator('.tasks .name a').focus();
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Cancel' }).first().press('Enter');
  await page.locator('dialog[open] .go').press('Enter');
  await page.locator('.why', { hasText: 'cancelled' }).waitFor();
  await page.close();
  const { state } = await ask(`v1/tasks/${id}`);
  return state === 'CANCELLED' ? undefined : `it is ${state}`;
});

await check('a flow runs before the eyes, and a person lets it go on', async () => {
  const { id } = await send('v1/flows/bank/nightly/runs', { parameters: { pace: '0.3' } });
  const page = await open(`#/flows/${id}`);
  await page.locator('.graph a').first().waitFor({ timeout: patience });
  await page.locator('.why', { hasText: "'sign-off' waits for approval" }).waitFor({ timeout: patience });
  await page.getByRole('button', { name: 'Approve sign-off' }).click();
  await page.locator('dialog[open] .go').click();
  await page.locator('.why', { hasText: /^\s*succeeded/ }).waitFor({ timeout: patience });
  const boxes = await page.locator('.graph a').count();
  await page.close();
  return boxes === 9 ? undefined : `${boxes} boxes for 9 jobs`;
});

await check('a regeneration is watched live', async () => {
  // Not the one that leaks: a request is refused while it is regenerated for that.
  const page = await open('#/services/quotes');
  await page.locator('.plot canvas').waitFor({ timeout: patience });
  const before = await page.locator('tr', { hasText: 'regenerated' }).count();
  await page.getByRole('button', { name: 'Regenerate' }).first().click();
  await page.locator('dialog[open] .go').click();
  await page.locator('tr', { hasText: 'regenerated' }).nth(before).waitFor({ timeout: patience });
  await page.close();
});

await check('what is pressed again after an answer was lost happens once', async () => {
  const count = async () => ((await ask('v1/triggers/bank/paid/history?limit=100')).firings ?? []).length;
  const before = await count();
  const page = await open('#/triggers');
  await page.route('**/fire', async (route) => {
    await route.fetch();
    await route.abort();
  }, { times: 1 });
  const row = page.locator('tr', { hasText: 'bank/paid' });
  await row.getByRole('button', { name: 'Fire' }).click();
  const go = page.locator('dialog[open] .go');
  await go.click();
  await page.locator('dialog[open] .trouble').waitFor({ timeout: patience });
  await go.click();
  await go.waitFor({ state: 'detached', timeout: patience });
  await page.close();
  const fired = await count() - before;
  return fired === 1 ? undefined : `it fired ${fired} times`;
}, true);

/// A proxy for the gateway that can be cut, or fall silent like a pulled cable.
function startWay() {
  const ends = new Set();
  const way = { cut: false, silent: false };
  const { hostname, port } = new URL(address);
  const server = createServer((near) => {
    if (way.cut) return near.destroy();
    const far = connect(Number(port), hostname);
    far.on('data', (x) => way.silent || near.write(x));
    near.on('data', (x) => way.silent || far.write(x));
    for (const [x, y] of [[near, far], [far, near]]) x.on('close', () => y.destroy()).on('error', () => {});
    ends.add(near);
    return undefined;
  });
  way.close = () => {
    server.close();
    ends.forEach((x) => x.destroy());
  };
  return new Promise((go) => {
    server.listen(0, '127.0.0.1', () => {
      way.address = `http://127.0.0.1:${server.address().port}/`;
      go(way);
    });
  });
}

/// Returns the fault if a page does not report an outage, or does not recover.
async function watchOutage(page, lose, mend) {
  await page.locator('a[href="#/nodes/b"]').first().waitFor();
  const began = Date.now();
  await lose();
  await page.locator('#lost').waitFor({ timeout: patience });
  const seconds = (Date.now() - began) / 1000;
  const nodes = await page.locator('a[href^="#/nodes/"]').count();
  await mend();
  await page.locator('#lost').waitFor({ state: 'detached', timeout: patience });
  await page.close();
  if (timed && seconds > 6.5) return `it is said after ${seconds.toFixed(1)} s`;
  return nodes ? undefined : 'the nodes are not shown any more';
}

await check('usage has a plot and owners, and tasks are filtered by owner', async () => {
  const id = run('run', '--name', 'owned', '--in', '1h', '--', 'true').trim();
  const { owner } = await ask(`v1/tasks/${id}`);
  run('cancel', id);
  const page = await open('#/usage?by=owner');
  await page.getByRole('link', { name: owner }).waitFor();
  await page.locator('.bars > i:last-child .ok').waitFor();
  await page.goto(`${address}#/tasks?text=owned&owner=stranger`);
  await page.getByText('No task matches.').waitFor();
  await page.getByLabel('Owner').fill(owner);
  await page.keyboard.press('Enter');
  await page.locator(`.tasks a[href="#/tasks/${id}"]`).click();
  await page.getByText(`${owner} cancelled it`).waitFor();
  await page.close();
});

await check('a gateway that falls silent is said, and it goes on by itself', async () => {
  const way = await startWay();
  const page = await open('', {}, way.address);
  const mend = async () => {
    await page.waitForTimeout(1000); // So a retry is lost as well.
    way.silent = false;
  };
  const why = await watchOutage(page, () => { way.silent = true; }, mend);
  way.close();
  return why;
}, true);

await check('a gateway that is killed is said, and it goes on by itself', async () => {
  const page = await open('');
  const task = await open(`#/tasks/${await taskCalled('atlas')}`);
  await task.locator('.output', { hasText: 'frame' }).first().waitFor();
  const { pid } = await ask('v1/nodes/a');
  // The gateway restarts at once, so the page is kept from reconnecting until its report has been seen.
  const kill = async () => {
    await page.route('**/v1/me', (x) => x.abort());
    process.kill(Number(pid), 'SIGKILL');
  };
  const why = await watchOutage(page, kill, () => page.unroute('**/v1/me'));
  const before = await task.locator('.output').first().textContent();
  await task.waitForFunction((x) => !['', x].includes(document.querySelector('.output')?.textContent ?? ''), before);
  await task.close();
  return why;
}, true);

// The gateway requires tokens from here on.
await check('a token is asked for, allows what it may, and is revoked at once', async () => {
  const [token] = run('token', 'create', 'anna', '--role', 'viewer').match(/coppice_\S+/);
  const page = await open('#/nodes/b');
  await page.getByRole('heading', { name: 'This cluster requires a token' }).waitFor({ timeout: patience });
  assert.doesNotMatch(await page.locator('main').innerText(), /Authorization/);
  await page.getByLabel('Token').fill(`“${token}”`);
  await page.keyboard.press('Enter');
  await page.getByText('viewer', { exact: true }).waitFor({ timeout: patience });
  await page.locator('h1', { hasText: 'b' }).waitFor();
  const buttons = await page.locator('main .actions button').count();
  const stored = await page.evaluate(() => document.cookie);
  run('token', 'revoke', 'anna');
  await page.getByRole('heading', { name: 'This cluster requires a token' }).waitFor({ timeout: patience });
  await page.close();
  if (buttons) return `${buttons} buttons for who may only look`;
  return stored.includes(token) ? 'it is in a cookie, which other ports would get' : undefined;
}, true);

await check('a link signs in all tabs, until one signs out', async () => {
  const [token] = run('token', 'create', 'linked', '--role', 'viewer').match(/coppice_\S+/);
  const window = await browser.newContext();
  // On a busy machine the gateway's refusal comes before the first paint.
  await window.addInitScript(() => {
    const soon = setTimeout;
    globalThis.setTimeout = (go, ms = 0) => soon(go, ms + 500);
  });
  try {
    const [first, second] = [await window.newPage(), await window.newPage()];
    await first.goto(`${address}#token=${token}`);
    await first.getByText('viewer', { exact: true }).waitFor();
    assert(!first.url().includes(token));
    await second.goto(address);
    await second.getByText('viewer', { exact: true }).waitFor();
    await second.getByRole('button', { name: 'Sign out' }).click();
    await first.getByRole('heading', { name: 'This cluster requires a token' }).waitFor();
  } finally {
    await window.close();
    run('token', 'revoke', 'linked');
  }
}, true);

await browser.close();
if (strangers.size) ++failed;
console.log(`${passed} passed, ${failed} failed${strangers.size ? `; loaded from elsewhere: ${[...strangers]}` : ''}`);
process.exit(failed ? 1 : 0);
