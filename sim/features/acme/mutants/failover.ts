// Mutants of assists, of held polls, and of a strict node that is cut off.

import { Acknowledgements } from '../../../../core/gossip/consistency/acknowledgements.ts';
import { Link } from '../../../../core/gossip/links/link.ts';
import { Leases } from '../../../../core/lease/leases.ts';
import { Transaction } from '../../../../core/runtime/transaction.ts';
import { type Mutant, type Patch, patch } from '../../../check/mutant.ts';
import type { Decision } from '../../../plan/plan.ts';
import { crash, flow, operate, partition } from '../../../timing/script.ts';

const QUIET = { nodes: 3, clients: 3, flowsPerHour: 0, safetySecs: 30, gossipIntervalMs: 1000 };

/** Each client starts a validation at the first node that will not succeed, and polls at any node. */
const STUCK: readonly Decision[] = [0, 1, 2].map((client) => {
  const identifiers = [{ type: 'dns', value: `c${client}.example` }];
  return flow(5, { client }, 'certificate', { identifiers, node: 0, slow: true, forgets: true });
});
const STRANDED = [...STUCK, crash(9, 0, 20)];

export const FAILOVER: readonly Mutant[] = [
  {
    name: 'assists a lease holder that it can reach',
    what: 'every node that a client polls validates its name',
    violates: 'a reachable lease holder works alone',
    seeds: 1,
    options: QUIET,
    script: STUCK,
    patches: [patch(Link, 'canForward', () => () => false)],
  },
  {
    name: 'assists at every poll',
    what: 'the pause between two assists is missing',
    violates: 'a node assists only for a waiting client, and with a pause',
    seeds: 2,
    options: QUIET,
    script: STRANDED,
    patches: [patch(Leases, 'mayAssist', () => () => true)],
  },
  {
    name: 'never assists',
    what: "a dead node's client waits for the lease to expire",
    violates: 'a client does not wait for an unreachable lease holder',
    seeds: 1,
    options: QUIET,
    script: STRANDED,
    patches: [patch(Leases, 'mayAssist', () => () => false)],
  },
  {
    name: 'holds every poll',
    what: 'a poll is held however long the attempt has been running',
    violates: 'a poll is held exactly when a result is near',
    seeds: 2,
    options: QUIET,
    script: STUCK,
    patches: [patch(Leases, 'ageMs', () => () => 0)],
  },
  {
    name: 'keeps its clients while it is cut off',
    what: 'a strict node stays open, although only its peers can issue',
    violates: 'a strict node refuses clients exactly while it is cut off',
    seeds: 1,
    options: { ...QUIET, durability: 1, listenOnlyWhenReady: 1 },
    script: [partition(5, [0], [1, 2], 20), flow(20, { client: 0 }, 'directory', { node: 0 })],
    patches: [neverCutOff()],
  },
  {
    name: 'issues for an operator without a peer',
    what: 'a strict node stores a certificate that it cannot hand over',
    violates: 'a strict node issues for an operator only while it has a peer',
    seeds: 1,
    options: { ...QUIET, durability: 1 },
    script: [partition(5, [0], [1, 2], 20), operate(20, 0, 'issue-manually', { pick: 0 })],
    patches: [patch(Transaction, 'syncIfStrict', () => () => true)],
  },
];

function neverCutOff(): Patch {
  return () => {
    const { prototype } = Acknowledgements;
    const real = Object.getOwnPropertyDescriptor(prototype, 'isCutOff')!;
    Object.defineProperty(prototype, 'isCutOff', { ...real, get: () => false });
    return () => Object.defineProperty(prototype, 'isCutOff', real);
  };
}
