// `npm run demo`: a real cluster of three in one terminal, whose nodes a key kills and restarts.
// Invariant: no process outlives the demo. The rig kills the nodes when this process exits, and
// orphan-guard.ts covers SIGKILL.

import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readCommandLine } from '../rig/command-line.ts';
import { type Demo, startDemo } from './cluster.ts';
import { listenForKeys } from './keys.ts';
import { exitWithNpm } from './npm-guard.ts';
import { instructions, StatusTable } from './screen.ts';
import './orphan-guard.ts';

const USAGE = `Usage: npm run demo

Runs a new CA on three nodes, on free ports of 127.0.0.1, with files in data/.
Press 1, 2 or 3 to kill or restart a node, and Ctrl+C to quit.`;

const REFRESH_MS = 250;

readCommandLine(USAGE, (args) => parseArgs({ args: [...args] }));
try {
  await run();
} catch (error) {
  console.error(`The demo failed: ${(error as Error).message}`);
  process.exit(1);
}

async function run(): Promise<never> {
  exitWithNpm();
  let demo: Demo | undefined;
  // Keys pressed during start-up are dropped.
  listenForKeys((index) => demo?.nodes[index]?.toggle());
  console.log('Starting three nodes and a load balancer...');
  demo = await startDemo(resolve('data'));
  console.log(instructions(demo));
  const table = new StatusTable(process.stdout);
  for (;;) {
    table.show(await Promise.all(demo.nodes.map((node) => node.refresh())));
    await sleep(REFRESH_MS);
  }
}
