// Pages through the valid certificates that expire soon.
// Invariant: expired certificates are never read, so the cost does not grow with history.

import type { Reader } from '../../../../io/store/reader.ts';
import { type Position, parseCursor } from '../../../api/find.ts';
import { type CertificateItem, findCertificates } from './certificates.ts';

const PAGE = 500;

/** Soonest first. */
export async function* expiringWithin(
  reader: Reader,
  withinMs: number,
  nowMs: number,
): AsyncGenerator<readonly CertificateItem[]> {
  const search = {
    state: 'valid',
    soonest: true,
    limit: PAGE,
    endsBeforeMs: nowMs + withinMs,
  } as const;
  let after: Position | undefined;
  do {
    const { items, next } = await findCertificates(reader, { ...search, after }, nowMs);
    yield items;
    after = next === null ? undefined : parseCursor(next);
  } while (after !== undefined);
}
