// Mutants of CRLs, OCSP, imports and the recall job.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { CrlCache } from '../../../core/features/acme/certificates/crl-cache.ts';
import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import {
  type Mutant,
  onAnswer,
  onCommand,
  onEffect,
  onRecord,
  onStep,
  patch,
  type Step,
} from '../../check/mutant.ts';
import { SECOND } from '../../lib/clock.ts';
import { flow } from '../../timing/script.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'reports a revoked certificate as good in OCSP',
    what: 'the status of a single certificate ignores its revocation',
    violates: 'OCSP reports the status that a certificate has',
    seeds: 2,
    options: { lookupsPerHour: 3600, operatorsPerHour: 1200 },
    build: onAnswer((response) => {
      if (response.route !== 'status') return response;
      return { ...response, body: String(response.body).replace('revoked', 'good') };
    }),
  },
  {
    name: 'omits revocation reasons from a CRL',
    what: 'every entry has the reason "unspecified"',
    violates: 'a CRL lists exactly the revoked certificates of its CA',
    seeds: 4,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          return real.call(this, page).map((entry) => ({ ...entry, reason: 0 }));
        };
      }),
    ],
  },
  {
    name: 'acknowledges a revocation without storing it',
    what: 'a revoked certificate is stored as valid',
    violates: 'a CRL lists every revocation that its node has acknowledged',
    seeds: 2,
    build: onRecord(unrevoked),
  },
  {
    name: 'omits the node tag from CRL numbers',
    what: 'two nodes can give different CRLs the same number',
    violates: 'CRL numbers are unique',
    seeds: 2,
    options: { clients: 0, operatorsPerHour: 0, safetySecs: 10 },
    script: [0, 1].map((node) => ({
      kind: 'operator',
      atUs: 5 * SECOND,
      node,
      operation: 'list',
      with: {},
    })),
    build: onEffect(() => (effect) => {
      return effect.kind === 'build-crl' ? [{ ...effect, tag: 1 }] : [effect];
    }),
  },
  {
    name: 'decrements the CRL number',
    what: 'each CRL gets a number one lower than the previous one',
    violates: 'CRL numbers increase',
    seeds: 2,
    build: onStep(numbersBack),
  },
  {
    name: 'discards the dates of imported revocations',
    what: 'every imported revocation gets the same date',
    violates: 'an import stores what it accepts, and undoes nothing',
    seeds: 2,
    options: { clients: 0, importsPerHour: 3600 },
    build: onCommand('import', ({ items }) => ({
      items: items.map((item) =>
        item.revocation ? { ...item, revocation: { ...item.revocation, atMs: 0 } } : item,
      ),
    })),
  },
  {
    name: 'keeps a base CRL as a complete one',
    what: 'the evidence of a CRL loses its need for a delta CRL',
    violates: 'a node does exactly what the reference model says',
    seeds: 2,
    options: { clients: 0, importsPerHour: 3600 },
    build: onCommand('add-crl-evidence', ({ crl }) => ({ crl: { ...crl, namesDelta: false } })),
  },
  {
    name: 'treats every recalled certificate as replaced',
    what: 'the recall job does not check for a successor',
    violates: 'a recall revokes a certificate when it is due, and not before',
    seeds: 2,
    options: { jobsPerHour: 7200 },
    build: onCommand('advance-recalls', ({ serials }) => ({ replaced: serials })),
  },
  {
    name: 'signs a new CRL for every request',
    what: 'a cached CRL is due for renewal at once, so any client can keep the signer busy',
    violates: 'a CRL is signed only when the last one is outdated',
    seeds: 1,
    options: { nodes: 1, clients: 1, flowsPerHour: 0, safetySecs: 5 },
    script: [1, 3].map((secs) => flow(secs, { client: 0 }, 'list')),
    patches: [
      patch(CrlCache, 'begin', (real) => {
        return function begin(this: CrlCache, ca, crl) {
          real.call(this, ca, { ...crl, renewAtMs: 0 });
        };
      }),
    ],
  },
];

function numbersBack(step: Step): Step {
  const real = new Map<number, number>();
  let last: number | undefined;
  return (now, input) => {
    const number = input.kind === 'crl-built' ? real.get(input.number) : undefined;
    const response =
      input.kind === 'crl-built' && number !== undefined ? { ...input, number } : input;
    return step(now, response).map((effect) => {
      if (effect.kind !== 'build-crl') return effect;
      last = last === undefined ? effect.number : last - 1;
      real.set(last, effect.number);
      return { ...effect, number: last };
    });
  };
}

function unrevoked(record: StoredRecord): StoredRecord {
  if (record.kind !== 'certificate' || record.fields['status'] !== 'revoked') return record;
  const { revocation: _, ...fields } = record.fields;
  return { ...record, fields: { ...fields, status: 'valid' } };
}
