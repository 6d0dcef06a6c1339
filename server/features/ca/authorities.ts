// Opens the configured CAs and checks them against the database.
// Invariant: a CA is never created here, and never opened with a database that was used with a
// different one.

import { hash } from 'node:crypto';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import type { Store } from '../../../io/store/store.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { caPaths } from '../../ca/config.ts';
import type { CaFiles } from '../../ca/files/ca-files.ts';
import { firstSecret, readSecretFile } from '../../ca/files/cluster-secret-file.ts';
import { type KnownCa, requireSame } from '../../ca/files/database-match.ts';
import { loadIfPresent } from '../../ca/files/open.ts';
import { copyOf } from '../../ca/history/replaced-key.ts';
import type { Config } from '../../config/config.ts';
import { knownCa, missingCa } from './existing.ts';
import type { Authorities } from './issuers.ts';
import { sharedCopy } from './key-copies.ts';
import { type CaInputs, loadCa, loadForStart } from './loader.ts';
import { NextKeys } from './next-keys.ts';
import { clusterSecretFile, defaultFirst } from './settings/cas.ts';
import { startWarnings } from './start-warnings.ts';
import { readStoredCas } from './stored.ts';
import { decodeMetadata, keyCopyEntry, keyIdsEntry } from './stored-format.ts';

/** The loader's inputs on a running node. */
export interface CaSource extends CaInputs {
  readonly nextKeys: NextKeys;
  readonly secret: ClusterSecret;
}

/** Rejects with a CaError that names the fix. */
export async function openAuthorities(
  config: Config,
  store: Store,
  log: Log,
): Promise<{ readonly authorities: Map<string, OpenedCa>; readonly source: CaSource }> {
  const metadata = await store.meta();
  const local = decodeMetadata(metadata);
  const nextKeys = new NextKeys(log);
  const stored = { ...(await readStoredCas(store)), metadata, nextKeys, planned: [] };
  nextKeys.scan(config.ca, false);
  const onDisk = new Map<string, CaFiles>();
  const authorities = new Map<string, OpenedCa>();
  let secret = readSecretFile(clusterSecretFile(config), config.ca)?.secret;
  for (const ca of defaultFirst(config.ca)) {
    const nowMs = Date.now();
    const files = loadIfPresent(caPaths(ca), nowMs);
    if (files === undefined) throw missingCa(config, ca);
    const known = knownCa(config, ca.id, stored);
    requireSame(known, ca.id, caPaths(ca), files);
    onDisk.set(ca.id, files);
    secret ??= firstSecret(files.issuer.key);
    const authority = loadForStart(config, ca, onDisk, { ...stored, secret }, nowMs);
    logOpened(authority, log);
    const hasCopy = sharedCopy(ca.id, stored.files) ?? local.keyCopy(ca.id);
    if (!hasCopy && local.keyIds.has(ca.id)) warnOfOtherKey(authority, known!, log);
    authorities.set(ca.id, authority);
  }
  const source = { ...stored, secret: secret! };
  // The `cert_file` of one CA may have a CRL that revokes another.
  for (const { id } of config.ca.length > 1 ? config.ca : []) {
    authorities.set(id, rebuildAuthority(config, authorities, id, source));
  }
  for (const { id, message, fields, fix } of startWarnings(config, authorities, Date.now())) {
    log.warn('ca', message, { id, ...fields, fix });
  }
  return { authorities, source };
}

/** Applies `source` to the CAs of a running node. A CA for which that fails stays as it was. */
export function rebuildAuthorities(
  config: Config,
  authorities: Map<string, OpenedCa>,
  source: CaSource,
  log: Log,
): readonly Failure[] {
  const failures: Failure[] = [];
  for (const { id } of config.ca) {
    try {
      const opened = rebuildAuthority(config, authorities, id, source);
      authorities.set(id, opened);
      const { successors } = opened;
      const expires = new Date((successors.at(-1) ?? opened).expiresMs).toISOString();
      log.info('ca', 'CA reloaded', { id, successors: successors.length, expires });
    } catch (error) {
      log.error('ca', 'cannot reload the CA', { id, reason: String(error) });
      failures.push({
        action: `apply renewals and revocations to CA "${id}"`,
        reason: errorMessage(error),
        fix: "compare this node's CA files with the other nodes', and restart it after running",
        command: 'akamu config check',
      });
    }
  }
  return failures;
}

/** Reads no file, so that a missing one cannot keep a revoked key in use. Throws CaError. */
export function rebuildAuthority(
  config: Config,
  authorities: Authorities,
  id: string,
  source: CaSource,
): OpenedCa {
  const onDisk = new Map(
    [...authorities].flatMap(([each, { history }]) => (history ? [[each, history.loaded]] : [])),
  );
  // The stored copy may lack the key, or be sealed under an earlier secret.
  const first = copyOf(authorities.get(id)!.issuer, source.secret);
  const metadata = new Map([...source.metadata, keyCopyEntry(id, first)]);
  return loadCa(config, id, onDisk, { ...source, metadata }, Date.now());
}

/** Records the CAs' key IDs. Call after startup, as a failed start may have had the wrong CAs. */
export async function rememberAuthorities(store: Store, authorities: Authorities): Promise<void> {
  const metadata = await store.meta();
  const meta = new Map<string, string>();
  for (const [id, { keyIds }] of authorities) {
    const [name, value] = keyIdsEntry(id, keyIds);
    if (value !== metadata.get(name)) meta.set(name, value);
  }
  if (meta.size > 0) await store.commit({ records: [], forget: [], meta });
}

function logOpened({ id, formerIds, keyType, expiresMs }: OpenedCa, log: Log): void {
  const expires = new Date(expiresMs).toISOString();
  const former = formerIds.length > 0 && { former_ids: formerIds.join(' ') };
  log.info('ca', 'opened', { id, key_type: keyType, expires, ...former });
}

/** As `openssl x509 -noout -fingerprint -sha256` shows it. */
export function fingerprint(pem: string): string {
  const digest = hash('sha256', fromPem(pem)[0]!.der, 'hex');
  return digest.toUpperCase().replace(/..(?=.)/g, '$&:');
}

/** Earlier releases kept no copy of the key, so files that change during the upgrade lose it. */
function warnOfOtherKey({ id, keyIds }: OpenedCa, known: KnownCa, log: Log): void {
  const [own] = keyIds;
  if (known.keyIds.has(own!)) return;
  const message =
    'the CA has a new key: earlier EAB keys stop working, as do CRL and OCSP for earlier certificates';
  const fix = 'restore the previous files and the database, start once, then replace the files';
  log.warn('ca', message, { id, fix });
}
