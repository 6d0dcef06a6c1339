// Mutants of CA rollover, of the revocation of intermediates, and of subordinate CAs.

import { Hierarchy } from '../../../core/features/ca/hierarchy.ts';
import { Subordinates } from '../../../core/features/ca/subordinates.ts';
import { type Mutant, onInput, patch } from '../../check/mutant.ts';

const CA_CHANGES = { caChangesPerHour: 1800, flowsPerHour: 60 };

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'never activates a successor CA',
    what: 'a replicated key is treated as a local one, so it waits for holders',
    violates: 'a new CA key takes over when it is due, on the nodes that have it',
    seeds: 24,
    options: CA_CHANGES,
    patches: [
      patch(
        Hierarchy,
        'activationMs',
        (real) => (issuer) => real({ local: { secretGeneration: 0 }, ...issuer }),
      ),
    ],
  },
  {
    name: 'serves the old chain after a CA renewal',
    what: 'the chain that expires first is chosen',
    violates: 'a node serves its latest chain, to a root that clients were given',
    seeds: 24,
    options: CA_CHANGES,
    patches: [
      patch(
        Hierarchy,
        'preferredChain',
        () => (chains) => chains.toSorted((a, b) => a.notAfterMs - b.notAfterMs)[0],
      ),
    ],
  },
  {
    name: 'keeps signing with a revoked intermediate',
    what: 'the issuance gate sees every CA key as unrevoked',
    violates: 'no node signs with a key that it knows to be revoked',
    seeds: 24,
    options: { caChangesPerHour: 1800 },
    build: onInput((input) => {
      if (input.kind !== 'configure') return input;
      const [issuing, ...others] = input.policy.cas.map((ca) => ({ ...ca, isRevoked: false }));
      return { ...input, policy: { ...input.policy, cas: [issuing!, ...others] } };
    }),
  },
  {
    name: 'drops earlier entries from a new root CRL',
    what: 'a new root CRL has only the entries that it adds',
    violates: "a root's CRL never loses an entry",
    seeds: 24,
    options: CA_CHANGES,
    patches: [
      patch(
        Hierarchy,
        'revokedBy',
        () =>
          (_, added = []) =>
            added,
      ),
    ],
  },
  {
    name: 'certifies the key of a revoked subordinate CA again',
    what: 'a revocation counts only for its own certificate',
    violates: 'the state of a subordinate CA follows from its revocation, replacement and expiry',
    seeds: 24,
    options: CA_CHANGES,
    patches: [patch(Subordinates, 'isKeyRevoked', () => () => false)],
  },
];
