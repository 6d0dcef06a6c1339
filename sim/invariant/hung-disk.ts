// Checks that a node whose disk hangs stops reporting ready, whether or not it has work to do.
// It must also notice that the disk has recovered, without the help of a restart.

import type { Checker } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { SECOND } from '../lib/clock.ts';
import type { Observation } from '../world/observation.ts';

const INVARIANT = 'a node whose disk hangs is not ready';
const RECOVERY = 'a node returns to service when its disk recovers';
const LIMIT_SECS = 30;

export function hungDisk(): Checker {
  /** By node, since when its process has been running on a hung disk. */
  const sinceUs = new Map<number, number>();
  /** By node, since when it has been out of service with a healthy disk. */
  const recoveredUs = new Map<number, number>();
  return {
    name: 'hung-disk',
    watches: ['start', 'fault', 'sent'],
    observe: (seen, world) => {
      if (seen.kind === 'start') sinceUs.delete(seen.node);
      for (const node of world.nodes) {
        const { index, diskHangs, isUp, slowdown, isPaused, isStalled } = node;
        // A fault is observed before it takes effect.
        const hangs = diskHangs || index === nodeThatBeginsToHang(seen);
        if (!isStalled || hangs || isPaused || slowdown !== 1) recoveredUs.delete(index);
        else if (!recoveredUs.has(index)) recoveredUs.set(index, seen.atUs);
        else if (seen.atUs - recoveredUs.get(index)! > LIMIT_SECS * SECOND) {
          recoveredUs.delete(index);
          const what = `still rejects requests ${LIMIT_SECS} s after its disk has recovered`;
          return nodeFinding(world, RECOVERY, index, what);
        }
        if (!hangs || !isUp || isPaused) sinceUs.delete(index);
        else if (!diskHangs || !sinceUs.has(index)) sinceUs.set(index, seen.atUs);
        else if (seen.atUs - sinceUs.get(index)! > LIMIT_SECS * SECOND) {
          world.judged();
          if (!node.isReady) continue;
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
