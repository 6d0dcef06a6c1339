// `akamu ready`: whether the running server can serve clients now, for health checks and people.
// Invariant: exit code 0 only when the server itself reports that it is ready.

import { setTimeout as sleep } from 'node:timers/promises';
import { DOWNLOADING } from '../../core/gossip/download.ts';
import { printable } from '../../io/printable.ts';
import { AdminFailure, type AdminServer, callAdmin } from './admin-client.ts';
import type { Context, OptionValues } from './command.ts';
import { withStatusLine } from './progress.ts';
import { findServer } from './server-command.ts';

const POLL_MS = 500;
/** How long `--wait` waits for a server that is not downloading. */
const PATIENCE_MS = 60_000;
/** A line that wraps cannot be erased. */
const MAX_COLUMNS = 79;

export async function showReadiness(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const output = await (values.has('wait')
    ? withStatusLine(context, (draw) => waitUntilReady(server, draw))
    : requireReady(server));
  context.print(`${output}\n`);
}

async function requireReady(server: AdminServer): Promise<string> {
  const { status, text } = await callAdmin(server, 'GET', '/readyz');
  const output = text
    .trim()
    .split('\n')
    .map((line) => printable(line))
    .join('\n  ');
  if (status !== 200) throw new AdminFailure(output);
  return output;
}

async function waitUntilReady(server: AdminServer, draw: (line: string) => void): Promise<string> {
  for (let sinceMs = performance.now(); ; await sleep(POLL_MS)) {
    try {
      return await requireReady(server);
    } catch (error) {
      if (!(error instanceof AdminFailure)) throw error;
      if (error.message.includes(DOWNLOADING)) sinceMs = performance.now();
      if (performance.now() - sinceMs >= PATIENCE_MS) throw error;
      draw(error.message.split('\n')[0]!.slice(0, MAX_COLUMNS));
    }
  }
}
