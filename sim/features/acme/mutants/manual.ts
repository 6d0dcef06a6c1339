// Defects in manual issuance. The rules in sim/check/mutant.ts apply.

import { registerObject } from '../../../../core/crdt/fields.ts';
import { type First, first } from '../../../../core/crdt/lattice.ts';
import { acme } from '../../../../core/features/acme/module.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import { FEATURES } from '../../../../core/gossip/versions/protocol.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import { ACME_TYPES, NAME_TYPES } from '../../../../core/lib/names/name-types.ts';
import type { Input } from '../../../../core/modules.ts';
import { type Memory, Transaction } from '../../../../core/runtime/transaction.ts';
import {
  type Mutant,
  type Mutation,
  onEffect,
  onInput,
  onStep,
  type Patch,
  patch,
  reading,
  UNCHANGED,
} from '../../../check/mutant.ts';
import { PEOPLE } from '../profiles.ts';
import { withClosedNames } from '../rules.ts';

const options = { clients: 0, manualPerHour: 7200 };

const HIDES_REVOCATION = reading('certificate', (fields) => ({ ...fields, status: 'valid' }));
const HIDES_PREDECESSORS = reading('certificate', (fields) => {
  const made = fields['made'] as First | undefined;
  return made
    ? { ...fields, made: first(made.at, { ...registerObject(made), renews: [] }) }
    : fields;
});

export const MANUAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'skips the name policy in manual issuance',
    what: 'an operator gets certificates for denied names',
    catchers: ['manual-issuance'],
    seeds: 4,
    options: { ...options, rules: 1, nodes: 1 },
    build: underPolicy(withoutDeniedNames, isManualStep),
  },
  {
    name: 'does not recheck a manual request after signing',
    what: 'a name that is denied while the signer is busy is still certified',
    catchers: ['manual-issuance'],
    seeds: 3,
    options: { ...options, rules: 1, nodes: 1, reloadsPerHour: 3600, safetySecs: 120 },
    build: underPolicy(withoutDeniedNames, isAfterSigning),
  },
  {
    name: 'skips CAA in manual issuance',
    what: 'no CAA check is requested for names that were never validated',
    catchers: ['manual-issuance'],
    seeds: 1,
    options,
    build: onEffect(() => (effect) => [effect.kind === 'issue' ? { ...effect, caa: [] } : effect]),
  },
  {
    name: "adds the CSR's own name to a manual certificate",
    what: 'the name in the CSR is certified, although the operator replaced it',
    catchers: ['manual-issuance'],
    seeds: 1,
    options,
    build: onInput((input) => {
      if (input.kind !== 'command' || input.command.kind !== 'issue-manually') return input;
      const own = { type: 'dns', value: 'factory-default.example' } as const;
      const identifiers = [...input.command.identifiers, own];
      return { ...input, command: { ...input.command, identifiers } };
    }),
  },
  {
    name: 'returns a manual certificate before a peer has it',
    what: 'the response is not held, so the certificate is lost with a destroyed machine',
    catchers: ['history'],
    seeds: 1,
    options,
    build: UNCHANGED,
    patches: [replacing(acme.commands['issue-manually'], { isAcknowledged: undefined })],
  },
  {
    name: 'matches only the start of an identity against its pattern',
    what: 'an operator gets a UPN in a domain that no pattern allows',
    catchers: ['manual-issuance'],
    seeds: 4,
    options: { ...options, nodes: 1 },
    build: underPolicy(withOpenEndedPatterns, isManualStep),
  },
  {
    name: 'does not normalize a common name that passes for a hostname',
    what: 'with capitals and a final dot, it gets past the name policy',
    catchers: ['manual-issuance'],
    seeds: 4,
    options: { ...options, rules: 1, nodes: 1 },
    build: UNCHANGED,
    patches: [replacing(NAME_TYPES.cn, { hostOf: hostAsWritten })],
  },
  {
    name: 'rejects every URI',
    what: 'an operator is denied a SPIFFE ID that the profile allows',
    catchers: ['manual-issuance'],
    seeds: 2,
    options: { ...options, nodes: 1 },
    build: UNCHANGED,
    patches: [replacing(NAME_TYPES.uri, { read: NAME_TYPES.dns.read })],
  },
  {
    name: 'issues identities while their feature gate is closed',
    what: 'a node of release 0.5 gets names whose type it does not know',
    catchers: ['feature-gates'],
    seeds: 2,
    options: { ...options, older: 1, olderRelease: 5 },
    build: UNCHANGED,
    patches: [inManualIssuance(replacing(FEATURES, { 'identity-names': 3 }))],
  },
  {
    name: 'renews a revoked certificate',
    what: 'the holder of a revoked certificate gets a new one',
    catchers: ['manual-issuance'],
    seeds: 2,
    options,
    build: UNCHANGED,
    patches: [inManualIssuance(HIDES_REVOCATION)],
  },
  {
    name: 'does not recheck a renewal after signing',
    what: 'a certificate that is revoked while the signer is busy is still renewed',
    catchers: ['manual-issuance'],
    seeds: 2,
    options: { ...options, nodes: 1 },
    build: UNCHANGED,
    patches: [inManualIssuance(HIDES_REVOCATION, 'after signing')],
  },
  {
    name: 'renews without syncing with its peers',
    what: 'a certificate that another node has just revoked is renewed',
    catchers: ['results'],
    seeds: 2,
    options,
    build: UNCHANGED,
    patches: [inManualIssuance(patch(Transaction, 'trySync', () => () => {}))],
  },
  {
    name: "drops a renewal's earlier predecessors",
    what: 'revoking a superseded certificate makes the one before it count as not renewed',
    catchers: ['results'],
    seeds: 6,
    options,
    build: UNCHANGED,
    patches: [inManualIssuance(HIDES_PREDECESSORS)],
  },
  {
    name: 'accepts identities from ACME clients',
    what: 'an order can have a name that no challenge can prove',
    catchers: ['transactions'],
    seeds: 2,
    options: { nodes: 1, edgeCases: 60 },
    build: UNCHANGED,
    patches: [replacing(ACME_TYPES, { [ACME_TYPES.length]: 'uri', length: ACME_TYPES.length + 1 })],
  },
];

function isManualStep(input: Input): boolean {
  return input.kind === 'command' || isAfterSigning(input);
}

/** The command resumes when the signer responds, and again when its records are loaded. */
function isAfterSigning({ kind }: Input): boolean {
  return kind === 'issued' || kind === 'loaded';
}

function hostAsWritten(value: string): Identifier | undefined {
  return value.includes('.') ? { type: 'dns', value } : undefined;
}

function withoutDeniedNames(policy: Policy): Policy {
  return withClosedNames(policy, 0);
}

function withOpenEndedPatterns(policy: Policy): Policy {
  const people = policy.profiles!.get(PEOPLE)!;
  const allowedIdentifiers = people.allowedIdentifiers.map((pattern) => `${pattern}.*`);
  const profiles = new Map(policy.profiles).set(PEOPLE, { ...people, allowedIdentifiers });
  return { ...policy, profiles };
}

/** Replaces members of one of the core's tables. */
function replacing(table: object, members: object): Patch {
  return () => {
    const real = Object.keys(members).map((name) => [name, Reflect.get(table, name)]);
    Object.assign(table, members);
    return () => Object.assign(table, Object.fromEntries(real));
  };
}

/** Applies a patch only while `issue-manually` runs, so that checkers and other handlers are spared. */
function inManualIssuance(defect: Patch, when?: 'after signing'): Patch {
  const command = acme.commands['issue-manually'];
  const real = command.run;
  const signing = new WeakSet<Memory>();
  const run: typeof real = (tx, ...rest) => {
    const restore = when === undefined || signing.has(tx.memory) ? defect() : undefined;
    try {
      const result = real(tx, ...rest);
      signing.add(tx.memory);
      return result;
    } finally {
      restore?.();
    }
  };
  return replacing(command, { run });
}

/** Handles some inputs under another policy. In a cluster, these reloads cause a storm. */
function underPolicy(
  change: (policy: Policy) => Policy,
  isAffected: (input: Input) => boolean,
): Mutation {
  return onStep((step, { machine }) => (now, input) => {
    if (!isAffected(input)) return step(now, input);
    const { policy } = machine;
    return [
      ...step(now, { kind: 'configure', policy: change(policy) }),
      ...step(now, input),
      ...step(now, { kind: 'configure', policy }),
    ];
  });
}
