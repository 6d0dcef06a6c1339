// A site whose hosts renew a 24-hour certificate every day, and the work that must not slow down as its
// history grows. The rows are written with bulk SQL and have no digest, so no node can run on them.

import { TERMS } from '../../core/features/acme/records/search-terms.ts';
import { SERVER } from '../../core/features/acme/records/server-account.ts';
import { CrlScan } from '../../core/features/revocation/crl-entries.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { Store } from '../../io/store/store.ts';
import {
  type CertificateSearch,
  findCertificates,
} from '../../server/features/certificates/queries/certificates.ts';
import { countAll } from '../../server/features/certificates/queries/statistics.ts';
import {
  type Database,
  NOW,
} from '../../server/features/certificates/queries/testing/databases.ts';
import { findUnrenewed } from '../../server/features/certificates/queries/unrenewed.ts';
import { recalledAfter } from '../../server/features/revocation/queries.ts';
import { readRevocations } from '../../server/features/revocation/revocation-cache.ts';

export interface Site {
  readonly hosts: number;
  /** One certificate in this many is recalled and revoked. */
  readonly revokedEvery: number;
}

/** Returns how many certificates it found. */
export type Task = (reader: Reader, store: Pick<Store, 'select'>) => Promise<number>;

/** Multiplicative hashing scatters the serial numbers, as random ones would be. */
const SCATTER = 2_654_435_761;
/** About the size of a real certificate in base64. */
const DER = 'M'.repeat(900);

export function searchTask(search: Partial<CertificateSearch>): Task {
  return async (reader) =>
    (await findCertificates(reader, { limit: 50, ...search }, NOW)).items.length;
}

export const DAILY_TASKS: { readonly [what: string]: Task } = {
  statistics: async (reader) => (await countAll(reader, NOW)).valid,
  'unrenewed certificates': async (reader) => (await findUnrenewed(reader, NOW)).length,
  'CRL entries': async (_, store) => {
    const scan = new CrlScan({ ca: 'default', shownMs: NOW, thisUpdateMs: NOW });
    let count = 0;
    while (scan.query) count += scan.take(await store.select(scan.query)).length;
    return count;
  },
  'revoked TLS servers': async (_, store) => (await readRevocations(store, NOW)).size,
  'recall job': async (reader) => (await recalledAfter(reader, undefined, NOW)).records.length,
  'full hostname': searchTask({ name: 'host7.example.com' }),
  'unknown hostname': searchTask({ name: 'unknown.example.com' }),
  'serial prefix': searchTask({ serial: String(1e9 + SCATTER) }),
  'newest certificates': searchTask({}),
  'not renewed': searchTask({ state: 'valid', notRenewed: true, soonest: true }),
};

/** Adds `count` certificates, going back in time from number `first`. The first `hosts` are valid. */
export async function addCertificates(
  { reader: { dialect }, exec }: Database,
  { hosts, revokedEvery }: Site,
  first: number,
  count: number,
): Promise<void> {
  /** Turns text with SQL expressions in angle brackets into one expression. */
  const text = (template: string): string => {
    const parts = template.split(/[<>]/).map((part, at) => (at % 2 ? `(${part})` : `'${part}'`));
    return dialect === 'mariadb' ? `CONCAT(${parts.join(', ')})` : parts.join(' || ');
  };
  const last = first + count - 1;
  const numbers = {
    sqlite: `WITH RECURSIVE up (n) AS (SELECT ${first} UNION ALL SELECT n + 1 FROM up WHERE n < ${last})
      SELECT n FROM up`,
    postgres: `SELECT generate_series(${first}::bigint, ${last}) AS n`,
    mariadb: `SELECT seq AS n FROM seq_${first}_to_${last}`,
  }[dialect];
  const source = `(SELECT n, ${text(`<${1e9} + n * ${SCATTER} % ${2 ** 32}>abcdef<${1e15} + n>`)} AS id,
    ${text(`host<n % ${hosts}>.example.com`)} AS name,
    CASE WHEN n % ${hosts} = 0 THEN '${SERVER}' ELSE ${text(`account<n % ${hosts}>`)} END AS owner,
    CASE WHEN n % ${revokedEvery} = 2 THEN 'revoked' ELSE 'valid' END AS state,
    ${NOW + DAY_MS} - n * ${Math.ceil(DAY_MS / hosts)} AS ends FROM (${numbers}) numbers) site`;
  const fields = text(
    `{"made":{"at":"stamp","value":{"account":"<owner>","ca":"default","der":"${DER}",` +
      '"identifiers":[{"type":"dns","value":"<name>"}],"notAfterMs":<ends>,' +
      `"notBeforeMs":<ends - ${DAY_MS}>,"order":"o","spkiHash":"<id>"}},"status":"<state>"}`,
  );
  // MariaDB stores rows by primary key, and the others in order of arrival.
  await exec(`INSERT INTO records SELECT 'certificate', id, 'n.1', n, owner, name, state, ends, ${fields}
    FROM ${source} ${dialect === 'mariadb' ? 'ORDER BY id' : ''}`);
  const addTerm = (term: string, atMs = 'ends', condition = 'TRUE'): Promise<unknown> =>
    exec(`INSERT INTO search_terms SELECT ${text(term)}, ${atMs}, id FROM ${source}
      WHERE ${condition} ORDER BY 1, 2`);
  await addTerm(`${TERMS.name}<name>`);
  await addTerm(`${TERMS.account}<owner>`);
  await addTerm(`${TERMS.key}<id>`);
  await addTerm(TERMS.ends);
  await addTerm(TERMS.issued, `ends - ${DAY_MS}`);
  await addTerm(TERMS.revoked, 'ends', "state = 'revoked'");
  await addTerm(`${TERMS.recall}r`, 'ends', "state = 'revoked'");
  // A server does this by itself as its tables grow.
  if (dialect === 'postgres') await exec('VACUUM ANALYZE records, search_terms');
  if (dialect === 'mariadb') await exec('ANALYZE TABLE records, search_terms');
}
