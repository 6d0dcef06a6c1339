// Mutants of enrollment. Each runs a short script, with no ACME clients.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { Transaction } from '../../../core/runtime/transaction.ts';
import {
  asObject,
  type Mutant,
  onCommand,
  onPrimitives,
  onRecord,
  patch,
  reading,
} from '../../check/mutant.ts';
import { operate, partition } from '../../timing/script.ts';

const SHORT = { clients: 0, safetySecs: 12, gossipIntervalMs: 2000 } as const;
const EMPTY_KEY = { jwk: { kty: 'EC', crv: 'P-256' }, thumbprint: 'empty' };
const ENROLL = operate(3, 0, 'enroll');

export const ENROLLMENT_MUTANTS: readonly Mutant[] = [
  {
    name: "stores a device's certificate without its account",
    what: 'the commit of an enrollment leaves out the new account',
    violates: "a device's certificate commits with its account and its audit lines",
    seeds: 1,
    options: SHORT,
    script: [ENROLL],
    build: onRecord((record, input) => {
      return record.kind === 'account' && input.kind === 'issued' ? undefined : record;
    }),
  },
  {
    name: 'lets a renewal add a name',
    what: 'the extra name is within the grants, and is not compared with the old certificate',
    violates: 'a device gets only granted names, and a renewal changes nothing',
    seeds: 1,
    options: SHORT,
    script: [ENROLL, operate(4, 1, 'reenroll', { mistake: 'an extra name' })],
    patches: [
      reading('certificate', (fields) => {
        const identifiers = valueIn(fields, 'made')['identifiers'] as readonly JsonObject[];
        const extra = { type: 'dns', value: `www.${identifiers[0]!['value']}` };
        return edited(fields, 'made', { identifiers: [...identifiers, extra] });
      }),
    ],
  },
  {
    name: "does not check a device's certificate again after signing",
    what: 'a command keeps the certificate that it first read, and so misses a revocation',
    violates: 'no node signs for a device whose credential it knows to be withdrawn',
    seeds: 3,
    options: SHORT,
    script: [
      operate(3, 0, 'enroll', { device: 1 }),
      operate(4, 1, 'reenroll', { device: 1, withdraws: 'certificate', of: 1 }),
    ],
    patches: [
      patch(Transaction, 'get', (real) => {
        const firstRead = new WeakMap<object, ReturnType<typeof real>>();
        return function get(this: Transaction, kind, id) {
          const record = real.call(this, kind, id);
          if (kind !== CERTIFICATE.name || record === undefined) return record;
          const first = firstRead.get(this.memory) ?? record;
          firstRead.set(this.memory, first);
          return first.id === id ? first : record;
        };
      }),
    ],
  },
  {
    name: 'does not record the use of a single-use key',
    what: 'both sides of a partition keep the account that they have created with the key',
    violates: 'a single-use key has at most one valid account',
    seeds: 1,
    options: SHORT,
    script: [
      operate(3, 0, 'create-device-key'),
      partition(4, [0], [1], 8),
      operate(5, 0, 'enroll'),
      operate(5, 1, 'register-device-key'),
    ],
    patches: [
      patch(Transaction, 'write', (real) => {
        return function write(this: Transaction, key, fields) {
          const { used: _, ...unused } = fields;
          return real.call(this, key, key.kind === 'eab' ? unused : fields);
        };
      }),
    ],
  },
  {
    name: 'skips the signature check for a keyless account',
    what: 'such an account passes for an ordinary one, and its empty key verifies every signature',
    violates: 'no ACME request succeeds for a keyless account',
    seeds: 1,
    options: SHORT,
    script: [ENROLL, operate(4, 1, 'impersonate')],
    patches: [reading('account', (fields) => edited(fields, 'key', EMPTY_KEY))],
    build: onPrimitives((real) => ({
      verify: (alg, jwk, ...rest) => jwk['x'] === undefined || real.verify(alg, jwk, ...rest),
    })),
  },
  {
    name: 'requires the whole secret as the password',
    what: 'a device that sends only the first 24 characters is told that its password is wrong',
    violates: 'a device is refused only for a reason',
    seeds: 1,
    options: SHORT,
    script: [operate(3, 0, 'enroll', { device: 1 })],
    build: onCommand('enroll', ({ credential }) => {
      return credential.type === 'password' ? { credential: { ...credential, length: 43 } } : {};
    }),
  },
];

function valueIn(fields: JsonObject, register: string): JsonObject {
  return asObject(asObject(fields[register])?.['value']) ?? {};
}

function edited(fields: JsonObject, register: string, changes: JsonObject): JsonObject {
  const value = { ...valueIn(fields, register), ...changes };
  return { ...fields, [register]: { ...asObject(fields[register]), value } };
}
