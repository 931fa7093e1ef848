// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs one kind of work on a Temporal server, and prints its figure: work.mjs ADDRESS batches|commands|chain COUNT

/**
 * Imports what the type checker cannot find: only bench/compare installs it.
 * @param {string} name
 */
const load = (name) => import(name);

const { Client } = await load('@temporalio/client');
const { NativeConnection, Worker } = await load('@temporalio/worker');
const { execFile } = await load('node:child_process');
const { argv } = await load('node:process');
const { fileURLToPath } = await load('node:url');
const { promisify } = await load('node:util');

const [address, work, count] = argv.slice(2);
const taskQueue = 'bench';
// Eager starts need a connection that client and worker share.
const connection = await NativeConnection.connect({ address });
const client = new Client({ connection });
const worker = await Worker.create({
  connection,
  taskQueue,
  workflowsPath: fileURLToPath(new URL('workflows.mjs', import.meta.url)),
  activities: { nothing: async () => {}, runTrue: () => promisify(execFile)('/bin/true') },
  maxConcurrentWorkflowTaskExecutions: 200,
  maxConcurrentLocalActivityExecutions: 4,
});

/**
 * Returns the seconds that workflows take, 64 at a time.
 * @param {number} workflows
 * @param {string} type
 * @param {unknown} argument
 */
async function secondsOf(workflows, type, argument) {
  const options = { taskQueue, args: [argument], requestEagerStart: true };
  const begin = performance.now();
  let left = workflows;
  await Promise.all(Array.from({ length: 64 }, async () => {
    while (left-- > 0) await client.workflow.execute(type, { ...options, workflowId: crypto.randomUUID() });
  }));
  return (performance.now() - begin) / 1000;
}

console.log(await worker.runUntil(async () => {
  await secondsOf(10, 'chain', 2); // Warms both up.
  if (work === 'chain') return secondsOf(1, 'chain', Number(count));
  return count / await secondsOf(Number(count), work === 'commands' ? 'command' : 'task', 'x'.repeat(60));
}));
await connection.close();
