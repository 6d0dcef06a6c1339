// The indexes and caches that ACME keeps in memory.
// Invariant: all of them can be lost with the process.

import { slot } from '../../runtime/context.ts';
import type { Context } from './app.ts';
import { CrlCache } from './certificates/crl-cache.ts';
import { ACME_LIMITS } from './limits.ts';
import { Rates } from './records/rates.ts';
import { ReusableAuthorizations } from './records/reuse.ts';

export const crlsOf = slot((_: Context) => new CrlCache());
export const ratesOf = slot((_: Context) => new Rates(ACME_LIMITS.rates));
export const reusableOf = slot((_: Context) => {
  return new ReusableAuthorizations(
    ACME_LIMITS.reusableAuthorizations,
    ACME_LIMITS.reusableFilterBits,
  );
});
