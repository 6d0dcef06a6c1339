// Mutants of CA rollover, of the revocation of intermediates, and of subordinate CAs.

import { Hierarchy } from '../../../core/features/ca/hierarchy.ts';
import { Subordinates } from '../../../core/features/ca/subordinates.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import { type Mutant, onInput, type Patch, patch, UNCHANGED } from '../../check/mutant.ts';
import { Machine } from '../../world/machine.ts';

const BUSY = { seeds: 24, options: { caChangesPerHour: 1800, flowsPerHour: 60 } };

function patched(name: string, what: string, catcher: string, change: Patch): Mutant {
  return { ...BUSY, name, what, catchers: [catcher], build: UNCHANGED, patches: [change] };
}

export const MUTANTS: readonly Mutant[] = [
  patched(
    'activates a successor CA without the delay',
    'a node does not wait for the new key to reach its peers',
    'rollover',
    patch(Hierarchy, 'activationMs', (real) => (issuer) => real({ ...issuer, delayMs: 0 })),
  ),
  patched(
    'never activates a successor CA',
    'a replicated key is treated as a local one, so it waits for holders',
    'rollover',
    patch(
      Hierarchy,
      'activationMs',
      (real) => (issuer) => real({ local: { secretGeneration: 0 }, ...issuer }),
    ),
  ),
  patched(
    'activates a local CA key before all nodes have it',
    'a key that operators copy is scheduled like a replicated one',
    'rollover',
    patch(
      Hierarchy,
      'activationMs',
      (real) => (issuer) => real({ ...issuer, isDistributed: true }),
    ),
  ),
  patched(
    'lists every member as a holder of a CA key',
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
    'serves the old chain after a CA renewal',
    'the chain that expires first is chosen',
    'served-chains',
    patch(
      Hierarchy,
      'preferredChain',
      () => (chains) => chains.toSorted((a, b) => a.notAfterMs - b.notAfterMs)[0],
    ),
  ),
  patched(
    'serves a new root before clients trust it',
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
    "forgets a CA key's revocation after a renewal",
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
    'stops using a CA key whose old certificate is superseded',
    'every earlier chain counts as in use, even one that was revoked as superseded',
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
    'drops earlier entries from a new root CRL',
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
    'serves an outdated root CRL',
    'the first CRL that is found wins',
    'root-crls',
    patch(Hierarchy, 'preferredCrl', () => (crls) => crls[0]),
  ),
  patched(
    'lets a revoked or unrelated subordinate CA replace an earlier one',
    'any later certificate with the same subject ends the warning about an expiry',
    'subordinates',
    patch(
      Subordinates,
      'isReplaced',
      () =>
        function (this: Subordinates, one) {
          return this.all.some(({ subject, atMs }) => subject === one.subject && atMs > one.atMs);
        },
    ),
  ),
  patched(
    'certifies the key of a revoked subordinate CA again',
    'a revocation counts only for its own certificate',
    'subordinates',
    patch(Subordinates, 'isKeyRevoked', () => () => false),
  ),
  {
    ...BUSY,
    name: "reports a compromised intermediate's certificates as good",
    what: 'the status of a single certificate ignores its issuer',
    catchers: ['ocsp'],
    options: { caChangesPerHour: 1800, lookupsPerHour: 3600 },
    build: onInput((input) => {
      if (input.kind !== 'configure') return input;
      const issuers = (input.policy.issuers ?? []).map(({ compromise: _, ...rest }) => rest);
      return { ...input, policy: { ...input.policy, issuers } };
    }),
  },
  {
    ...BUSY,
    name: 'keeps signing with a revoked intermediate',
    what: 'the issuance gate sees every CA key as unrevoked',
    catchers: ['revoked-keys'],
    options: { caChangesPerHour: 1800 },
    build: onInput((input) => {
      if (input.kind !== 'configure') return input;
      const [issuing, ...others] = input.policy.cas.map((ca) => ({ ...ca, isRevoked: false }));
      return { ...input, policy: { ...input.policy, cas: [issuing!, ...others] } };
    }),
  },
];
