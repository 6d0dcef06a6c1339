// Checks that a node whose disk hangs stops reporting ready, whether or not it has work to do.
// Misses: a node that stays unready afterwards (the run checks that when the faults have ended).

import type { Checker } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { SECOND } from '../lib/clock.ts';
import type { Observation } from '../world/observation.ts';

const INVARIANT = 'a node whose disk hangs is not ready';
const LIMIT_SECS = 30;

export function hungDisk(): Checker {
  /** By node, since when its process has been running on a hung disk. */
  const sinceUs = new Map<number, number>();
  return {
    name: 'hung-disk',
    watches: ['start', 'fault', 'sent'],
    observe: (seen, world) => {
      if (seen.kind === 'start') sinceUs.delete(seen.node);
      for (const { index, diskHangs, isUp, isPaused, isReady } of world.nodes) {
        // A fault is observed before it takes effect.
        const hangs = diskHangs || index === nodeThatBeginsToHang(seen);
        if (!hangs || !isUp || isPaused) sinceUs.delete(index);
        else if (!sinceUs.has(index)) sinceUs.set(index, seen.atUs);
        else if (seen.atUs - sinceUs.get(index)! > LIMIT_SECS * SECOND) {
          world.judged();
          if (!isReady) continue;
          sinceUs.delete(index);
          const what = `is ready, although its disk has hung for ${LIMIT_SECS} s`;
          return nodeFinding(world, INVARIANT, index, what);
        }
      }
      return undefined;
    },
  };
}

function nodeThatBeginsToHang(seen: Observation): number | undefined {
  if (seen.kind !== 'fault' || seen.isOver) return undefined;
  return seen.decision.kind === 'disk' && seen.decision.hangs ? seen.decision.node : undefined;
}
