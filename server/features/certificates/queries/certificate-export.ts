// Exports the certificates that a search matches as CSV.
// Invariant: an export examines a bounded number of certificates, and a truncated file says so in its
// last row. With `cas`, no byte of it depends on other CAs.

import { formatTime } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { toCsv } from '../../../api/csv.ts';
import {
  type CertificateItem,
  type CertificateSearch,
  findPositions,
  itemsAt,
} from './certificates.ts';
import { contactText, withRequesters } from './requesters.ts';

export interface Export {
  readonly csv: string;
  readonly isTruncated: boolean;
}

export const MAX_EXPORTED = 10_000;
/** Other searches get their turn between batches. */
const BATCH = 500;

type Column = readonly [title: string, cell: (item: CertificateItem) => string];

const COLUMNS: readonly Column[] = [
  // A spreadsheet would round a serial number that looks like a number; with colons none does.
  ['serial', ({ serial }) => serial.replace(/..(?=.)/g, '$&:')],
  [
    'names',
    ({ names }) => names.map((name) => (name.includes(' ') ? `"${name}"` : name)).join(' '),
  ],
  ['state', ({ state }) => state],
  ['issued', ({ issuedMs }) => timeText(issuedMs)],
  ['not_before', ({ notBeforeMs }) => timeText(notBeforeMs)],
  ['not_after', ({ notAfterMs }) => timeText(notAfterMs)],
  ['renewed', ({ renewed }) => String(renewed)],
  ['revoked', ({ revokedMs }) => timeText(revokedMs)],
  ['revocation_reason', ({ reason }) => reason ?? ''],
  ['ca', ({ ca }) => ca],
  ['account', ({ account }) => account],
  ['contact', ({ requester }) => contactText(requester?.contact ?? [])],
  ['eab_key_id', ({ requester }) => requester?.binding ?? ''],
  ['client_address', ({ address }) => address ?? ''],
  ['user_agent', ({ userAgent }) => userAgent ?? ''],
];

const exporting = new WeakSet<Reader>();

/** Rejects with an `overloaded` StoreError while another export runs on this reader. */
export async function exportCertificates(
  reader: Reader,
  search: Omit<CertificateSearch, 'limit'>,
  nowMs: number,
  limit: number = MAX_EXPORTED,
): Promise<Export> {
  if (exporting.has(reader)) throw new StoreError('overloaded');
  exporting.add(reader);
  try {
    return await write(reader, { ...search, limit }, nowMs);
  } finally {
    exporting.delete(reader);
  }
}

async function write(reader: Reader, search: CertificateSearch, nowMs: number): Promise<Export> {
  const { limit, cas } = search;
  const found = await findPositions(reader, search, nowMs);
  const positions = found.slice(0, limit);
  const rows = [COLUMNS.map(([title]) => title)];
  for (let at = 0; at < positions.length; at += BATCH) {
    const batch = positions.slice(at, at + BATCH);
    const byId = await itemsAt(reader, batch, search, nowMs);
    const items = batch.flatMap(({ id }) => byId.get(id) ?? []);
    for (const item of await withRequesters(reader, items, cas)) {
      rows.push(COLUMNS.map(([, cell]) => cell(item)));
    }
  }
  const isTruncated = found.length > limit;
  const notice = `TRUNCATED: the export stopped after examining ${limit} certificates. Narrow the expiry range, or run: akamu cert export FILE`;
  if (isTruncated) rows.push(COLUMNS.map((_, at) => (at === 0 ? notice : '')));
  return { csv: toCsv(rows), isTruncated };
}

function timeText(ms: number | null): string {
  // A peer may have stored a number that is not a valid date.
  return ms === null || Number.isNaN(new Date(ms).getTime()) ? '' : formatTime(ms);
}
