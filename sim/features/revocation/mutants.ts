// Mutants of the scan that decides which entries a CRL holds, and of the recall job.

import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import { type Mutant, onCommand, patch, UNCHANGED } from '../../mutants/mutant.ts';
import { SUCCESSOR } from '../ca/rollover.ts';

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'a CRL ends after its first page',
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
    name: 'a CRL omits revocation reasons',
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
    name: 'a CRL lists the certificates of another CA',
    what: 'after a CA rollover, the scan attributes every certificate to the old CA',
    catchers: ['crl-entries'],
    seeds: 24,
    options: { rekeySecs: 1, safetySecs: 180, flowsPerHour: 300, operatorsPerHour: 1200 },
    build: UNCHANGED,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          const text = JSON.stringify(page).replaceAll(`"${SUCCESSOR}"`, '"default"');
          return real.call(this, JSON.parse(text));
        };
      }),
    ],
  },
  {
    name: 'a recall revokes an hour early',
    what: 'deadlines and the grace period after a replacement are cut short',
    catchers: ['recalls'],
    seeds: 3,
    options: { jobsPerHour: 7200 },
    build: onCommand('advance-recalls', ({ atMs }) => ({ atMs: atMs + 3_600_000 })),
  },
  {
    name: 'a recalled certificate needs no successor',
    what: 'every recalled certificate counts as replaced',
    catchers: ['recalls'],
    seeds: 2,
    options: { jobsPerHour: 7200 },
    build: onCommand('advance-recalls', ({ serials }) => ({ replaced: serials })),
  },
];
