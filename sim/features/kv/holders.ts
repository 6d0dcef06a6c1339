// Checks that two nodes do not both keep holding a lease. They may overlap until each has received
// the other's claim, so only an overlap that lasts for a whole TTL is a violation.
// Misses: the time around a fault or a lost message; a TTL that is too short for the gossip interval.

import type { Checker } from '../../check/checker.ts';
import { bodyOf } from '../../check/response-body.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { endUs } from '../../plan/plan.ts';
import type { Observation } from '../../world/observation.ts';
import type { KvCommand } from './clients.ts';

/** The last node that was told that it holds a lease. */
interface Holder {
  readonly node: number;
  readonly atUs: number;
  /** The first and last time of the current overlap. */
  readonly overlap: { readonly fromUs: number; readonly toUs: number } | undefined;
}

export function kvHolders(): Checker {
  /** By node and request. A new process overwrites the entries of the last one. */
  const commands = new Map<string, unknown>();
  const holders = new Map<string, Holder>();
  let disturbedUs = Number.NEGATIVE_INFINITY;
  return {
    name: 'kv-holders',
    skipsIdleSteps: true,
    watches: ['step', 'visible', 'fault', 'dropped', 'mark'],
    observe: (observation, world) => {
      const { options, nowUs } = world;
      disturbedUs = Math.max(disturbedUs, disturbsUntilUs(observation));
      if (observation.kind === 'step' && observation.input.kind === 'command')
        commands.set(`${observation.node} ${observation.input.request}`, observation.input.command);
      if (observation.kind !== 'visible') return;
      const { node, effect } = observation;
      if (effect.kind !== 'respond' || !bodyOf(effect.response)['isHeld']) return;
      const ttlUs = options.ownershipTtlSecs * SECOND;
      const spreadUs = options.nodes * options.gossipIntervalMs * MS;
      if (2 * spreadUs > ttlUs) return;
      world.judged();
      const { key } = commands.get(`${node} ${effect.request}`) as KvCommand;
      const last = holders.get(key);
      let overlap = last?.overlap;
      if (overlap && nowUs - overlap.toUs > ttlUs / 2) overlap = undefined;
      // A holder has at least two thirds of its TTL left, so this is not a takeover.
      const isShared = last !== undefined && last.node !== node && nowUs - last.atUs < ttlUs / 2;
      if (isShared) overlap = { fromUs: overlap?.fromUs ?? nowUs, toUs: nowUs };
      holders.set(key, { node, atUs: nowUs, overlap });
      if (!isShared || nowUs - overlap!.fromUs <= ttlUs) return;
      const calmFromUs = disturbedUs + options.exchangeTimeoutMs * MS;
      if (world.excused('unreachable-member', nowUs - calmFromUs <= ttlUs)) return;
      const explanation = [
        `n${last.node} and n${node} hold ${key}, which has been shared for over a TTL`,
      ];
      return {
        invariant: 'two nodes do not keep holding one lease',
        nodes: [last.node, node],
        record: `lease/kv/${key}`,
        explanation,
      };
    },
  };
}

function disturbsUntilUs(seen: Observation): number {
  if (seen.kind === 'fault') return endUs(seen.decision);
  const isRejected = seen.kind === 'mark' && seen.name.startsWith('a message was refused');
  return isRejected || seen.kind === 'dropped' ? seen.atUs : Number.NEGATIVE_INFINITY;
}
