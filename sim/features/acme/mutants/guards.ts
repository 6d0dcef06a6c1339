// Mutants of guards, most of which only show when a caller tries something forbidden.
// The rules in sim/check/mutant.ts apply.

import { DeltaMerge } from '../../../../core/crdt/delta-merge.ts';
import type { Draft } from '../../../../core/crdt/record.ts';
import { signedOf } from '../../../../core/features/acme/routes.ts';
import { Repairs } from '../../../../core/gossip/repair/repair.ts';
import { fromBase64Url, fromUtf8 } from '../../../../core/lib/bytes.ts';
import type { Json } from '../../../../core/lib/json.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { Transaction } from '../../../../core/runtime/transaction.ts';
import {
  asObject,
  incomingDelta,
  type Members,
  type Mutant,
  onDeltaReceived,
  onEffect,
  onPrimitives,
  onRecord,
  patch,
  reading,
  UNCHANGED,
} from '../../../check/mutant.ts';
import { EPOCH_MS } from '../../../lib/clock.ts';

/** A single node under heavy load. */
const ALONE = { nodes: 1, flowsPerHour: 2400, livenessSecs: 600 } as const;

export const GUARDS: readonly Mutant[] = [
  {
    name: "skips the order's owner check after a request waits",
    what: 'the owner of an order is checked only on the first attempt',
    catchers: ['answers'],
    seeds: 12,
    options: { nodes: 3, sticky: 0, flowsPerHour: 2400, cacheRecords: 16 },
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'get', (real) => {
        return function (this: Transaction, kind, id) {
          const order = real.call(this, kind, id);
          const account = signedOf(this.memory).request?.account?.id;
          if (kind !== 'order' || !order || !account || this.memory.isFirstAttempt) return order;
          return { ...order, fields: withSpec(order.fields, { account }) };
        };
      }),
    ],
  },
  {
    name: 'lets two orders replace one certificate',
    what: 'handlers ignore both finished and pending replacements of a certificate',
    catchers: ['answers'],
    seeds: 10,
    options: ALONE,
    build: UNCHANGED,
    patches: [reading('certificate', ({ replaced: _, replacing: __, ...fields }) => fields)],
  },
  {
    name: 'never expires a valid authorization',
    what: 'handlers ignore the expiry of an authorization once it is valid',
    catchers: ['answers'],
    seeds: 4,
    options: ALONE,
    script: [
      { kind: 'reload', atUs: 1, node: 0, peers: 'all', policy: { authorizationExpiryMs: 15_000 } },
    ],
    build: UNCHANGED,
    patches: [
      reading('authorization', (fields) => {
        if (fields['status'] !== 'valid') return fields;
        return withSpec(fields, { expiresMs: EPOCH_MS + 365 * DAY_MS });
      }),
    ],
  },
  {
    name: 'accepts an EAB key twice',
    what: 'handlers read every EAB key as unused',
    catchers: ['answers'],
    seeds: 10,
    options: ALONE,
    build: UNCHANGED,
    patches: [
      reading('eab', ({ used, ...fields }) => {
        return { ...fields, ...(used !== undefined && { used: blank(used) }) };
      }),
    ],
  },
  {
    name: 'accepts a revoked EAB key',
    what: 'handlers read every EAB key as active',
    catchers: ['answers'],
    seeds: 20,
    options: { ...ALONE, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [reading('eab', (fields) => ({ ...fields, status: 'active' }))],
  },
  {
    name: 'certifies a compromised key',
    what: 'the lookup of compromised keys never finds one',
    catchers: ['reported-keys', 'answers'],
    seeds: 8,
    options: { ...ALONE, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'get', (real) => {
        return function get(this: Transaction, kind, id) {
          return kind === 'compromised-key' ? undefined : real.call(this, kind, id);
        };
      }),
    ],
  },
  {
    name: 'admits a disabled operator',
    what: 'handlers read every operator as active',
    catchers: ['disabled-operators'],
    seeds: 10,
    options: { ...ALONE, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [reading('operator', (fields) => ({ ...fields, status: 'active' }))],
  },
  {
    name: 'creates an account without the required EAB key',
    what: 'the setting that requires external account binding is ignored',
    catchers: ['answers'],
    seeds: 10,
    options: { ...ALONE, bindings: 1 },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        machine.policy = { ...machine.policy, externalAccountRequired: false };
        return base.createNode(machine, env);
      },
    }),
  },
  {
    name: 'does not store tombstones from peers',
    what: 'a deleted operator remains on the other nodes',
    catchers: ['vector', 'convergence', 'durability'],
    seeds: 10,
    options: { operatorsPerHour: 1200 },
    build: onRecord((record, input) => {
      return SCHEMA.isTombstone(record) && incomingDelta(input) !== undefined ? undefined : record;
    }),
  },
  {
    name: 'accepts a key change that the new key did not sign',
    what: 'the inner JWS, which has no nonce, is not verified',
    catchers: ['answers'],
    seeds: 1,
    options: { nodes: 1, flowsPerHour: 0, everyMistake: 1 },
    build: onPrimitives((real) => ({
      verify: (alg, jwk, message, signature) => {
        const header = fromUtf8(fromBase64Url(message.split('.')[0]!)!)!;
        return !header.includes('"nonce"') || real.verify(alg, jwk, message, signature);
      },
    })),
  },
  {
    name: 'does not reserve the new key after a key change',
    what: 'handlers do not see which account a changed key belongs to',
    catchers: ['answers'],
    seeds: 20,
    options: ALONE,
    build: UNCHANGED,
    patches: [reading('key', ({ account }) => ({ account: blank(account!) }))],
  },
  {
    name: 'certifies an account key',
    what: 'the key of a CSR gets an empty thumbprint, so it matches no account',
    catchers: ['answers'],
    seeds: 10,
    options: ALONE,
    build: onPrimitives((real) => ({
      readCsr: (der) => {
        const reading = real.readCsr(der);
        return reading.ok ? { ok: true, value: { ...reading.value, thumbprint: '' } } : reading;
      },
    })),
  },
  {
    name: 'lets any account use any order',
    what: 'each order is read as if the requesting account had created it',
    catchers: ['answers', 'reasons-for-503'],
    seeds: 10,
    options: ALONE,
    build: UNCHANGED,
    patches: [belongsToAll],
  },
  {
    name: 'never repairs diverged replicas',
    what: 'neither different digests nor missing rows start a repair',
    catchers: ['liveness: convergence', 'convergence', 'durability'],
    seeds: 10,
    options: { damagesPerHour: 600, faultSecs: 1 },
    build: onDeltaReceived((page) => {
      const complete = asObject(page['complete']);
      if (complete === undefined) return page;
      const digest = { ...asObject(complete['digest']), sum: null };
      return { ...page, complete: { ...complete, digest } };
    }),
    patches: [patch(Repairs, 'lost', () => () => {})],
  },
  {
    name: 'treats a row that a peer has lost as deleted',
    what: 'no manifest is stored, and a key scan proves deletions at any GC watermark',
    catchers: ['deletions'],
    seeds: 10,
    // Only a full sync has a key scan, so the sketches must be too small.
    options: { damagesPerHour: 900, operatorsPerHour: 3600, faultSecs: 1, sketchWidth: 1 },
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'persist') return [effect];
      const metadata = [...effect.metadata].filter(([name]) => !name.startsWith('manifest/'));
      return [{ ...effect, metadata: new Map(metadata) }];
    }),
    patches: [patch(DeltaMerge, 'isBehind', () => () => true)],
  },
];

/** The register with an empty value. */
function blank(register: Json): Json {
  return { ...asObject(register), value: {} };
}

function belongsToAll(): () => void {
  const requesters = new WeakMap<Transaction, string>();
  return patch(Transaction, 'get', (real) => {
    return function get(this: Transaction, kind, id) {
      const found = real.call(this, kind, id);
      if (kind === 'account') requesters.set(this, id);
      const account = requesters.get(this);
      if (found === undefined || kind !== 'order' || account === undefined) return found;
      const register = found.fields['made'] as Members;
      const value = { ...asObject(register['value']), account };
      return { ...found, fields: { ...found.fields, made: { ...register, value } } };
    };
  })();
}

function withSpec(fields: Draft['fields'], changes: Members): Draft['fields'] {
  const made = asObject(fields['made'])!;
  return { ...fields, made: { ...made, value: { ...asObject(made['value']), ...changes } } };
}
