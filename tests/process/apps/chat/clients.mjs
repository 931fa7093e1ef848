// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Clients of socket.io that keep talking: node clients.mjs ORIGIN PATH TRANSPORT...
// For each line of input, prints what they have seen as one line of JSON. Ends with its input.

import { createInterface } from 'node:readline';
import { io } from 'socket.io-client';

const [origin, path, ...transports] = process.argv.slice(2);

function talk(transport) {
  const seen = { transport, connections: 0, replies: 0, signature: '' };
  // Outside a browser, the client returns cookies only with `withCredentials`.
  const socket = io(origin, { path, transports: [transport], withCredentials: true, forceNew: true });
  socket.on('connect', () => Object.assign(seen, { connections: seen.connections + 1, replies: 0 }));
  const count = (signature) => Object.assign(seen, { signature, replies: seen.replies + 1 });
  setInterval(() => socket.connected && socket.emit('say', count), 200);
  return seen;
}

const clients = transports.map(talk);
createInterface({ input: process.stdin })
  .on('line', () => console.log(JSON.stringify(clients)))
  .on('close', () => process.exit(0));
