// The indexes and caches that ACME keeps in memory.
// Invariant: all of them can be lost with the process.

import type { Context } from '../../contract/akamu.ts';
import { LIMITS } from '../../contract/limits.ts';
import { slot } from '../../runtime/context.ts';
import { CrlCache } from './crl-cache.ts';
import { Rates } from './records/rates.ts';
import { ReusableAuthorizations } from './records/reuse.ts';

export const crlsOf = slot((_: Context) => new CrlCache());
export const ratesOf = slot((_: Context) => new Rates(LIMITS.rates));
export const reusableOf = slot((_: Context) => {
  return new ReusableAuthorizations(LIMITS.reusableAuthorizations, LIMITS.reusableFilterBits);
});
