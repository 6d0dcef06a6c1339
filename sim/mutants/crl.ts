// Mutants of the scan that decides which entries a CRL holds.

import { CrlScan } from '../../core/revocation/crl-entries.ts';
import { AS_IT_IS, type Mutant, patch } from './mutant.ts';

export const CRL: readonly Mutant[] = [
  {
    name: 'a CRL ends after its first page',
    what: 'the scan of revoked certificates runs only one query',
    catchers: ['crl', 'crl-entries'],
    seeds: 4,
    options: { pageRecords: 2, operatorsPerHour: 1200 },
    build: AS_IT_IS,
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
    build: AS_IT_IS,
    patches: [
      patch(CrlScan, 'take', (real) => {
        return function (this: CrlScan, page) {
          return real.call(this, page).map((entry) => ({ ...entry, reason: 0 }));
        };
      }),
    ],
  },
];
