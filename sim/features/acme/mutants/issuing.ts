// Mutants of validation, issuance and revocation.
// The rules in sim/check/mutant.ts apply.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { IssuedCertificate } from '../../../../core/features/ca/issuance.ts';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../../../core/lib/bytes.ts';
import { originOf } from '../../../check/explanation.ts';
import {
  everyNth,
  type Mutant,
  type Mutation,
  onEffect,
  onInput,
  onRecord,
  onStep,
  type Step,
} from '../../../check/mutant.ts';
import type { Build, Machine } from '../../../world/machine.ts';

const REISSUES = { sticky: 0, crashesPerHour: 1200, faultSecs: 1, flowsPerHour: 2400 } as const;

export const ISSUING: readonly Mutant[] = [
  {
    name: 'takes over work before its lease expires',
    what: 'nodes use a lease TTL of one second instead of the configured ten',
    catchers: ['leases'],
    seeds: 40,
    options: { ...REISSUES, faultSecs: 8, ownershipTtlSecs: 10 },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const hasty = { ...env.options, ownershipTtlSecs: 1 };
        return base.createNode(machine, Object.create(env, { options: { value: hasty } }));
      },
    }),
  },
  {
    name: 'makes notAfter depend on the issuing node',
    what: 'two nodes sign different certificates for one order',
    catchers: ['one-certificate', 'answers'],
    seeds: 40,
    options: REISSUES,
    build: issuesOtherwise((certificate, machine) => {
      return withPeriod(certificate, { notAfterMs: certificate.notAfterMs + machine.index * 1000 });
    }),
  },
  {
    name: 'takes notBefore from the clock instead of the order',
    what: 'a second issuance for one order gives a different certificate',
    catchers: ['one-certificate', 'answers'],
    seeds: 40,
    options: REISSUES,
    build: issuesOtherwise((certificate, machine) => {
      return withPeriod(certificate, { notBeforeMs: machine.now().wallMs });
    }),
  },
  {
    name: "issues under the current profile, not the order's",
    what: 'the terms come from the configuration of the issuing node',
    catchers: ['answers', 'one-certificate'],
    seeds: 30,
    options: { reloadsPerHour: 600, flowsPerHour: 2400 },
    build: ownMachines((base, machines) => ({
      ...base,
      issue: (request, node) => {
        const today = machines.get(node)!.policy.profiles!.get('short')!;
        return base.issue(request.terms ? { ...request, terms: today.terms } : request, node);
      },
    })),
  },
  {
    name: 'reuses serial numbers',
    what: 'every second certificate gets the serial number of the previous one',
    catchers: ['one-certificate', 'monotonicity-stored', 'answers'],
    seeds: 24,
    build: (base) => {
      const isAgain = everyNth(2);
      let last = '';
      return issuesOtherwise((certificate) => {
        const serial = isAgain() ? last : certificate.serial;
        last = serial;
        return { ...certificate, serial };
      })(base);
    },
  },
  {
    name: 'marks an order valid without storing its certificate',
    what: "the certificate's record is left out of the commit",
    catchers: ['durable-before-visible', 'dots', 'answers'],
    seeds: 1,
    build: onRecord((record, _, { machine }) => {
      const isOwn = record.dot.origin === originOf(machine.disk);
      return record.kind === 'certificate' && isOwn ? undefined : record;
    }),
  },
  {
    name: 'discards some signed certificates',
    what: 'every fifth result from the CA is ignored',
    catchers: ['liveness: clients'],
    seeds: 1,
    build: swallows('issued', 5),
  },
  {
    name: 'fails an order when the signer is unavailable',
    what: 'a temporary signer error counts as a failed issuance',
    catchers: ['signer-outages'],
    seeds: 2,
    options: { signerFailPpm: 500_000 },
    build: onInput((input, { machine }) => {
      const order = input.kind === 'unsigned' ? machine.disk.get('order', input.order) : undefined;
      if (order === undefined) return input;
      const result = { ok: false, problem: 'serverInternal', detail: 'no signer' } as const;
      return {
        kind: 'issued',
        order: order.id,
        csr: String(registerMember(order, 'csr', 'csr')),
        result,
      };
    }),
  },
  {
    name: 'does not retry an order after a signer outage',
    what: 'a single node forgets an order that it could not sign',
    catchers: ['liveness: clients'],
    seeds: 2,
    options: { nodes: 1, signerFailPpm: 500_000 },
    build: swallows('unsigned', 1),
  },
  {
    name: 'discards some validation results',
    what: 'every fifth validation result is ignored',
    catchers: ['liveness: clients'],
    seeds: 1,
    build: swallows('validated', 5),
  },
  {
    name: 'marks challenges valid without validating them',
    what: "a node reports success immediately, and never contacts the client's server",
    catchers: ['answers', 'control'],
    seeds: 1,
    build: onStep(probesNothing),
  },
  {
    name: 'treats a failed validation as a success',
    what: 'every validation result is replaced with a success',
    catchers: ['control'],
    seeds: 2,
    options: { serverFailPpm: 200_000 },
    build: onInput((input) => {
      return input.kind === 'validated' ? { ...input, result: { ok: true } } : input;
    }),
  },
  {
    name: 'validates wildcards with http-01',
    what: 'the challenge type is replaced for every wildcard name',
    catchers: ['control'],
    seeds: 3,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'validate' || !effect.request.wildcard) return [effect];
      return [{ ...effect, request: { ...effect.request, type: 'http-01' } }];
    }),
  },
  {
    name: 'does not resume work after a restart',
    what: 'a new process drops the validations and issuances that it should restart',
    catchers: ['liveness: clients'],
    seeds: 4,
    options: { crashesPerHour: 1200, faultSecs: 1, flowsPerHour: 2400, nodes: 1 },
    build: onEffect(({ machine }) => (effect, input) => {
      const isWork = effect.kind === 'issue' || effect.kind === 'validate';
      const isStart = input.kind === 'boot' || input.kind === 'loaded';
      return machine.boot > 1 && isWork && isStart ? [] : [effect];
    }),
  },
  {
    name: 'acknowledges a revocation without storing it',
    what: 'a revoked certificate is stored as valid',
    catchers: ['digests', 'crl', 'answers', 'dots'],
    seeds: 2,
    build: onRecord(unrevoked),
  },
];

/** The same certificate with another validity period, in both its metadata and its encoding. */
function withPeriod(
  certificate: IssuedCertificate,
  period: Partial<Pick<IssuedCertificate, 'notBeforeMs' | 'notAfterMs'>>,
): IssuedCertificate {
  const leaf = JSON.parse(fromUtf8(fromBase64(certificate.der)!)!) as object;
  return {
    ...certificate,
    ...period,
    der: toBase64(toUtf8(JSON.stringify({ ...leaf, ...period }))),
  };
}

function issuesOtherwise(
  change: (certificate: IssuedCertificate, machine: Machine) => IssuedCertificate,
): Mutation {
  return ownMachines((base, machines) => ({
    ...base,
    issue: (request, node) => {
      const result = base.issue(request, node);
      if (!result.ok || 'entry' in result) return result;
      return { ok: true, certificate: change(result.certificate, machines.get(node)!) };
    },
  }));
}

/** For defects that depend on the issuing machine. */
function ownMachines(
  damage: (base: Build, machines: ReadonlyMap<number, Machine>) => Build,
): Mutation {
  return (base) => {
    const machines = new Map<number, Machine>();
    return {
      ...damage(base, machines),
      createNode: (machine, env) => {
        machines.set(machine.index, machine);
        return base.createNode(machine, env);
      },
    };
  };
}

function swallows(kind: 'issued' | 'unsigned' | 'validated', each: number): Mutation {
  return (base) => {
    const isLost = everyNth(each);
    return onInput((input) => (input.kind === kind && isLost() ? undefined : input))(base);
  };
}

function probesNothing(step: Step): Step {
  const proven: Step = (now, input) => {
    return step(now, input).flatMap((effect) => {
      if (effect.kind !== 'validate') return [effect];
      const { authorization, request } = effect;
      const result = { ok: true } as const;
      return proven(now, { kind: 'validated', authorization, attempt: request, result });
    });
  };
  return proven;
}

function unrevoked(record: StoredRecord): StoredRecord {
  if (record.kind !== 'certificate' || record.fields['status'] !== 'revoked') return record;
  const { revocation: _, ...fields } = record.fields;
  return { ...record, fields: { ...fields, status: 'valid' } };
}
