// Ports for test servers that are stopped and started again on the same address.
// Invariant: no other test process is given the same port, even while its server is down. Each
// process reserves blocks of ports by listening on the first port of the block until it exits.

import { createServer, type Server } from 'node:net';

const FIRST = 20_000;
/** Linux takes outgoing ports from 32768 up (net.ipv4.ip_local_port_range). */
const END = 32_700;
const BLOCK_SIZE = 100;

/** Ports of the reserved blocks that have not been handed out. */
const unused: number[] = [];

/** Free TCP ports of 127.0.0.1; never the same one twice in one process. */
export async function freeStablePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freeStablePort());
  return ports;
}

/** One such port. Rejects when all blocks are taken. */
export async function freeStablePort(): Promise<number> {
  for (;;) {
    const port = unused.shift();
    if (port === undefined) await reserveBlock();
    else if (await isFree(port)) return port;
  }
}

async function reserveBlock(): Promise<void> {
  for (let first = FIRST; first < END; first += BLOCK_SIZE) {
    const lock = await tryListen(first);
    if (lock === undefined) continue;
    lock.unref();
    for (let port = first + 1; port < first + BLOCK_SIZE; port++) unused.push(port);
    return;
  }
  throw new Error(`no port from ${FIRST} to ${END} is free`);
}

async function isFree(port: number): Promise<boolean> {
  const probe = await tryListen(port);
  if (probe === undefined) return false;
  await new Promise((resolve) => probe.close(resolve));
  return true;
}

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
