// Stores the copies that let a CA outlive the replacement of its files (authority/history/replaced-key.ts).
// Invariant: while a CA's files hold its first key, the copy of that key stays on this node.

import type { CaFile } from '../../../core/features/ca/files.ts';
import type { Log } from '../../../io/log.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Batch, Store } from '../../../io/store/store.ts';
import type { KeyCopy } from './authority/files/create.ts';
import { readableCertificates } from './authority/history/chain-record.ts';
import { copyOf } from './authority/history/replaced-key.ts';
import type { ShareFile } from './file-sharer.ts';
import type { Authorities } from './issuers.ts';
import { weakerProtection } from './key-protection.ts';
import type { CaConfig } from './settings/cas.ts';

/** The metadata entry `ca-key/ID` holds this node's copy, as JSON. */
const LOCAL = 'ca-key/';
/** Set while the database's files may still contain a deleted copy, so that a crash cannot leave it. */
const ERASURE_DUE = 'ca-key-erasure-due';

/** The copy that a node has shared, if any. The database may hold other text under its name. */
export function sharedCopy(id: string, files: readonly CaFile[]): CaFile | undefined {
  return files
    .filter(({ ca, key }) => ca === sharedName(id) && key !== undefined)
    .sort((a, b) => a.atMs - b.atMs)
    .find((file) => readableCertificates(file).length > 0);
}

export function localCopy(id: string, meta: ReadonlyMap<string, string>): KeyCopy | undefined {
  const text = meta.get(LOCAL + id);
  return text === undefined ? undefined : JSON.parse(text);
}

export function idsWithLocalCopy(meta: ReadonlyMap<string, string>): readonly string[] {
  const names = [...meta.keys()].filter((name) => name.startsWith(LOCAL));
  return names.map((name) => name.slice(LOCAL.length));
}

/** The metadata with `copy` as this node's copy for the CA `id`. */
export function withLocalCopy(
  meta: ReadonlyMap<string, string>,
  id: string,
  copy: KeyCopy,
): ReadonlyMap<string, string> {
  return new Map(meta).set(LOCAL + id, JSON.stringify(copy));
}

/** The metadata with this node's copies. It omits a key that is in a token, or that a copy would weaken. */
export function localCopies(
  cas: readonly CaConfig[],
  authorities: Authorities,
  secret: ClusterSecret,
): Map<string, string> {
  const copies = cas.flatMap(({ id }) => {
    const { issuer, formerIds } = authorities.get(id)!;
    const copy = copyOf(issuer, secret);
    const text = JSON.stringify(weakerProtection(cas, id, secret) ? { pem: copy.pem } : copy);
    // A copy under a former ID must not keep a key that this one omits.
    return [id, ...formerIds].map((each) => [LOCAL + each, text] as const);
  });
  return new Map(copies);
}

/** Stores the result of `localCopies`, and erases from SQLite's files any key that it now omits. */
export async function saveCopies(
  store: Store,
  copies: ReadonlyMap<string, string>,
  log: Log,
): Promise<void> {
  const commit = (meta: Batch['meta']) => store.commit({ records: [], forget: [], meta });
  const before = await store.meta();
  const dropsKey = idsWithLocalCopy(copies).some(
    (id) => localCopy(id, before)?.key && !localCopy(id, copies)?.key,
  );
  if (!store.vacuum || !(dropsKey || before.has(ERASURE_DUE))) return commit(copies);
  await commit(new Map([...copies, [ERASURE_DUE, 'true']]));
  log.info('ca', 'rewriting the database to erase its copy of a CA key');
  try {
    await store.vacuum();
  } catch (error) {
    return log.warn('ca', 'cannot erase the copy of a CA key from the database files', {
      reason: (error as Error).message,
      fix: 'close other SQLite clients, free up space next to the database and in TMPDIR, and restart',
    });
  }
  await commit(new Map([[ERASURE_DUE, null]]));
}

/**
 * Replicates both keys of a CA whose files were replaced. Also replicates a revoked certificate, so
 * that its key stays revoked if `cert_file` is overwritten. It is idempotent.
 */
export async function shareCopies(
  authorities: Authorities,
  share: ShareFile,
  log: Log,
  mayShareKeys: boolean,
): Promise<void> {
  for (const { id, history, revocation } of authorities.values()) {
    if (history === undefined) continue;
    const { loaded, replacement, records } = history;
    const { serial, der } = loaded.issuer.certificate;
    if (revocation?.serial === serial) await share(id, { pem: toPem('CERTIFICATE', der) });
    if (replacement === undefined || !mayShareKeys) continue;
    await share(sharedName(id), replacement.first);
    if (replacement.next === undefined) continue;
    const isNext = ({ key }: { key: string }) => key === loaded.issuer.key.publicKey.spkiHash;
    const issuers = records.issuers.filter(isNext);
    const chains = records.chains.filter(isNext);
    if (!(await share(id, replacement.next, { issuers, chains, revocations: [] }))) continue;
    const message =
      'found a new intermediate, which takes over in two minutes; the previous one keeps ' +
      'serving its CRL and OCSP';
    log.info('ca', message, { id });
  }
}

/** No CA can have this ID, so older nodes ignore the file. */
function sharedName(id: string): string {
  return `${id}/first`;
}
