// Checks the leases that a node takes on demand, such as the one for cluster-wide jobs. A node that is
// asked for one must claim it if it is free, or if it has seen it released or unchanged for the TTL
// plus 5%. The holder must renew it once a third of the TTL has passed. leases.ts checks early claims.
// Misses: a node that has been told to leave; the age of a lease from the disk until the first request.

import { sameJson } from '../../core/crdt/canonical.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { LEASE, leaseOf } from '../../core/lease/leases.ts';
import type { Checker } from '../check/checker.ts';
import { recordFinding } from '../check/explanation.ts';
import { perWrite, type WriteJudge } from '../check/writes.ts';
import type { Command } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a named lease is claimed and renewed on time';

/** The ID of the lease that a command asks for, if any. */
type RequestedLease = (command: Command) => string | undefined;

export function namedLeaseChecker(requested: RequestedLease): Checker {
  return { name: 'named-leases', ...perWrite((node, world) => judgeOf(requested, node, world)) };
}

function judgeOf(requested: RequestedLease, node: number, world: WorldView): WriteJudge {
  /** By ID, the time by which the process had seen the current version. */
  const seenMonoMs = new Map<string, number>();
  let isLeaving = false;
  return {
    step: ({ input }) => {
      isLeaving ||= input.kind === 'command' && input.command.kind === 'leave';
    },
    write: ({ records }, held, { now }) => {
      for (const record of records)
        if (record.kind === LEASE.name && !isSameLease(held(record), record))
          seenMonoMs.set(record.id, now.monoMs);
      return undefined;
    },
    reply: ({ input, response, after }, { now }) => {
      const id = input.kind === 'command' ? requested(input.command) : undefined;
      const { id: self, isReady } = world.nodes[node]!;
      if (id === undefined || response.status !== 200) return undefined;
      if (world.options.nodes === 1 || isLeaving || !isReady) return undefined;
      world.judged();
      if (!seenMonoMs.has(id)) seenMonoMs.set(id, now.monoMs);
      const key = { kind: LEASE.name, id };
      const record = after(key);
      const lease = record && leaseOf(record);
      const ageMs = now.monoMs - seenMonoMs.get(id)!;
      const ttlMs = world.options.ownershipTtlSecs * 1000;
      const found = (what: string) => recordFinding(world, INVARIANT, node, key, what);
      if (lease === undefined || lease.released)
        return found(`does not claim the free lease ${id}`);
      if (ageMs < (lease.node === self ? ttlMs / 3 : ttlMs + ttlMs / 20)) return undefined;
      return found(`leaves the lease ${id} of ${lease.node} unchanged after ${ageMs} ms`);
    },
  };
}

function isSameLease(before: StoredRecord | undefined, after: StoredRecord): boolean {
  return before !== undefined && sameJson(leaseOf(before) ?? null, leaseOf(after) ?? null);
}
