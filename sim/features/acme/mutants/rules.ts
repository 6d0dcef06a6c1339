// Mutants of operator policy and background jobs: policy enforced on only some nodes, lost recalls,
// STAR renewals issued by two nodes, singleton jobs run on every node, and sessions that never end.
// The rules in sim/check/mutant.ts apply.

import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { caOf, orderSpec } from '../../../../core/features/acme/records/records.ts';
import type { Effect } from '../../../../core/modules.ts';
import { done } from '../../../../core/runtime/result.ts';
import {
  type Members,
  type Mutant,
  onEffect,
  onInput,
  onRecord,
  onStep,
} from '../../../check/mutant.ts';
import { withClosedNames } from '../rules.ts';

export const RULES: readonly Mutant[] = [
  {
    name: 'enforces the policy rules on the first node only',
    what: 'the other nodes start without rules, and so allow requests that the first rejects',
    catchers: ['answers', 'rules'],
    seeds: 4,
    options: { rules: 1, sticky: 0 },
    build: onStep((step, { machine }) => (now, input) => {
      const effects = step(now, input);
      if (input.kind !== 'boot' || machine.index === 0) return effects;
      const { rules: _, ...policy } = machine.policy;
      return [...effects, ...step(now, { kind: 'configure', policy })];
    }),
  },
  {
    name: 'checks the name policy only for new orders',
    what: 'finalize and renewal ignore a name that was denied after the order was created',
    catchers: ['answers', 'rules'],
    seeds: 8,
    options: { rules: 1, nodes: 1, clients: 12, reloadsPerHour: 3600 },
    build: onStep((step, { machine }) => (now, input) => {
      const { policy } = machine;
      const isLater = input.kind === 'request' && /\/order\//.test(input.web.target);
      if (!isLater) return step(now, input);
      return [
        ...step(now, { kind: 'configure', policy: withClosedNames(policy, 0) }),
        ...step(now, input),
        ...step(now, { kind: 'configure', policy }),
      ];
    }),
  },
  {
    name: 'does not announce its shared settings',
    what: 'a node withdraws its fingerprints, so its peers cannot notice a difference',
    catchers: ['liveness: announcements'],
    seeds: 2,
    options: { nodes: 2, clients: 1, safetySecs: 10, liars: 0, older: 0, reloadsPerHour: 0 },
    build: onStep((step, { machine }) => (now, input) => {
      const effects = step(now, input);
      if (input.kind !== 'boot' && input.kind !== 'configure') return effects;
      const policy = { ...machine.policy, fingerprints: {} };
      return [...effects, ...step(now, { kind: 'configure', policy })];
    }),
  },
  {
    name: 'issues a STAR renewal that another node owns',
    what: 'a node that learns of a renewal in progress also signs the certificate',
    catchers: ['leases', 'one-certificate'],
    seeds: 8,
    options: { rules: 1, sticky: 0, serverFailPpm: 400_000 },
    build: onEffect(({ machine }) => (effect) => {
      if (effect.kind !== 'persist') return [effect];
      const foreign = effect.records.filter((record) => {
        const owner = record.fields['owner'] as Members | undefined;
        return isInProgress(record) && owner?.['node'] !== machine.id;
      });
      return [effect, ...foreign.map(issueOf)];
    }),
  },
  {
    name: 'lets http-01 authorize subdomains',
    what: 'an authorization validated with http-01 is stored as covering its subdomains',
    catchers: ['control', 'answers'],
    seeds: 2,
    options: { rules: 1 },
    build: onRecord((record) => {
      if (record.kind !== 'authorization' || storedStatus(record, 'http-01') !== 'valid')
        return record;
      const register = record.fields['made'] as Members;
      const value = { ...(register['value'] as Members), subdomains: true };
      return { ...record, fields: { ...record.fields, made: { ...register, value } } };
    }),
  },
  {
    name: 'runs singleton jobs on every node',
    what: 'every node is reported as the holder of the jobs lease',
    catchers: ['leases'],
    seeds: 2,
    options: { operatorsPerHour: 1800 },
    build: onEffect(() => (effect) => {
      const isDuty =
        effect.kind === 'result' && effect.result.ok && 'isOurs' in effect.result.value;
      return [isDuty ? { ...effect, result: done({ isOurs: true }) } : effect];
    }),
  },
  {
    name: 'acknowledges audit entries without storing them',
    what: 'audit records are left out of every commit',
    catchers: ['audit-log', 'durable-before-visible', 'dots', 'vector'],
    seeds: 3,
    options: { operatorsPerHour: 1800, crashesPerHour: 1200, faultSecs: 1 },
    build: onRecord((record) => (record.kind === 'audit' ? undefined : record)),
  },
  {
    name: 'commits an audit entry separately from its action',
    what: 'a crash between the two commits leaves the action unaudited',
    catchers: ['audited-actions'],
    seeds: 1,
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist' || effect.records.at(-1)?.kind !== 'audit') return [effect];
      const rest = effect.records.slice(0, -1);
      const lines = effect.records.slice(-1);
      return [
        { ...effect, records: rest },
        { kind: 'persist', records: lines, forget: [], metadata: new Map() },
      ];
    }),
  },
  {
    name: 'accepts an operator session that has ended',
    what: 'every session counts as newly started',
    catchers: ['disabled-operators'],
    seeds: 8,
    options: { operatorsPerHour: 3600, safetySecs: 100 },
    build: onInput((input) => {
      if (input.kind !== 'command' || input.command.kind !== 'identify') return input;
      const { proof } = input.command;
      if (proof.kind !== 'session') return input;
      const ever = { ...proof, sinceMs: Number.MAX_SAFE_INTEGER };
      return { ...input, command: { ...input.command, proof: ever } };
    }),
  },
];

function isInProgress(record: StoredRecord): boolean {
  const isRenewal = record.kind === 'order' && orderSpec(record).renewalOf !== undefined;
  return isRenewal && storedStatus(record, 'status') === 'processing';
}

function issueOf(order: StoredRecord): Effect {
  const spec = orderSpec(order);
  const { identifiers, notBeforeMs = 0, notAfterMs = 0 } = spec;
  const csr = String(registerMember(order, 'csr', 'csr'));
  const what = { ca: caOf(spec), order: order.id, identifiers, csr, notBeforeMs, notAfterMs };
  return { kind: 'issue', request: what, caa: [] };
}
