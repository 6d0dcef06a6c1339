// A sanity check of the system clock: it cannot be earlier than this program's build date.
// Invariant: a wrong clock blocks no start, except one that would create a trial CA.
// Never here: other nodes' clocks (core/gossip/clocks/expiry-clock.ts).

import { statSync } from 'node:fs';
import { formatDate } from '../../io/printable.ts';

/** A lower bound on the build date, since npm packages lose their file timestamps. */
const WRITTEN_MS = Date.UTC(2026, 11, 18);
/** The build machine's clock may be some hours ahead. */
const SLACK_MS = 86_400_000;

/** Why no CA certificate should be created now; undefined if the clock is plausible. */
export function implausibleClockError(nowMs: number): string | undefined {
  const builtMs = Math.max(WRITTEN_MS, statSync(import.meta.filename).mtimeMs);
  if (nowMs >= builtMs - SLACK_MS) return undefined;
  const [now, built] = [nowMs, builtMs].map(formatDate);
  return `the system clock says ${now}, but Akamu was built on ${built}`;
}
