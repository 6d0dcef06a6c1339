// The windows of leases, syncs and repairs, which every workload has.

import type { StoredRecord } from '../../core/crdt/record.ts';
import { TIMEOUT_MS } from '../../core/gossip/links/link.ts';
import { type LeaseState, leaseOf } from '../../core/lease/leases.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { REJECTED, RESENT } from '../check/traffic.ts';
import type { Options } from '../plan/options.ts';
import type { Decision } from '../plan/plan.ts';
import type { Opener } from '../world/triggers.ts';
import type { NodeView } from '../world/world.ts';
import {
  atAnyNode,
  type Cast,
  crash,
  damage,
  empty,
  isolate,
  oldDiskReturns,
  pause,
} from './script.ts';
import { emits, marks, type Window, type Windows } from './window.ts';

/** A lease changes state between steps, so its window stays open for this long. */
const RECENT_MS = 1000;

/** The holder renews after a third of the TTL, and stops at the TTL. Others wait 5% longer. */
export function leaseTimeouts({ ownershipTtlSecs }: Options): readonly number[] {
  return [333, 1000, 1050].map((perSecond) => ownershipTtlSecs * perSecond);
}

function syncTimeouts({ exchangeTimeoutMs }: Options): readonly number[] {
  return [exchangeTimeoutMs, LIMITS.directSyncMs, LIMITS.storageDeadlineMs, TIMEOUT_MS];
}

const LEASE_STATES: { readonly [State in LeaseState as `lease ${State}`]: Window } = {
  'lease free': {
    opens: stores((record, { id, disk }) => {
      const before = disk.get(record.kind, record.id);
      return leaseOf(record)?.node === id && !(before && leaseOf(before));
    }),
    timeoutsMs: leaseTimeouts,
  },
  'lease held': leaseState('held'),
  'lease aging': { ...leaseState('aging'), causes: stallHolder(0.34) },
  'lease overdue': { ...leaseState('overdue'), causes: stallHolder(1.01) },
  'lease abandoned': { ...leaseState('abandoned'), causes: stallHolder(1.06) },
  'lease foreign': leaseState('foreign'),
  'lease expired': { ...leaseState('expired'), causes: loseHolder },
};

export const WINDOWS: Windows = {
  ...LEASE_STATES,
  'taking over': {
    opens: marks('a lease was taken over'),
    timeoutsMs: leaseTimeouts,
    causes: loseHolder,
  },

  handshaking: {
    opens: emits('send-handshake'),
    timeoutsMs: syncTimeouts,
    causes: ({ node }) => [crash(0, node)],
  },
  pulling: { opens: sendsSync(({ push }) => push === null), timeoutsMs: syncTimeouts },
  pushing: { opens: sendsSync(({ push }) => push !== null), timeoutsMs: syncTimeouts },
  responding: { opens: emits('reply'), timeoutsMs: syncTimeouts },
  merging: { opens: marks('records merged from a peer'), timeoutsMs: syncTimeouts },
  paging: {
    opens: marks('a sync needed several deltas'),
    timeoutsMs: syncTimeouts,
    canOpen: ({ nodes, pageRecords }) => nodes > 1 && pageRecords <= 3,
  },
  resending: {
    opens: marks(RESENT),
    timeoutsMs: syncTimeouts,
    canOpen: ({ nodes, wholeVectorEntries }) => nodes > wholeVectorEntries,
    causes: ({ peer }) => [crash(0, peer)],
  },
  rejecting: {
    opens: ({ effects }) => effects.some((one) => one.kind === 'log' && one.message === REJECTED),
    timeoutsMs: outageTimeouts,
    canOpen: ({ nodes, liars }) => nodes > 2 && liars > 0,
  },
  'backing off': {
    opens: ({ input }) => input.kind === 'unreachable',
    timeoutsMs: outageTimeouts,
    causes: ({ peer }) => [crash(0, peer)],
  },
  retrying: {
    opens: sendsSync(({ peer }, { node }) => node?.context.gossip?.links.to(peer).isUp() === false),
    timeoutsMs: outageTimeouts,
    causes: ({ peer }) => [crash(0, peer)],
  },
  reversing: {
    opens: ({ input }) => input.kind === 'sync-request' && input.isReversed === true,
    timeoutsMs: () => [LIMITS.reversePollMs, LIMITS.directSyncMs, LIMITS.reverseSyncMs],
    causes: (cast) => [{ ...isolate(-4, cast, 14), bothWays: false, firewall: 'reject' }],
  },
  acknowledging: {
    opens: ({ effects }) => effects.some((effect) => 'isHeld' in effect),
    timeoutsMs: () => [LIMITS.acknowledgeRetryMs, LIMITS.acknowledgeMs],
  },
  downloading: {
    opens: marks('a new node chose its source'),
    timeoutsMs: ({ exchangeTimeoutMs }) => [exchangeTimeoutMs, LIMITS.downloadStallMs],
    canOpen: ({ nodes, pageRecords }) => nodes > 1 && pageRecords <= 50,
    causes: ({ node }) => [empty(0, node)],
  },
  reinstating: {
    opens: marks('a replaced node came back'),
    timeoutsMs: syncTimeouts,
    canOpen: ({ nodes, rebuilds }) => nodes > 1 && rebuilds === 1,
    causes: ({ node }) => oldDiskReturns(-15, node, 15),
  },
  repairing: {
    opens: marks('a divergence was noticed'),
    timeoutsMs: syncTimeouts,
    causes: ({ draw, node }) => [damage(-1, node, draw.below(1000))],
  },
  purging: {
    opens: marks('tombstones were purged'),
    timeoutsMs: ({ sweepIntervalMs, tombstoneTtlSecs }) => [
      sweepIntervalMs,
      tombstoneTtlSecs * 1000,
    ],
    canOpen: ({ tombstoneTtlSecs, safetySecs }) => tombstoneTtlSecs < safetySecs,
  },
};

function outageTimeouts(options: Options): readonly number[] {
  const { firstBackOffMs, liveTurns, gossipIntervalMs, recentlyGoneMs } = options;
  return [firstBackOffMs, liveTurns * gossipIntervalMs, recentlyGoneMs];
}

function sendsSync(
  matches: (sync: { peer: string; push: unknown }, node: NodeView) => boolean,
): Opener {
  return ({ effects }, node) =>
    effects.some((effect) => effect.kind === 'send-sync' && matches(effect, node));
}

export function stores(matches: (record: StoredRecord, node: NodeView) => boolean): Opener {
  return ({ effects }, node) =>
    effects.some(
      (effect) => effect.kind === 'persist' && effect.records.some((one) => matches(one, node)),
    );
}

/** Opens when a lease that the node watches has just entered this state. */
function leaseState(state: LeaseState): Window {
  const opens: Opener = ({ now: { monoMs } }, { node, disk }) => {
    const leases = node?.context.leases;
    if (leases === undefined || leases.size === 0) return false;
    return [...disk.records()].some((record) => {
      const ageMs = leaseOf(record) === undefined ? 0 : leases.ageMs(record, monoMs);
      // Wait for the push of a claim, or no peer would know of the lease.
      if (ageMs <= LIMITS.pushDelayMs || leases.stateOf(record, monoMs) !== state) return false;
      return ageMs < RECENT_MS || leases.stateOf(record, monoMs - RECENT_MS) !== state;
    });
  };
  return { opens, timeoutsMs: leaseTimeouts };
}

/** Freezes a holder for a share of the TTL. */
function stallHolder(share: number): (cast: Cast) => readonly Decision[] {
  return ({ node, options }) => {
    const secs = share * options.ownershipTtlSecs;
    return [atAnyNode('lease held', pause(-secs, node, secs))];
  };
}

/** Loses a holder for longer than its lease. */
function loseHolder(cast: Cast): readonly Decision[] {
  const { draw, node, options } = cast;
  const secs = options.ownershipTtlSecs;
  const lostSecs = secs + 5;
  const faults = [
    crash(-secs, node, lostSecs),
    pause(-secs, node, lostSecs),
    isolate(-secs, cast, lostSecs),
  ];
  return [atAnyNode('lease held', draw.pick(faults))];
}
