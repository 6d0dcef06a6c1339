// Looks up the clients that have obtained certificates before.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { TERMS, termOf } from '../../../../core/features/acme/records/search-terms.ts';
import { MANUAL, SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import { isTrustedProxy } from '../../../http/client-address.ts';
import { termPattern } from '../../certificates/queries/patterns.ts';
import type { History } from './attempts.ts';

const MAX_CERTIFICATES = 100;

/** Without a reader, the database is in memory, and has no past. */
export function clientHistory(reader: Reader | undefined, proxies: readonly string[]): History {
  return {
    hasIssued: async () => reader !== undefined && hasIssued(reader),
    accountsAt: async (address) => {
      // Certificates record the addresses behind a trusted proxy, and not its own.
      if (isTrustedProxy(address, proxies)) return Infinity;
      return reader === undefined ? 0 : accountsAt(reader, address);
    },
  };
}

async function hasIssued(reader: Reader): Promise<boolean> {
  const { from, until } = termPattern(TERMS.account, '*');
  const others = [SERVER, MANUAL, IMPORTED].map((account) => termOf(TERMS.account, account));
  const rows = await reader.rows(
    'SELECT id FROM search_terms WHERE term > ? AND term < ? AND term NOT IN (?, ?, ?) LIMIT 1',
    [from, until, ...others],
  );
  return rows.length > 0;
}

async function accountsAt(reader: Reader, address: string): Promise<number> {
  const rows = await reader.rows(
    `SELECT id FROM search_terms WHERE term = ? ORDER BY at_ms DESC LIMIT ${MAX_CERTIFICATES}`,
    [termOf(TERMS.address, address)],
  );
  const serials = rows.map(([id]) => String(id));
  const records = [...(await loadRecords(reader, CERTIFICATE.name, serials)).values()];
  return new Set(records.map((record) => certificateSpec(record).account)).size;
}
