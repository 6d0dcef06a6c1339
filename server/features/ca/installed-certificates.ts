// Remembers the certificates that have been in a node's `cert_file`. A renewal while the server is
// stopped overwrites that file, but revoking a key must cover every certificate that it has had.
// Invariant: these certificates only become known. No node serves one because of this.

import { hash } from 'node:crypto';
import type { CaFile } from '../../../core/features/ca/files.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Store } from '../../../io/store/store.ts';
import { readableCertificates } from './authority/history/chain-record.ts';
import { keyHash } from './authority/history/derive.ts';
import type { Authorities } from './issuers.ts';
import { localCopy, type ShareFile } from './key-copies.ts';

export function installedCertificates(id: string, files: readonly CaFile[]): readonly CaFile[] {
  return files.filter(({ ca, key }) => ca === sharedName(id) && key === undefined);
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
  const metadata = await store.meta();
  const found: Renewal[] = [];
  for (const { id, history } of authorities.values()) {
    if (history === undefined) continue;
    const prefix = `ca-cert/${id}/`;
    const stored = [...metadata].filter(([key]) => key.startsWith(prefix)).map(([, pem]) => pem);
    const current = toPem('CERTIFICATE', history.loaded.issuer.certificate.der);
    // Earlier releases kept only the certificate that they last started with.
    const last = localCopy(id, metadata)?.pem ?? current;
    const isKnown = history.certificates.some(({ der }) => toPem('CERTIFICATE', der) === last);
    const all = [...new Set([...stored, ...(isKnown ? [] : [last]), current])];
    const meta = new Map(all.map((pem) => [prefix + hash('sha256', pem, 'base64url'), pem]));
    if (all.length > stored.length) await store.commit({ records: [], forget: [], meta });
    found.push(...renewals(all).map((pem) => ({ id, pem })));
  }
  return found;
}

export async function shareInstalled(
  certificates: readonly Renewal[],
  share: ShareFile,
): Promise<void> {
  for (const { id, pem } of certificates) await share(sharedName(id), { pem });
}

/** Those that share their key with another. After a change of key, key-copies.ts replicates both. */
function renewals(pems: readonly string[]): readonly string[] {
  const keys = pems.map((pem) => readableCertificates({ pem }).map(keyHash).join());
  return pems.filter((_, at) => keys.filter((key) => key === keys[at]).length > 1);
}

/** No CA can have this ID, so older nodes ignore the files. */
function sharedName(id: string): string {
  return `${id}/installed`;
}
