// Mutants of CRLs, OCSP and the recall job.

import type { CrlEntry } from '../../../core/features/revocation/crl-entries.ts';
import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import { fromUtf8, toUtf8 } from '../../../core/lib/bytes.ts';
import {
  asObject,
  type Mutant,
  onAnswer,
  onCommand,
  onRecord,
  onStep,
  patch,
  type Step,
  UNCHANGED,
} from '../../check/mutant.ts';
import type { DiskView } from '../../world/observation.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'reports a revoked certificate as good in OCSP',
    what: 'the status of a single certificate ignores its revocation',
    catchers: ['ocsp'],
    seeds: 2,
    options: { lookupsPerHour: 3600, operatorsPerHour: 1200 },
    build: onAnswer((response) => {
      if (response.route !== 'status') return response;
      return { ...response, body: String(response.body).replace('revoked', 'good') };
    }),
  },
  {
    name: 'omits the newest revocation from a CRL',
    what: 'each CRL is built without the most recently revoked certificate',
    catchers: ['crl-entries', 'crl'],
    seeds: 2,
    build: (base) => ({
      ...base,
      buildCrl: (order, disk, options) => ({
        der: shortened(base.buildCrl(order, disk, options).der, disk),
      }),
    }),
  },
  {
    name: 'decrements the CRL number',
    what: 'each CRL gets a number one lower than the previous one',
    catchers: ['crl'],
    seeds: 2,
    build: onStep(numbersBack),
  },
  {
    name: 'ends a CRL after the first page of rows',
    what: 'the scan of revoked certificates runs only one query',
    catchers: ['crl', 'crl-entries'],
    seeds: 4,
    options: { pageRecords: 2, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          const entries = real.call(this, page);
          this.query = undefined;
          return entries;
        };
      }),
    ],
  },
  {
    name: 'omits revocation reasons from a CRL',
    what: 'every entry has the reason "unspecified"',
    catchers: ['crl-entries'],
    seeds: 4,
    build: UNCHANGED,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          return real.call(this, page).map((entry) => ({ ...entry, reason: 0 }));
        };
      }),
    ],
  },
  {
    name: "lists another CA's certificates in a CRL",
    what: 'after a CA rollover, the scan attributes every certificate to the old CA',
    catchers: ['crl-entries'],
    seeds: 24,
    options: { rekeySecs: 1, safetySecs: 180, flowsPerHour: 300, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          const text = JSON.stringify(page).replaceAll(/"default\.[\w-]{1,30}"/g, '"default"');
          return real.call(this, JSON.parse(text));
        };
      }),
    ],
  },
  {
    name: 'discards the dates of imported revocations',
    what: 'every imported revocation gets the same date',
    catchers: ['imports'],
    seeds: 2,
    options: { clients: 0, importsPerHour: 3600 },
    build: onCommand('import', ({ items }) => ({
      items: items.map((item) =>
        item.revocation ? { ...item, revocation: { ...item.revocation, atMs: 0 } } : item,
      ),
    })),
  },
  {
    name: 'revokes a shortened serial number',
    what: 'a revocation without the certificate skips the checks for mistakes',
    catchers: ['results'],
    seeds: 4,
    options: { clients: 0, importsPerHour: 3600 },
    build: onCommand('revoke-serial', () => ({ force: true })),
  },
  {
    name: 'keeps a base CRL as a complete one',
    what: 'the evidence of a CRL loses its need for a delta CRL',
    catchers: ['results'],
    seeds: 2,
    options: { clients: 0, importsPerHour: 3600 },
    build: onCommand('add-crl-evidence', ({ crl }) => ({ crl: { ...crl, namesDelta: false } })),
  },
  {
    name: 'acknowledges a recall without storing it',
    what: 'a recalled certificate is stored without its recall',
    catchers: ['recall-answers', 'dots'],
    seeds: 2,
    options: { operatorsPerHour: 1800 },
    build: onRecord((record) => {
      const { recall: _, ...fields } = record.fields;
      return record.kind === 'certificate' ? { ...record, fields } : record;
    }),
  },
  {
    name: 'revokes recalled certificates an hour early',
    what: 'deadlines and the grace period after a replacement are cut short',
    catchers: ['recalls'],
    seeds: 3,
    options: { jobsPerHour: 7200 },
    build: onCommand('advance-recalls', ({ aheadMs }) => ({ aheadMs: aheadMs + 3_600_000 })),
  },
  {
    name: 'treats every recalled certificate as replaced',
    what: 'the recall job does not check for a successor',
    catchers: ['recalls'],
    seeds: 2,
    options: { jobsPerHour: 7200 },
    build: onCommand('advance-recalls', ({ serials }) => ({ replaced: serials })),
  },
];

/** The CRL without the most recently revoked certificate. */
function shortened(der: Uint8Array, disk: DiskView): Uint8Array {
  const list = JSON.parse(fromUtf8(der)!) as { readonly revoked: readonly CrlEntry[] };
  const momentOf = ({ serial }: CrlEntry): string => {
    return String(asObject(disk.get('certificate', serial)?.fields['revocation'])?.['at']);
  };
  const [newest] = [...list.revoked].sort((a, b) => (momentOf(a) < momentOf(b) ? 1 : -1));
  return toUtf8(JSON.stringify({ ...list, revoked: list.revoked.filter((s) => s !== newest) }));
}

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
