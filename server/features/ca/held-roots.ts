// Remembers the root certificates that a node has served. Clients keep their copy of a root when an
// operator reissues it in the CA's files, so a new chain must verify under the earlier ones too.
// Invariant: an entry is never changed or removed.

import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { openReader } from '../../node/store.ts';
import { parseCertificates } from './authority/checks.ts';
import type { Authorities } from './issuers.ts';

/** The metadata entry `ca-root/HASH` holds one certificate in PEM. */
const PREFIX = 'ca-root/';

/** The metadata for the current roots of these CAs. */
export function rootMetadata(authorities: Authorities): Map<string, string> {
  const issuers = [...authorities.values()].flatMap((ca) => [ca, ...ca.successors]);
  const roots = issuers.flatMap(({ rootPem }) => rootPem ?? []);
  return new Map(roots.map((pem) => [PREFIX + hash('sha256', pem, 'base64url'), pem]));
}

/** The roots of all CAs in this host's database, if it has one. Rejects with a StoreError. */
export async function readHeldRoots(database: DatabaseConfig): Promise<readonly Certificate[]> {
  const target = parseDatabaseUrl(database.url);
  if (target?.kind === 'memory' || (target?.kind === 'sqlite' && !existsSync(target.path))) {
    return [];
  }
  const reader = openReader(database);
  try {
    const rows = await reader.rows(`SELECT value FROM meta WHERE meta.key LIKE '${PREFIX}%'`);
    return rows.flatMap(([pem]) => parseCertificates(String(pem)));
  } finally {
    await reader.close();
  }
}
