// Replays what a server recorded, as a contributor does: with the simulator's command line.

import { fileURLToPath } from 'node:url';
import { fail, succeed } from '../program.ts';
import { expect } from '../scenario.ts';

const SIMULATOR = fileURLToPath(new URL('../../../sim/cli/main.ts', import.meta.url));

/** Throws unless every step produced the same effects. Returns the simulator's output. */
export async function replays(file: string): Promise<string> {
  const output = await succeed(process.execPath, [SIMULATOR, '--capsule', file]);
  expect(`the verdict on ${file}`, /^verdict same$/m.test(output), true);
  return output;
}

/** Throws unless the replay differs and says where. */
export async function differs(file: string): Promise<void> {
  const isReported = /is not as recorded[\s\S]*verdict different/;
  await fail(isReported, process.execPath, [SIMULATOR, '--capsule', file]);
}
