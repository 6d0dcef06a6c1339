// Mutants of CA rollover and of the revocation of intermediates.

import { Hierarchy } from '../../../core/features/ca/hierarchy.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { type Mutant, onInput, type Patch, patch, UNCHANGED } from '../../check/mutant.ts';
import { Machine } from '../../world/machine.ts';

const BUSY = { seeds: 24, options: { caChangesPerHour: 1800, flowsPerHour: 60 } };

function patched(name: string, what: string, catcher: string, change: Patch): Mutant {
  return { ...BUSY, name, what, catchers: [catcher], build: UNCHANGED, patches: [change] };
}

export const MUTANTS: readonly Mutant[] = [
  patched(
    'a successor CA issues as soon as it is added',
    'a node does not wait for the new key to reach its peers',
    'rollover',
    patch(Hierarchy, 'activationMs', (real) => (issuer) => real({ ...issuer, delayMs: 0 })),
  ),
  patched(
    'a successor CA never takes over',
    'a replicated key waits for holders, which only local keys have',
    'rollover',
    patch(
      Hierarchy,
      'activationMs',
      (real) => (issuer) => real({ local: { secretGeneration: 0 }, ...issuer }),
    ),
  ),
  patched(
    'a local CA key takes over by the clock',
    'a key that operators copy is scheduled like one that replicates',
    'rollover',
    patch(
      Hierarchy,
      'activationMs',
      (real) => (issuer) => real({ ...issuer, isDistributed: true }),
    ),
  ),
  patched(
    'one node vouches for all holders of a CA key',
    'the first node that has a local key counts its peers as holders',
    'rollover',
    patch(
      Transaction,
      'get',
      (real) =>
        function (this: Transaction, kind, id) {
          const found = real.call(this, kind, id);
          if (found === undefined || kind !== 'ca-issuer') return found;
          const holders = [...(this.node.gossip?.membership.members.keys() ?? [])].sort();
          return { ...found, fields: { ...found.fields, holders } };
        },
    ),
  ),
  patched(
    'a renewed intermediate is not served',
    'the chain that expires first is chosen',
    'served-chains',
    patch(
      Hierarchy,
      'preferredChain',
      () => (chains) => chains.toSorted((a, b) => a.notAfterMs - b.notAfterMs)[0],
    ),
  ),
  patched(
    'a new root is served before clients have it',
    'the alternate chain is used as the default',
    'served-chains',
    patch(
      Machine,
      'inEffect',
      (real) =>
        function (this: Machine, given) {
          const policy = real.call(this, given);
          const [issuing, ...others] = policy.cas.map((ca) => ({ ...ca, ...ca.alternate }));
          return { ...policy, cas: [issuing!, ...others] };
        },
    ),
  ),
  patched(
    'a renewal undoes the revocation of a CA key',
    'only the certificate in use is looked up',
    'revoked-keys',
    patch(
      Hierarchy,
      'revocation',
      (real) =>
        function (this: Hierarchy, inUse) {
          return real.call(this, inUse, []);
        },
    ),
  ),
  patched(
    'a superseded certificate revokes its CA key',
    'every earlier chain counts as in use',
    'revoked-keys',
    patch(
      Hierarchy,
      'revocation',
      (real) =>
        function (this: Hierarchy, inUse, all) {
          return real.call(this, { ...inUse, path: all.flatMap(({ path }) => path) }, all);
        },
    ),
  ),
  patched(
    'a second revoked intermediate replaces the first',
    'a new root CRL has only the entries that it adds',
    'root-crls',
    patch(
      Hierarchy,
      'revokedBy',
      () =>
        (_, added = []) =>
          added,
    ),
  ),
  patched(
    'an outdated root CRL is served',
    'the first CRL that is found wins',
    'root-crls',
    patch(Hierarchy, 'preferredCrl', () => (crls) => crls[0]),
  ),
  {
    ...BUSY,
    name: 'a revoked intermediate keeps signing',
    what: 'the gate is not told that a key was revoked',
    catchers: ['revoked-keys'],
    options: { caChangesPerHour: 1800 },
    build: onInput((input) => {
      if (input.kind !== 'configure') return input;
      const [issuing, ...others] = input.policy.cas.map((ca) => ({ ...ca, isRevoked: false }));
      return { ...input, policy: { ...input.policy, cas: [issuing!, ...others] } };
    }),
  },
];
