// Defects in manual issuance. The rules in sim/check/mutant.ts apply.

import { acme } from '../../../../core/features/acme/module.ts';
import type { Input } from '../../../../core/modules.ts';
import {
  type Mutant,
  type Mutation,
  onEffect,
  onInput,
  onStep,
  UNCHANGED,
} from '../../../check/mutant.ts';
import { withClosedNames } from '../rules.ts';

const options = { clients: 0, manualPerHour: 7200 };

export const MANUAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'skips the name policy in manual issuance',
    what: 'an operator gets certificates for denied names',
    catchers: ['manual-issuance'],
    seeds: 4,
    options: { ...options, rules: 1, nodes: 1 },
    build: withoutDeniedNames((input) => input.kind === 'command' || isAfterSigning(input)),
  },
  {
    name: 'does not recheck a manual request after signing',
    what: 'a name that is denied while the signer is busy is still certified',
    catchers: ['manual-issuance'],
    seeds: 3,
    options: { ...options, rules: 1, nodes: 1, reloadsPerHour: 3600, safetySecs: 120 },
    build: withoutDeniedNames(isAfterSigning),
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
    patches: [
      () => {
        const command = acme.commands['issue-manually'];
        Object.assign(command, { isAcknowledged: undefined });
        return () => Object.assign(command, { isAcknowledged: true });
      },
    ],
  },
];

/** The command resumes when the signer responds, and again when its records are loaded. */
function isAfterSigning({ kind }: Input): boolean {
  return kind === 'issued' || kind === 'loaded';
}

/** Handles some inputs under a policy that denies no name. In a cluster, these reloads cause a storm. */
function withoutDeniedNames(isAffected: (input: Input) => boolean): Mutation {
  return onStep((step, { machine }) => (now, input) => {
    if (!isAffected(input)) return step(now, input);
    const { policy } = machine;
    return [
      ...step(now, { kind: 'configure', policy: withClosedNames(policy, 0) }),
      ...step(now, input),
      ...step(now, { kind: 'configure', policy }),
    ];
  });
}
