// Stores the copies that let a CA outlive the replacement of its files (server/ca/history/replaced-key.ts).
// Invariant: while a CA's files hold its first key, the copy of that key stays on this node.

import type { CaFile } from '../../../core/features/ca/files.ts';
import type { Log } from '../../../io/log.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Batch, Store } from '../../../io/store/store.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import { copyOf } from '../../ca/history/replaced-key.ts';
import type { ShareFile } from './file-sharer.ts';
import type { Authorities } from './issuers.ts';
import { weakerProtection } from './key-protection.ts';
import type { CaConfig } from './settings/cas.ts';
import { decodeMetadata, ERASURE_DUE, keyCopyEntry, pseudoId } from './stored-format.ts';

/** The copy that a node has shared, if any. The database may hold other text under its name. */
export function sharedCopy(id: string, files: readonly CaFile[]): CaFile | undefined {
  return files
    .filter(({ ca, key }) => ca === pseudoId(id, 'first') && key !== undefined)
    .sort((a, b) => a.atMs - b.atMs)
    .find((file) => readableCertificates(file).length > 0);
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
    const kept = weakerProtection(cas, id, secret) ? { pem: copy.pem } : copy;
    // A copy under a former ID must not keep a key that this one omits.
    return [id, ...formerIds].map((each) => keyCopyEntry(each, kept));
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
  const metadata = await store.meta();
  const before = decodeMetadata(metadata);
  const after = decodeMetadata(copies);
  const dropsKey = after.idsWithKeyCopy.some(
    (id) => before.keyCopy(id)?.key && !after.keyCopy(id)?.key,
  );
  if (!store.vacuum || !(dropsKey || metadata.has(ERASURE_DUE))) return commit(copies);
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
    await share(pseudoId(id, 'first'), replacement.first);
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
