// Keeps the last of the disk for revocations, by limiting what each address may add.
// Invariant: a node with room on its disk has only the limits that its operator has set. No standing
// limit could tell a looping client from a mass renewal.

import type { DiskState, OrderRules } from '../contract/rules.ts';
import type { Policy } from '../policy.ts';

/** Per address and hour. Even the first would fill any disk in the end, so the second stops it. */
const LIMITS = {
  'nearly full': { orders: 100, accounts: 10 },
  full: { orders: 0, accounts: 0 },
} satisfies Record<DiskState, object>;

const MIB = 2 ** 20;
const RESERVE = { share: 0.1, maxBytes: 2048 * MIB };
const FULL_BYTES = 10 * MIB;
/** A threshold that has been crossed rises by this factor, so that a disk near it does not flap. */
const RECOVERY = 1.2;

export interface DiskReading {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Whether to warn. On a large disk, that comes long before the limits. */
  readonly isLow: boolean;
  /** Undefined if the disk has room. */
  readonly state: DiskState | undefined;
}

/** `free` and `total` are bytes. */
export function diskReading(free: number, total: number, last?: DiskReading): DiskReading {
  const isUnder = (bytes: number, wasUnder = false) => free < bytes * (wasUnder ? RECOVERY : 1);
  const isLow = isUnder(RESERVE.share * total, last?.isLow);
  const isLimited = isLow && isUnder(RESERVE.maxBytes, last?.state !== undefined);
  const state = isUnder(FULL_BYTES, last?.state === 'full') ? 'full' : 'nearly full';
  return { freeBytes: free, totalBytes: total, isLow, state: isLimited ? state : undefined };
}

export function withDiskLimits(policy: Policy, disk: DiskState | undefined): Policy {
  if (disk === undefined) return policy;
  const { orders, accounts } = LIMITS[disk];
  const own: OrderRules = policy.rules ?? {
    excluded: {},
    bindings: new Map(),
    accounts: new Map(),
  };
  const clientOrdersPerHour = Math.min(orders, own.clientOrdersPerHour ?? orders);
  const clientAccountsPerHour = Math.min(accounts, own.clientAccountsPerHour ?? accounts);
  return { ...policy, rules: { ...own, clientOrdersPerHour, clientAccountsPerHour, disk } };
}

/** The address whose limits a request counts against. None escapes those of a full disk. */
export function countedClient({ rules }: Policy, client: string | undefined): string | undefined {
  return client ?? (rules?.disk && 'an unknown address');
}
