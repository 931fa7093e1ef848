// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Uses the buttons and lists of the dashboard while a colleague changes the same things. See truth_trial.py.
import assert from 'node:assert/strict';
import { ada, address, ann, check, cy, eventually, finish, olga } from './team.mjs';

const sleeper = ['--', 'sleep', '600'];
const dialog = (page) => page.locator('dialog[open]');
const confirm = (page) => dialog(page).locator('.go').click();
const says = (page, text) => dialog(page).filter({ hasText: text }).waitFor();
const notice = (page, text) => page.locator('#notice', { hasText: text }).waitFor();
const leave = (page) => page.getByRole('button', { name: 'Leave it' }).click();
const reach = (id, state) => eventually(() => assert.equal(ada.task(id).state, state));
const start = (who, flow) => who.run('flow', 'start', flow).split(/\s/)[0];
const actionsBy = (who) => who.json('events', '--last=1000').filter((x) => x.kind === 'ACTION');

async function press(scope, name, text) {
  await scope.getByRole('button', { name, exact: true }).click();
  if (text) await says(scope.page?.() ?? scope, text);
}

/// Confirms a dialog whose object has changed.
async function expectRefusal(page, name) {
  assert.equal(await dialog(page).locator('.go').textContent(), name);
  await confirm(page);
  await says(page, /nothing was done/);
  await leave(page);
}

await check('"Cancel all" spares tasks that start or arrive meanwhile, and is one event', async () => {
  const spec = JSON.stringify({ kind: 'exec', product: 'one', paused: true, exec: { argv: ['sleep', '600'] } });
  const [first] = ann.feed(`${spec}\n`.repeat(1100), 'submit', '-').split('\n');
  const foreign = olga.run('run', '--product=one', '--paused', ...sleeper);
  const page = await ann.open('tasks?state=waiting');
  await press(page, 'Cancel all', '1,100 (1,100 of ann)');
  olga.run('resume', first);
  const later = ann.run('run', '--paused', ...sleeper);
  await reach(first, 'RUNNING');
  await confirm(page);
  await notice(page, 'Cancelled: 1,099 of 1,100 tasks. 1 had changed meanwhile.');
  assert.deepEqual([first, later, foreign].map((x) => ada.task(x).state), ['RUNNING', 'WAITING', 'WAITING']);
  assert.deepEqual(actionsBy(ann).map((x) => [x.text.split(' ')[0], x.more, x.by]),
    [['resume', undefined, 'client olga'], ['cancel', '1098', 'client ann']]);
  assert.deepEqual(actionsBy(cy), []);
  ada.run('cancel', first, later, foreign);
});

await check('"Try all again" reports a task that was retried meanwhile', async () => {
  const both = [1, 2].map(() => ann.runFailing('run', '--wait', '--name=Übung', '--', 'false'));
  const page = await ann.open('tasks');
  await page.getByLabel('Filter').fill('üBUNG ');
  await page.getByLabel('Node').fill('a');
  await page.getByRole('link', { name: 'failed' }).click();
  await press(page, 'Try all again', '2 (2 of ann)');
  assert.equal(await page.getByLabel('Filter').inputValue(), 'üBUNG ');
  olga.run('retry', both[0]);
  await reach(both[0], 'FAILED');
  await confirm(page);
  await notice(page, 'Queued again: 1 of 2 tasks. 1 had changed meanwhile.');
  await reach(both[1], 'FAILED');
  assert.deepEqual(both.map((x) => ada.task(x).attempt), [2, 2]);
});

await check('an approval stays the one that was opened, also from the overview', async () => {
  const job = (name, after) => `[jobs.${name}]\napprove = true\nafter = [${after}]\ncommand = "true"\n`;
  ann.feed(`flow = "one/ship"\n${job('staging', '')}${job('production', '"staging"')}`, 'apply', '-');
  const run = start(ann, 'one/ship');
  const page = await ann.open();
  await press(page, 'Approve staging');
  olga.run('approve', `${run}/staging`);
  await page.locator('main button', { hasText: 'Approve production' }).waitFor();
  await expectRefusal(page, 'Approve staging');
  assert.equal(ada.task(`${run}/production`).state, 'WAITING');
  await press(page, 'Approve production');
  ann.run('change', `${run}/production`, '--', 'echo', 'other work');
  await expectRefusal(page, 'Approve production');
  await page.goto(`${address}#/flows/${run}`);
  await press(page, 'Approve production');
  await confirm(page);
  await reach(run, 'SUCCEEDED');
  ann.run('retry', run, '--from=staging');
  await eventually(() => ann.run('reject', `${run}/staging`));
  await page.locator('.timeline tr', { hasText: /staging\s*cancelled\s*ann rejected it/ }).waitFor();
  await page.locator('.why', { hasText: /cancelled; \d/ }).waitFor();
  await page.goto(`${address}#/events?text=APPROVE`);
  await eventually(async () => assert.deepEqual(await page.locator('tbody td:last-child').allTextContents(),
    ['client ann', 'client olga']));
});

await check('"Rerun from here" names its jobs, and leaves the others alone', async () => {
  ann.feed(`flow = "one/wide"
[jobs.left]
split = 3
command = "test {{piece}} != 1"
max_failed = 1
[jobs.next]
after = ["left"]
command = "false"
[jobs.right]
command = "false"
${[1, 2].map((n) => `[jobs.shard${n}]\nsplit = 50\nlabel = ["gpu=none"]\ncommand = "true"`).join('\n')}
[jobs.shard3]
command = "true"`, 'apply', '-');
  const run = start(ann, 'one/wide');
  await eventually(() => assert.equal(ada.task(`${run}/next`).state, 'FAILED'));
  ann.run('cancel', `${run}/shard1`);
  const page = await ann.open(`tasks/${run}/next`);
  await press(page, 'Try again', /next \(failed\), right \(failed\), shard1 \(cancelled, 50 of 50 pieces left/);
  olga.run('cancel', `${run}/shard2`);
  await reach(run, 'FAILED');
  await expectRefusal(page, 'Try again');
  await page.goto(`${address}#/flows/${run}`);
  await page.locator('.timeline tr', { hasText: /shard ×3\s*2 cancelled, 1 succeeded/ }).getByRole('link').click();
  await page.locator('.timeline tr', { hasText: /shard3\s*succeeded/ }).waitFor();
  await press(page.locator('.timeline tr', { hasText: /^left/ }), 'Rerun from here',
    'left (all 3 pieces, also the 2 that succeeded), next.');
  await confirm(page);
  await eventually(() => assert.deepEqual(ada.json('tasks', '--of', run).map((x) => `${x.name} ${x.attempt}`).sort(),
    ['left 2', 'next 2', 'right 1', 'shard1 1', 'shard2 1', 'shard3 1']));
  await reach(run, 'FAILED');
});

await check('a task is corrected in the page', async () => {
  const id = ann.run('run', '--paused', '--attempt-timeout=1h', '--stop-signal=INT', '--stop-timeout=5m', '--',
    'sh', '-c', 'echo mode $MODE; test "$MODE" && exec sleep 600');
  const page = await ann.open(`tasks/${id}`);
  await press(page, 'Cancel', 'has not started');
  olga.run('resume', id);
  await reach(id, 'FAILED');
  await expectRefusal(page, 'Cancel');
  await page.getByRole('button', { name: '1', exact: true }).click();
  await press(page, 'Try again');
  await page.getByLabel('Processors').fill('9');
  await leave(page);
  await press(page, 'Try again');
  const values = await Promise.all(['Processors', 'each attempt'].map((x) => page.getByLabel(x).inputValue()));
  assert.deepEqual(values, ['', '1h']);
  await page.getByLabel('in all').fill('2');
  await confirm(page);
  await says(page, /timeout: '2' is not a duration/);
  await page.getByLabel('in all').fill('1d 12h');
  await page.getByLabel('Memory').fill('0.5 GiB');
  for (const line of ['MODE = a', 'A=1\nexport MODE=a']) {
    await page.getByLabel('variables').fill(line);
    assert.match(await page.getByLabel('variables').evaluate((x) => x.validationMessage), /NAME=VALUE/);
  }
  await page.getByLabel('variables').fill('MODE=a=b');
  await confirm(page);
  await notice(page, /timeout unset -> 1d12h.*each attempt is still stopped after 1h/);
  await page.locator('.output', { hasText: 'mode a=b' }).waitFor();
  await press(page, 'Change');
  await page.getByLabel('in all').fill('2d');
  ann.run('change', id, '--timeout=3d');
  await expectRefusal(page, 'Change');
  await page.getByText('1d12h -> 3d').waitFor();
  await press(page, 'Change');
  await page.getByLabel('in all').fill('1ms');
  await confirm(page);
  await says(page, /would stop it at once/);
  await page.getByLabel('Even if it stops').waitFor();
  await leave(page);
  await press(page, 'Pause');
  olga.run('pause', id);
  await expectRefusal(page, 'Pause');
  await press(page, 'Cancel', 'gets SIGINT, and SIGKILL after 5m');
  await confirm(page);
  await reach(id, 'CANCELLED');
});

await check('"Start" keeps defaults, and repeats a lost request unchanged', async () => {
  const flow = (word) => `flow = "one/daily"
[parameters]
day = "{{date - 1d}}"
note = "a\\nb"
[jobs.a]
command = "${word}"
[trigger]
cron = ["0 3 1 1 *"]`;
  ann.feed(flow('false'), 'apply', '-');
  const page = await ann.open('flows/one/daily');
  await press(page, 'Pause');
  olga.run('trigger', 'pause', 'one/daily');
  await expectRefusal(page, 'Pause');
  assert.match(ann.run('events'), /pause trigger one\/daily.*olga/);
  assert.doesNotMatch(cy.run('events'), /daily/);
  await press(page, 'Start');
  ann.feed(flow('true'), 'apply', '-');
  await expectRefusal(page, 'Start');
  await page.getByText('revision 2').waitFor();
  await page.route('**/runs', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await press(page, 'Start');
  await page.getByLabel('day').fill('{{date - 2d}}');
  assert.equal(await page.getByLabel('day').evaluate((x) => x.validity.valid), false);
  await page.getByLabel('day').fill('');
  await page.getByLabel('note').fill(`${await page.getByLabel('note').inputValue()}c`);
  await confirm(page);
  await says(page, 'may have taken effect');
  assert.equal(await page.getByLabel('note').isDisabled(), true);
  await confirm(page);
  await page.waitForURL(/flows\/\d/);
  const runs = ann.json('tasks', '--name=daily');
  const { day, note } = ann.task(runs[0].id).spec.flow.parameters;
  assert.deepEqual([runs.length, note, /^\d{4}-\d\d-\d\d$/.test(day)], [1, 'a\nbc', true]);
  assert.equal(actionsBy(ann).filter((x) => x.text.startsWith('start flow one/daily')).length, 1);
});

await check('nodes and services offer what can work, and only once', async () => {
  olga.feed('[service.store]\ncommand = sh -c "touch $COPPICE_DATA/x; sleep 600"\nport = none\nmin_healthy = 0s',
    'service', 'apply', '-');
  const page = await ada.open('services/store');
  await press(page, 'Move without its data', 'without their files in COPPICE_DATA');
  olga.run('service', 'stop', 'store');
  await expectRefusal(page, 'Move without its data');
  await eventually(async () => assert.deepEqual(await page.locator('.actions button').allTextContents(), ['Start']));
  await press(page, 'Start');
  await confirm(page);
  await page.locator('.why', { hasText: '1/1 ready' }).waitFor();
  await page.goto(`${address}#/nodes/a`);
  await press(page, 'Drain');
  olga.run('drain', 'a');
  await page.locator('main button', { hasText: 'Release' }).waitFor();
  await expectRefusal(page, 'Drain');
  olga.run('release', 'a');
});

await check('lists are live, belong to their address, and recover', async () => {
  const page = await ann.open('tasks?state=running&text=fresh&node=a');
  await page.getByText('No task matches.').waitFor();
  const id = olga.run('run', '--product=one', '--name=fresh', ...sleeper);
  await page.getByText(id, { exact: true }).waitFor();
  await page.route('**/v1/tasks?*', (x) => x.abort(), { times: 1 });
  await page.locator('.trouble').waitFor();
  await page.locator('.trouble').waitFor({ state: 'detached' });
  olga.run('cancel', id);
  await page.getByText('No task matches.').waitFor();
  await page.goto(`${address}#/usage`);
  await page.getByText('Hours by product').waitFor();
  await page.route('**/v1/usage?*', () => {});
  await page.getByRole('link', { name: 'all owners' }).click();
  await page.locator('main section').first().waitFor({ state: 'detached' });
  assert.equal(await page.locator('main table').count(), 0);
});

await check('Back returns to the same place in a list', async () => {
  ann.feed('{"kind":"exec","product":"one","paused":true,"exec":{"argv":["true"]}}\n'.repeat(100), 'submit', '-');
  const page = await ann.open('tasks');
  const link = page.locator('.tasks .name a').nth(80);
  await link.scrollIntoViewIfNeeded();
  const top = await page.evaluate(() => new Promise((go) => { requestAnimationFrame(() => go(scrollY)); }));
  await link.click();
  await page.locator('.why').waitFor();
  await page.goBack();
  await page.waitForFunction((x) => x > 1000 && Math.abs(scrollY - x) < 2 && document.title === 'Tasks - Coppice', top);
});

await check('a pipeline shows its samples by steps, and its pieces with their columns', async () => {
  const rows = ['liver', 'lung'].map((x) => ({ sample: x, lane: 'L1', reads: `${x}.fq`, batch: '7', site: 'x' }));
  const flow = `flow = "one/align"
[defaults]
reuse = true
output = "out"
[jobs.trim]
split = '${JSON.stringify(rows)}'
piece_name = "{{item.sample}}"
command = "touch out"
[jobs.count]
each = ["trim"]
command = "sh -c 'touch out; test {{item.sample}} = liver'"`;
  ann.feed(`${flow}\nmax_failed = 1`, 'apply', '-');
  await reach(start(ann, 'one/align'), 'SUCCEEDED');
  ann.feed(flow, 'apply', '-');
  const run = start(ann, 'one/align');
  const page = await ann.open(`flows/${run}`);
  await page.locator('.samples tr', { hasText: /liver.*reused.*reused/ }).waitFor();
  await page.locator('.samples tr', { hasText: /lung.*reused.*failed/ }).waitFor();
  await page.locator('.samples').getByRole('link', { name: '1 failed' }).click();
  await page.locator('.pieces tr', { hasText: /lung\s*failed.*lung\.fq/ }).waitFor();
  assert.match(await page.locator('.pieces thead').textContent(), /reads/);
  await page.setViewportSize({ width: 390, height: 700 });
  assert.equal(await page.locator('.pieces .wrap').evaluate((x) => x.scrollWidth - x.clientWidth), 0);
  await press(page, 'Try again', 'new variables make all pieces run again');
  await page.getByLabel('variables').fill('MODE=lax');
  await confirm(page);
  await notice(page, 'a retry also runs the pieces that have succeeded: 1');
});

await finish();
