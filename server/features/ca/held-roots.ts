// Remembers the root certificates that a node has served. Clients keep their copy of a root when an
// operator reissues it in the CA's files, so a new chain must verify under the earlier ones too.
// Invariant: an entry is never changed or removed.

import { hash } from 'node:crypto';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { parseCertificates } from './authority/files/read.ts';
import type { Authorities } from './issuers.ts';
import { peek } from './stored.ts';

/** The metadata entry `ca-root/HASH` holds one certificate in PEM. */
const PREFIX = 'ca-root/';

/** The metadata for the current roots of these CAs. */
export function rootMetadata(authorities: Authorities): Map<string, string> {
  const issuers = [...authorities.values()].flatMap(withSuccessors);
  const roots = issuers.flatMap(({ rootPem }) => rootPem ?? []);
  return new Map(roots.map((pem) => [PREFIX + hash('sha256', pem, 'base64url'), pem]));
}

/** The roots of all CAs in this host's database, if it has one. Rejects with a StoreError. */
export async function readHeldRoots(database: DatabaseConfig): Promise<readonly Certificate[]> {
  // MariaDB accepts the reserved word `key` only after a table name.
  const sql = `SELECT value FROM meta WHERE meta.key LIKE '${PREFIX}%'`;
  const rows = await peek(database, (reader) => reader.rows(sql));
  return rows?.flatMap(([pem]) => parseCertificates(String(pem))) ?? [];
}
