// With the option `clockCheck`, compares each node's verdict on its own clock with the true clocks.
// A node may reject clients only if two others are far from it in the same direction. It must reject
// them once it has synced with two peers, if all others agree on a time far from its own.
// Verdicts lag behind clocks that change, so the checker stops at the first fault.

import type { Checker, Finding } from '../check/checker.ts';
import { nodeHistory } from '../check/explanation.ts';
import { WRONG_CLOCK } from '../world/shell.ts';
import type { WorldView } from '../world/world.ts';
import { gapsMs } from './cut-off-by-clock.ts';

const LIMIT_MS = 600_000;
/** Allows for the time that a response spends on the network. */
const SLACK_MS = 30_000;

export function wrongClock(): Checker {
  /** The peers that each process has synced with. */
  const synced: Set<string>[] = [];
  let isStable = true;
  return {
    name: 'wrong-clock',
    watches: ['start', 'step', 'note', 'fault'],
    observe: (seen, world) => {
      const { clockCheck, driftPpm, removals } = world.options;
      if (clockCheck === 0 || driftPpm > 0 || removals > 0) return undefined;
      if (seen.kind === 'fault' || world.phase !== 'safety') isStable = false;
      if (!isStable) return undefined;
      if (seen.kind === 'start') synced[seen.node] = new Set();
      if (seen.kind === 'note' && seen.text === WRONG_CLOCK) return rejected(seen.node, world);
      if (seen.kind !== 'step') return undefined;
      const { node, input } = seen;
      if (input.kind === 'sync-response') synced[node]!.add(input.from);
      const isClient = input.kind === 'request' && input.via === undefined;
      return isClient && synced[node]!.size >= 2 ? served(node, world) : undefined;
    },
  };
}

function rejected(node: number, world: WorldView): Finding | undefined {
  world.judged();
  const skews = gapsMs(node, world);
  const limitMs = Math.min(LIMIT_MS - SLACK_MS, (world.options.clockToleranceSecs * 1000) / 2);
  const far = (sign: number) => skews.filter((ms) => sign * ms > limitMs).length;
  if (far(1) >= 2 || far(-1) >= 2) return undefined;
  const explanation = nodeHistory(
    world,
    node,
    `n${node} rejects a client; peers are ${skews} ms ahead`,
  );
  return { invariant: 'one peer cannot take a node out of service', nodes: [node], explanation };
}

function served(node: number, world: WorldView): Finding | undefined {
  world.judged();
  const skews = gapsMs(node, world);
  const peersAgree = Math.max(...skews) - Math.min(...skews) < LIMIT_MS - SLACK_MS;
  if (!peersAgree || skews.some((ms) => Math.abs(ms) < LIMIT_MS + SLACK_MS)) return undefined;
  const explanation = nodeHistory(
    world,
    node,
    `n${node} serves a client; peers are ${skews} ms ahead`,
  );
  return { invariant: 'a node with a wrong clock serves no clients', nodes: [node], explanation };
}
