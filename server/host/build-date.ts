// Whether the clock of this machine can be right: it cannot be earlier than this program.
// Invariant: a clock that is wrong only costs a start that would make a CA. Never here: the clocks of
// other nodes (core/gossip/expiry-clock.ts).

import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { dayOf } from '../../io/printable.ts';

/** When this was written; packages of npm lose the dates of their files. */
const WRITTEN_MS = Date.UTC(2026, 11, 18);
/** Who has just built it may be some hours ahead. */
const SLACK_MS = 86_400_000;

/** Why no certificate of a CA should be made now; undefined when the clock may be right. */
export function implausible(nowMs: number): string | undefined {
  const builtMs = Math.max(WRITTEN_MS, statSync(fileURLToPath(import.meta.url)).mtimeMs);
  if (nowMs >= builtMs - SLACK_MS) return undefined;
  const [now, built] = [nowMs, builtMs].map(dayOf);
  return `the system clock says ${now}, but Akamu was built on ${built}`;
}
