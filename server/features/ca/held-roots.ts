// Remembers the root certificates that a node has served. Clients keep their copy of a root when an
// operator reissues it in the CA's files, so a new chain must verify under the earlier ones too.
// Invariant: an entry is never changed or removed.

import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { type Authorities, everyKey } from './issuers.ts';
import { peek, readMetadata } from './stored.ts';
import { decodeMetadata, rootEntry } from './stored-format.ts';

/** The metadata for the current roots of these CAs. */
export function rootMetadata(authorities: Authorities): Map<string, string> {
  const roots = everyKey(authorities).flatMap(({ rootPem }) => rootPem ?? []);
  return new Map(roots.map(rootEntry));
}

/** The roots of all CAs in this host's database, if it has one. Rejects with a StoreError. */
export async function readHeldRoots(database: DatabaseConfig): Promise<readonly Certificate[]> {
  const metadata = (await peek(database, readMetadata)) ?? new Map();
  return decodeMetadata(metadata).roots.flatMap((pem) => parseCertificates(pem));
}
