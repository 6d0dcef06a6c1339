// Checks the hybrid logical clock. Each new timestamp that a process writes has the time of its wall
// clock, and is later than all that it has written or merged before, unless those are far ahead.
// Detects: a clock that stays ahead, follows a small step back, or ignores peers; a first-writer-wins
// value that loses to a later write. Misses: a timestamp that is issued twice, which looks like a copy.

import { timestampMs, timestampNode } from '../../core/crdt/hlc.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { recordFinding, recordText } from '../check/explanation.ts';
import type { Invariant } from '../check/invariants.ts';
import { perWrite } from '../check/writes.ts';

/** Dates are shown to the minute. */
const MAX_ERROR_MS = 60_000;

export function timestamps(): Checker {
  /** Every timestamp that was written. Later writes may copy one. */
  const issued = new Set<string>();
  const hooks = perWrite((node, world) => {
    const { id } = world.nodes[node]!;
    let latest = '';
    let highestWallMs = 0;
    return {
      step: ({ now: { wallMs } }) => {
        // An earlier step may have taken a timestamp without writing it.
        const wasSetBack = highestWallMs > wallMs + LIMITS.timestampLeadMs;
        if (wasSetBack || isFarAhead(latest, wallMs)) latest = '';
        highestWallMs = wasSetBack ? wallMs : Math.max(highestWallMs, wallMs);
      },
      write: ({ records, isMerge }, held, { now }) => {
        const before = latest;
        let finding: Finding | undefined;
        for (const record of records) {
          for (const field in record.fields) {
            const stamp = stampIn(record.fields[field]!);
            if (stamp === undefined) continue;
            if (isMerge) {
              if (stamp > latest && !isFarAhead(stamp, now.wallMs)) latest = stamp;
              continue;
            }
            if (issued.has(stamp) || timestampNode(stamp) !== id) continue;
            issued.add(stamp);
            world.judged();
            if (stamp > latest) latest = stamp;
            const wrong = judge(stamp, before, held(record)?.fields[field], now.wallMs);
            if (wrong === undefined) continue;
            const what = `stamps ${field} of ${recordText(record)} with ${stamp}, ${wrong[1]}`;
            finding ??= recordFinding(world, wrong[0], node, record, what);
          }
        }
        return finding;
      },
    };
  });
  return { name: 'timestamps', assumesHonestPeers: true, ...hooks, skipsIdleSteps: false };
}

/** What is wrong with a new timestamp, if anything. `replaced` is the field's previous content. */
function judge(
  stamp: string,
  latest: string,
  replaced: Json | undefined,
  wallMs: number,
): readonly [Invariant, string] | undefined {
  const leadMs = timestampMs(stamp) - wallMs;
  if (leadMs > MAX_ERROR_MS)
    return ['a new timestamp has the time of the wall clock', `which is ${leadMs} ms ahead`];
  if (isJsonObject(replaced) && 'at' in replaced && !('version' in replaced))
    return ['a write never replaces a first-writer-wins value', `in place of ${replaced['at']}`];
  if (timeOf(stamp) > timeOf(latest)) return undefined;
  return ['the hybrid logical clock never goes back', `after it has seen ${latest}`];
}

function isFarAhead(stamp: string, wallMs: number): boolean {
  return timestampMs(stamp) > wallMs + LIMITS.timestampLeadMs;
}

function stampIn(value: Json): string | undefined {
  const stamp = isJsonObject(value) ? (value['at'] ?? value['claimedAt']) : undefined;
  return typeof stamp === 'string' ? stamp : undefined;
}

/** The milliseconds and the counter, without the node. */
function timeOf(stamp: string): string {
  return stamp.slice(0, 'mmmmmmmmmmmm-cccc'.length);
}
