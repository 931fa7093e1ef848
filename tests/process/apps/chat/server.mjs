// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Express with socket.io. APP_VERSION is part of each answer; APP_FAULT is "broken" or "crashing".

import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Server } from 'socket.io';

const { APP_FAULT, APP_VERSION, COPPICE_EPOCH, PORT } = process.env;
// The body of each answer: it tells the client which version and process answered.
const signature = `${APP_VERSION} ${COPPICE_EPOCH}`;
const postsUntilCrash = 5;

if (APP_FAULT === 'broken') throw new Error('this version is broken');

let posts = 0;
const app = express();
app.get('/health', (request, answer) => answer.send('ok'));
app.get('/work', (request, answer) => answer.send(signature));
app.post('/work', express.urlencoded(), (request, answer) => {
  if (APP_FAULT === 'crashing' && ++posts === postsUntilCrash) process.kill(process.pid, 'SIGKILL');
  answer.send(signature);
});
app.post('/upload', async (request, answer) => {
  await sleep(5000); // Meanwhile, a gateway without backpressure would buffer the upload.
  const hash = createHash('sha1');
  for await (const part of request) hash.update(part);
  answer.send(hash.digest('hex'));
});

// By default, Node.js gives an upload five minutes, and closes idle connections sooner than a gateway does.
const server = createServer({ requestTimeout: 0, keepAliveTimeout: 60_000 }, app);
// A stopping process waits for its long polls, which last until the next ping.
const chat = new Server(server, { pingInterval: 10_000 });
chat.on('connection', (socket) => socket.on('say', (reply) => reply(signature)));
server.listen(Number(PORT), '127.0.0.1');
