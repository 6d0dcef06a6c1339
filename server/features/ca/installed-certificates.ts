// Remembers the certificates that have been in a node's `cert_file`. A renewal while the server is
// stopped overwrites that file, but revoking a key must cover every certificate that it has had.
// Likewise, clients keep their copy of a reissued root, so a new chain must verify under it too.
// Invariant: these certificates only become known, and are never forgotten. No node serves one
// because of this.

import type { CaFile } from '../../../core/features/ca/files.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { Store } from '../../../io/store/store.ts';
import type { LaterFile } from '../../ca/files/ca-files.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import { keyHash } from '../../ca/history/derive.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import type { ShareFile } from './file-sharer.ts';
import { type Authorities, everyKey } from './issuers.ts';
import { filesUnder, peek, readMetadata } from './stored.ts';
import {
  type CaMetadata,
  certificateEntry,
  decodeMetadata,
  pseudoId,
  rootEntry,
} from './stored-format.ts';

/**
 * The replicated certificates, and those that the start will replicate because `current` has
 * overwritten them. `ids` are all of the CA's. Each certificate has the earliest time under any of
 * them, which ends the period in which the one before it was served.
 */
export function installedCertificates(
  ids: readonly string[],
  current: Certificate,
  files: readonly CaFile[],
  local: CaMetadata,
  nowMs: number,
): readonly LaterFile[] {
  const names = ids.map((id) => pseudoId(id, 'installed'));
  const certificates = files.filter(({ key }) => key === undefined);
  const shared = filesUnder(names, certificates).toSorted((a, b) => a.atMs - b.atMs);
  const overwritten = ids
    .flatMap((id) => local.certificates.get(id) ?? [])
    .filter((pem) => {
      const [earlier] = readableCertificates({ pem });
      if (earlier === undefined) return false;
      return equalBytes(earlier.spki, current.spki) && !equalBytes(earlier.der, current.der);
    });
  const unshared = [...new Set(overwritten)].filter((pem) =>
    shared.every((file) => file.pem !== pem),
  );
  return [...shared, ...unshared.map((pem) => ({ pem, atMs: nowMs }))];
}

/** One of several certificates that a CA's key has had. */
export interface Renewal {
  readonly id: string;
  readonly pem: string;
}

/** Returns the certificates to replicate. Call it before `localCopies` are saved. */
export async function rememberInstalled(
  store: Store,
  authorities: Authorities,
): Promise<Renewal[]> {
  const local = decodeMetadata(await store.meta());
  const found: Renewal[] = [];
  for (const { id, history } of authorities.values()) {
    if (history === undefined) continue;
    const stored = local.certificates.get(id) ?? [];
    const current = toPem('CERTIFICATE', history.loaded.issuer.certificate.der);
    // Earlier releases kept only the certificate that they last started with.
    const last = local.keyCopy(id)?.pem ?? current;
    const isKnown = history.certificates.some(({ der }) => toPem('CERTIFICATE', der) === last);
    const all = [...new Set([...stored, ...(isKnown ? [] : [last]), current])];
    const meta = new Map(all.map((pem) => certificateEntry(id, pem)));
    if (all.length > stored.length) await store.commit({ records: [], forget: [], meta });
    found.push(...renewals(all).map((pem) => ({ id, pem })));
  }
  return found;
}

/** Replicates those that are not among the `stored` files. */
export async function shareInstalled(
  certificates: readonly Renewal[],
  stored: readonly CaFile[],
  share: ShareFile,
): Promise<void> {
  for (const { id, pem } of certificates) {
    const name = pseudoId(id, 'installed');
    if (!stored.some((file) => file.ca === name && file.pem === pem)) await share(name, { pem });
  }
}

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

/** Those that share their key with another. After a change of key, key-copies.ts replicates both. */
function renewals(pems: readonly string[]): readonly string[] {
  const keys = pems.map((pem) => readableCertificates({ pem }).map(keyHash).join());
  return pems.filter((_, at) => keys.filter((key) => key === keys[at]).length > 1);
}
