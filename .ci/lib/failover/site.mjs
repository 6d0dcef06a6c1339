// The clients' web server. It serves challenge responses from the directory `webroot`,
// and prints the time, name and source address of each request.
// For a name that ends in `-stalls.example.com`, it never responds to the node that came first, so the
// validation stays in progress until another node tries. For `-slow.example.com`, it responds late.

import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Long enough for several polls, and well below the timeout of an attempt. */
const SLOW_MS = 5_000;

const firstNodes = new Map();

createServer(async ({ url, headers: { host }, socket: { remoteAddress } }, response) => {
  console.log(`${Date.now()} ${host} ${remoteAddress}`);
  if (!firstNodes.has(host)) firstNodes.set(host, remoteAddress);
  if (host.endsWith('-stalls.example.com') && firstNodes.get(host) === remoteAddress) return;
  if (host.endsWith('-slow.example.com')) await sleep(SLOW_MS);
  createReadStream(`webroot/.well-known/acme-challenge/${basename(url)}`)
    .on('error', () => response.writeHead(404).end())
    .pipe(response);
}).listen(80, '0.0.0.0');
