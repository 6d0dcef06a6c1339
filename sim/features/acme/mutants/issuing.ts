// Mutants of the CA: validation, certificates and revocations.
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
    what: 'each node takes leases for good for a second, where the others say ten',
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
    what: 'the end of validity depends on the node',
    catchers: ['one-certificate', 'answers'],
    seeds: 40,
    options: REISSUES,
    build: issuesOtherwise((certificate, machine) => {
      return withPeriod(certificate, { notAfterMs: certificate.notAfterMs + machine.index * 1000 });
    }),
  },
  {
    name: 'takes notBefore from the clock instead of the order',
    what: 'validity begins by the clock of the node and not by the order',
    catchers: ['one-certificate', 'answers'],
    seeds: 40,
    options: REISSUES,
    build: issuesOtherwise((certificate, machine) => {
      return withPeriod(certificate, { notBeforeMs: machine.now().wallMs });
    }),
  },
  {
    name: "issues under the current profile, not the order's",
    what: 'the terms of an order are taken from the configuration of the node that issues',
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
    what: 'every second certificate gets the serial number of the one before',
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
    what: 'the record of a certificate is left out of the commit that makes its order valid',
    catchers: ['durable-before-visible', 'dots', 'answers'],
    seeds: 1,
    build: onRecord((record, _, { machine }) => {
      const isOwn = record.dot.origin === originOf(machine.disk);
      return record.kind === 'certificate' && isOwn ? undefined : record;
    }),
  },
  {
    name: 'discards some signed certificates',
    what: 'each fifth result of the CA is ignored',
    catchers: ['liveness: clients'],
    seeds: 1,
    build: swallows('issued', 5),
  },
  {
    name: 'fails an order when the signer is unavailable',
    what: 'a signature that cannot be made right now counts as a failed issuance',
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
    what: 'a single node does not retry once its signer is back',
    catchers: ['liveness: clients'],
    seeds: 2,
    options: { nodes: 1, signerFailPpm: 500_000 },
    build: swallows('unsigned', 1),
  },
  {
    name: 'discards some validation results',
    what: 'each fifth result of a validation is thrown away',
    catchers: ['liveness: clients'],
    seeds: 1,
    build: swallows('validated', 5),
  },
  {
    name: 'marks challenges valid without validating them',
    what: 'instead of probing, a node says at once that the answer was there',
    catchers: ['answers', 'control'],
    seeds: 1,
    build: onStep(probesNothing),
  },
  {
    name: 'treats a failed validation as a success',
    what: 'the result of every validation is taken as a success',
    catchers: ['control'],
    seeds: 2,
    options: { serverFailPpm: 200_000 },
    build: onInput((input) => {
      return input.kind === 'validated' ? { ...input, result: { ok: true } } : input;
    }),
  },
  {
    name: 'validates wildcards with http-01',
    what: 'the challenge of a wildcard is probed as http-01',
    catchers: ['control'],
    seeds: 3,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'validate' || !effect.request.wildcard) return [effect];
      return [{ ...effect, request: { ...effect.request, type: 'http-01' } }];
    }),
  },
  {
    name: 'does not resume work after a restart',
    what: 'what a process would probe or issue anew when it starts is dropped',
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
    what: 'a revoked certificate goes to the disk as valid',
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
