// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Compares the states and numbers on the pages with those of the command line. See truth_trial.py.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ada, address, ann, check, cy, eventually, finish, pictures } from './team.mjs';

/// Returns the rows of the first table that a command prints, as objects by heading.
function parseTable(text, firstHeading) {
  const lines = text.split('\n');
  const top = lines.findIndex((x) => x.startsWith(`${firstHeading} `));
  const columns = [...lines[top].matchAll(/\S+/g)];
  const rows = lines.slice(top + 1, lines.concat('').indexOf('', top));
  return rows.map((row) => Object.fromEntries(columns.map((x, i) => (
    [x[0], row.slice(x.index, columns[i + 1]?.index).trim()]))));
}

/// Does the same for a table of a page.
const readTable = (page, selector) => page.locator(`${selector} tbody tr:not(.below)`).evaluateAll((rows) => rows.map(
  (row) => Object.fromEntries([...row.cells].map((x) => [x.dataset.label, x.textContent.trim()]))));

const pluck = (rows, ...names) => rows.map((x) => names.map((name) => x[name]).join(' | ')).sort();
const pidOf = (node) => Number(ada.json('nodes').find((x) => x.name === node).pid);
const parentOf = (pid) => Number(readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ')[1]);
const sleeper = ['--', 'sleep', '600'];
const reach = (id, state) => eventually(() => assert.equal(ada.task(id).state, state));

// -- a cluster with each state --

const ids = {
  silent: ann.run('run', '--node=w1', ...sleeper),
  large: ann.run('run', '--node=b', '--cpus=4', ...sleeper),
  cancelling: ann.run('run', '--node=a', '--stop-timeout=10m', '--', 'sh', '-c', 'trap "" TERM; echo on; sleep 600'),
  paused: ann.run('run', '--paused', ...sleeper),
  delayed: ann.run('run', '--in=1h', ...sleeper),
  unstarted: ann.run('run', '--in=1h', ...sleeper),
  stuck: ann.run('run', '--label=gpu=none', '--split=3', ...sleeper),
  foreign: cy.run('run', '--paused', ...sleeper),
  retried: ann.runFailing('run', '--wait', '--node=a', '--', 'false'),
};
ann.feed(`flow = "one/nightly"
[defaults]
node = "a"
[jobs.first]
command = "true"
[jobs.second]
after = ["first"]
command = "sleep 600"
[jobs.third]
after = ["second"]
command = "true"
[trigger]
cron = "0 3 1 1 *"`, 'apply', '-');
ann.run('trigger', 'pause', 'one/nightly');
const [run] = ann.run('flow', 'start', 'one/nightly').split(/\s/);
for (const [who, name] of [[ann, 'own'], [cy, 'other']]) {
  who.feed(`[service.${name}]\ncommand = sleep 600\nport = none\nmin_healthy = 0s`, 'service', 'apply', '-');
}
ann.run('service', 'stop', 'own');
ann.run('cancel', ids.unstarted);
ann.run('retry', ids.retried);
ada.run('token', 'create', 'old', '--role=operator', '--expires=1s');
ada.run('tls', 'invite', 'client', 'new', 'operator');
ada.run('drain', 'c');
ada.run('stop', 'w2');
await Promise.all([ids.silent, ids.large].map((x) => reach(x, 'RUNNING')));
await eventually(() => assert.match(ann.run('logs', ids.cancelling), /on/));
await eventually(() => assert.equal(ann.task(`${run}/second`).state, 'RUNNING'));
ann.run('pause', run);
ann.run('cancel', ids.cancelling);
// The keeper is stopped first, so that it does not restart the node.
process.kill(parentOf(pidOf('w1')), 'SIGSTOP');
process.kill(pidOf('w1'), 'SIGSTOP');

const expected = {
  silent: 'node silent', large: 'running', cancelling: 'being cancelled', paused: 'paused', delayed: 'waiting',
  unstarted: 'cancelled', stuck: 'cannot start', foreign: 'paused', retried: 'failed',
};

// -- the comparisons, each with its page --

const comparisons = {
  async tasks(who, page) {
    const rows = await readTable(page, '.tasks');
    assert.deepEqual(pluck(rows, 'Id', 'State'), pluck(parseTable(who.run('tasks', '--all'), 'ID'), 'ID', 'STATE'));
    const rowOf = (id) => rows.find((x) => x.Id === id);
    for (const [name, state] of Object.entries(expected)) assert.equal(rowOf(ids[name]).State, state, name);
    assert.equal(rowOf(run).State, 'paused');
    assert.deepEqual([ids.delayed, ids.unstarted].map((x) => rowOf(x).Took), ['', '']);
    assert.doesNotMatch(rowOf(ids.silent).Message, /CPU/);
    for (const [tab, ...filter] of [['waiting', '--state=waiting'], ['failed', '--failed']]) {
      const shown = await page.getByRole('link', { name: new RegExp(`^${tab} \\d`) }).textContent();
      assert.equal(shown.trim(), `${tab} ${who.json('tasks', ...filter).length}`);
    }
  },
  async [`flows/${run}`](who, page) {
    const printed = parseTable(who.run('flow', 'status', run), 'JOB')
      .map((x) => ({ ...x, JOB: x.JOB.split(' ').at(-1) }));
    const rows = await readTable(page, '.timeline');
    assert.deepEqual(pluck(rows, 'Job', 'State'), pluck(printed, 'JOB', 'STATE'));
    assert.equal(rows[0].Took, printed[0].TOOK);
    assert.equal(await page.locator('.graph .edge').count(), 2);
    assert.match(await page.locator('.why').textContent(), /^\s*paused/);
  },
  async nodes(who, page) {
    const rows = (await readTable(page, 'section')).filter((x) => x.Node);
    const printed = parseTable(who.run('nodes'), 'NODE').filter((x) => rows.some((y) => y.Node === x.NODE));
    assert.deepEqual(pluck(rows, 'Node', 'State', 'Slots', 'Roles').map((x) => x.replaceAll(', ', ',')),
      pluck(printed, 'NODE', 'STATE', 'BUSY', 'ROLES'));
    assert.deepEqual(pluck(rows, 'Node', 'State').filter((x) => /^(c|g|w2) /.test(x)),
      ['c | drained', 'g | healthy', 'w2 | left']);
    assert.deepEqual(rows.filter((x) => /^[bg]$/.test(x.Node)).map((x) => x.Slots + x.Roles),
      ['4/4manager, worker', 'gateway']);
    assert.match(await page.locator('.why').textContent(), /1 drained.*3 healthy.*1 left/);
  },
  async services(who, page) {
    const printed = parseTable(who.run('service', 'list'), 'SERVICE').slice(0, 2);
    assert.deepEqual(pluck(await readTable(page, 'section'), 'Service', 'State'), pluck(printed, 'SERVICE', 'STATE'));
    assert.equal(printed.find((x) => x.SERVICE === 'own').STATE, 'stopped');
  },
  async flows(who, page) {
    const [{ NEXT }] = parseTable(who.run('trigger', 'list'), 'TRIGGER');
    const rows = await readTable(page, 'section');
    assert.deepEqual([NEXT, ...pluck(rows, 'Last run', 'Next')], ['paused', 'paused | paused']);
  },
  async overview(who, page) {
    const { work } = JSON.parse(who.status());
    const sum = (name) => work.reduce((n, x) => n + Number(x[name] ?? 0), 0);
    const facts = await page.locator('.facts b').allTextContents();
    assert.deepEqual(facts.slice(0, 3).map((x) => parseInt(x, 10)),
      [sum('running'), sum('waiting'), sum('succeeded') + sum('failed') + sum('cancelled')]);
  },
};

async function compareAll(pages) {
  for (const [who, page] of pages) {
    for (const [hash, compare] of Object.entries(comparisons)) {
      await page.goto(`${address}#/${hash}`);
      await eventually(() => compare(who, page));
      if (pictures) await page.screenshot({ path: `${pictures}/${who.name}-${hash.replace(/\W/g, '-')}.png` });
    }
  }
}

await check('pages agree with the command line, for an admin and a member, and under a new leader', async () => {
  const pages = [[ada, await ada.open()], [ann, await ann.open()]];
  await compareAll(pages);
  const leaders = () => JSON.stringify(ada.json('shards').map((x) => [x.group, x.term]));
  const before = leaders();
  process.kill(pidOf(ada.json('shards').find((x) => x.group === 'shard-0').leader), 'SIGKILL');
  await eventually(() => assert.notEqual(leaders(), before));
  await compareAll(pages);
});

await check('an expired token and an open invitation are shown as such', async () => {
  const page = await ada.open('people');
  await page.locator('tr', { hasText: /old\s*expired/ }).waitFor();
  await page.locator('tr', { hasText: /new\s*invited as operator/ }).waitFor();
  assert.match(ada.run('token', 'list'), /old .*expired/);
});

await check('a member gets no measurements of a service in another product', async () => {
  const seriesOf = async (who) => (await who.open()).evaluate(async () => {
    const headers = { Authorization: `Bearer ${localStorage.getItem('coppice-token')}` };
    return (await (await fetch('v1/history?of=service:other', { headers })).json()).series ?? [];
  });
  await eventually(async () => assert.notDeepEqual(await seriesOf(ada), []));
  assert.deepEqual(await seriesOf(ann), []);
});

await finish();
