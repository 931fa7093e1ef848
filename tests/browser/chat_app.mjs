// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A process service with a login, a form and a chat. It is stateless, so sessions survive its restarts. MODULES is the
// folder where npm has installed ws.
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';

const { WebSocketServer } = createRequire(`${process.env.MODULES}/`)('ws');

/// Runs in the page: opens the WebSocket, and reconnects whenever it closes.
function chat(prefix) {
  const state = window.state = { lines: [], closes: [], streams: 0 };
  const connect = () => {
    state.socket = new WebSocket(`ws://${location.host}${prefix}/chat`);
    state.socket.onmessage = (x) => state.lines.push(x.data);
    state.socket.onclose = (x) => {
      state.closes.push(`${x.code} ${x.wasClean ? 'clean' : 'broken'}`);
      setTimeout(connect, 50);
    };
  };
  connect();
  new EventSource(`${prefix}/events`).onopen = () => ++state.streams;
}

const userOf = (request) => /\buser=(\w+)/.exec(request.headers.cookie ?? '')?.[1];
const form = (action, name) => `<form method="post" action="${action}"><input name="${name}"></form>`;

const server = createServer(async (request, answer) => {
  const prefix = request.headers['x-forwarded-prefix'] ?? '';
  const fields = new URLSearchParams(await text(request));
  const page = (html) => answer.writeHead(200, { 'Content-Type': 'text/html' }).end(html);
  if (request.url === '/login') {
    const origin = `${request.headers['x-forwarded-proto']}://${request.headers['x-forwarded-host']}`;
    answer.writeHead(303, { 'Location': `${origin}${prefix}/`, 'Set-Cookie': `user=${fields.get('user')}` }).end();
  } else if (!userOf(request)) {
    page(form(`${prefix}/login`, 'user'));
  } else if (request.url === '/events') {
    answer.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('retry: 50\n\n');
  } else if (request.url === '/room') {
    page(`<h1>${userOf(request)} in ${fields.get('room')}</h1><script>(${chat})('${prefix}')</script>`);
  } else {
    page(form(`${prefix}/room`, 'room'));
  }
});

const verifyClient = ({ req }) => Boolean(userOf(req));
const sockets = new WebSocketServer({ server, perMessageDeflate: true, verifyClient });
sockets.on('connection', (socket, request) => socket.on('message', (line) => {
  for (const other of sockets.clients) other.send(`${userOf(request)}: ${line}`);
}));

server.listen(Number(process.env.PORT), '127.0.0.1');
