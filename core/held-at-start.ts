// What a node holds besides its records when it starts: nothing of the past, only what it was made
// of. Invariant: everything here can be lost with the process.

import { CrlCache } from './acme/crl-cache.ts';
import type { Held } from './acme/held.ts';
import { KEY_KINDS } from './acme/jobs.ts';
import { LIMITS } from './contract/limits.ts';
import type { Policy } from './contract/policy.ts';
import type { Primitives } from './contract/primitives.ts';
import { KINDS } from './crdt/schema.ts';
import type { Gossip } from './gossip/gossip.ts';
import { IssuanceLog } from './issuance-log/issuance-log.ts';
import type { LogReplica } from './issuance-log/work.ts';
import { Rates } from './object/rates.ts';
import { ReusableAuthorizations } from './object/reuse.ts';
import { Cache } from './runtime/cache.ts';
import { NonceBook, type NonceIdentity } from './web/nonce.ts';

export interface HeldOptions {
  /** The node's id, as stamps carry it. */
  readonly node: string;
  readonly policy: Policy;
  readonly nonces: NonceIdentity;
  /** Under which secrets in records are sealed: 32 bytes, the same on every node. */
  readonly sealingKey: Uint8Array;
  readonly primitives: Primitives;
  readonly limits?: { readonly [N in 'cacheRecords' | 'nonceWindow' | 'parkedInputs']?: number };
}

/** Records in memory, and what the database is known not to hold. */
export function cacheAtStart(records: number, isNew: boolean, isAlone: boolean): Cache {
  return new Cache(records, LIMITS.writtenFilterBits, isNew, isAlone ? KEY_KINDS : KINDS);
}

/** `cluster` is undefined for a node that works alone. */
export function heldAtStart(
  { node, policy, nonces, sealingKey, primitives, limits }: HeldOptions,
  cluster: Gossip | undefined,
): Held {
  const { nonceWindow = LIMITS.nonceWindow } = limits ?? {};
  return {
    node,
    policy,
    nonces: new NonceBook(nonces, primitives, nonceWindow, LIMITS.nonceLifetimeMs),
    reusable: new ReusableAuthorizations(LIMITS.reusableAuthorizations, LIMITS.reusableFilterBits),
    lists: new CrlCache(),
    rates: new Rates(LIMITS.rates),
    leases: cluster?.leases,
    sealingKey,
    cluster,
    keeper: keeperOf(policy, node, cluster, undefined),
  };
}

/** The same under another policy, which may begin a log or end it. */
export function configured(held: Held, policy: Policy, node: string): Held {
  const keeper = keeperOf(policy, node, held.cluster, held.keeper);
  // Orders may have waited for it.
  if (keeper !== held.keeper) keeper?.log.orders.leaveOut();
  return { ...held, policy, keeper };
}

function keeperOf(
  { log }: Policy,
  node: string,
  cluster: Gossip | undefined,
  before: LogReplica | undefined,
): LogReplica | undefined {
  if (log === undefined) return undefined;
  if (before?.log.policy.id !== log.id) return { log: new IssuanceLog(log), node, cluster };
  before.log.policy = log;
  return before;
}
