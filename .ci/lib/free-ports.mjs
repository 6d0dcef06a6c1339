#!/usr/bin/env node
// Prints free TCP ports of 127.0.0.1 on one line: `free-ports.mjs COUNT`. They are used minutes
// later, so they come from a range that neither the kernel nor the tests take ports from.

import { createServer } from 'node:net';

const [FIRST, END] = [10_000, 18_000];
const count = Number(process.argv[2]);
const ports = [];
// Starting from the process id keeps two runs on one machine apart.
for (let port = FIRST + (process.pid % 700) * 10; port < END && ports.length < count; port++) {
  if (await isFree(port)) ports.push(port);
}
if (ports.length < count) throw new Error(`fewer than ${count} ports below ${END} are free`);
console.log(ports.join(' '));

function isFree(port) {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
