// The clients' web server in .ci/failover. It serves challenge responses from the directory `webroot`,
// and prints the time, name and source address of each request.
// It never responds to the node at 10.0.0.N for a name that ends in `-stalls-N.example.com`, so that
// validation stays in progress until another node takes it over.

import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import { basename } from 'node:path';

createServer(({ url, headers: { host }, socket: { remoteAddress } }, response) => {
  console.log(`${Date.now()} ${host} ${remoteAddress}`);
  if (host.endsWith(`-stalls-${remoteAddress.split('.')[3]}.example.com`)) return;
  createReadStream(`webroot/.well-known/acme-challenge/${basename(url)}`)
    .on('error', () => response.writeHead(404).end())
    .pipe(response);
}).listen(80, '0.0.0.0');
