// Opens the configured CAs and checks them against the database, before any key is generated.
// Invariant: a CA is never created silently, and never opened or created with a database that was
// used with a different one.

import { hash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import type { Store } from '../../../io/store/store.ts';
import type { Config } from '../../config/config.ts';
import { implausibleClockError } from '../../host/build-date.ts';
import { databaseName } from '../../node/store.ts';
import type { OpenedCa } from './authority/ca.ts';
import { CaError } from './authority/config.ts';
import type { CaFiles } from './authority/files/ca-files.ts';
import { firstSecret, readSecretFile } from './authority/files/cluster-secret-file.ts';
import type { KnownCa } from './authority/files/database-match.ts';
import { openCaFiles } from './authority/files/open.ts';
import { copyOf } from './authority/history/replaced-key.ts';
import { refuseSecondCa } from './existing.ts';
import type { Authorities } from './issuers.ts';
import { sharedCopy } from './key-copies.ts';
import { type CaInputs, loadCa, loadForStart } from './loader.ts';
import { NextKeys } from './next-keys.ts';
import { plainConfig } from './plain-config.ts';
import { type CaConfig, clusterSecretFile, defaultFirst } from './settings/cas.ts';
import { startWarnings } from './start-warnings.ts';
import { readStoredCas } from './stored.ts';
import { type CaMetadata, decodeMetadata, keyCopyEntry, keyIdsEntry } from './stored-format.ts';

/** The loader's inputs on a running node. */
export interface CaSource extends CaInputs {
  readonly nextKeys: NextKeys;
  readonly secret: ClusterSecret;
}

/** Whether the database has a certificate from this CA. */
export type HasIssued = (store: Store, ca: string) => Promise<boolean>;

/** Rejects with a CaError that names the fix. */
export async function openAuthorities(
  config: Config,
  store: Store,
  log: Log,
  hasIssued: HasIssued,
): Promise<{ readonly authorities: Map<string, OpenedCa>; readonly source: CaSource }> {
  const metadata = await store.meta();
  for (const ca of config.ca) refuseSecondCa(config, ca, metadata);
  const local = decodeMetadata(metadata);
  const nextKeys = new NextKeys(log);
  const stored = { ...(await readStoredCas(store)), metadata, nextKeys, planned: [] };
  nextKeys.scan(config.ca, false);
  const onDisk = new Map<string, CaFiles>();
  const authorities = new Map<string, OpenedCa>();
  let secret = readSecretFile(clusterSecretFile(config), config.ca)?.secret;
  // Each CA is checked before the next one may be created.
  for (const ca of defaultFirst(config.ca)) {
    const keyIds = knownKeyIds(ca.id, local) ?? (await forgottenKeyIds(ca, store, hasIssued));
    const knownCa = keyIds && { database: databaseName(config.database), keyIds };
    const nowMs = Date.now();
    refuseByClock(ca, nowMs);
    const files = openCaFiles(plainConfig(config, ca), { nowMs, random, knownCa });
    onDisk.set(ca.id, files);
    secret ??= firstSecret(files.issuer.key);
    const authority = loadForStart(config, ca, onDisk, { ...stored, secret }, nowMs);
    logOpened(config, ca, authority, log);
    const hasCopy = sharedCopy(ca.id, stored.files) ?? local.keyCopy(ca.id);
    if (!hasCopy) warnOfOtherKey(authority, knownCa, log);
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

export function knownKeyIds(id: string, local: CaMetadata): ReadonlySet<string> | undefined {
  const keyIds = local.keyIds.get(id);
  return keyIds && new Set(keyIds);
}

/**
 * For a CA with no files and no metadata entry: an empty set if the database has certificates from
 * it, perhaps from other nodes. This scan happens only once in a CA's life.
 */
async function forgottenKeyIds(
  { id, keyFile, certFile }: CaConfig,
  store: Store,
  hasIssued: HasIssued,
): Promise<ReadonlySet<string> | undefined> {
  if (existsSync(keyFile) || existsSync(certFile)) return undefined;
  return (await hasIssued(store, id)) ? new Set() : undefined;
}

function logOpened(config: Config, ca: CaConfig, authority: OpenedCa, log: Log): void {
  const { id, formerIds, keyType, expiresMs, created, rootPem } = authority;
  if (created !== undefined) {
    const root_sha256 = rootPem && fingerprint(rootPem);
    // The first node of a cluster is expected to create the CA. On any other, it may be a mistake.
    const isFounder = config.gossip?.discovery === true && config.gossip.peers.length === 0;
    log[isFounder ? 'info' : 'warn']('ca', `created ${created}`, {
      id,
      root_sha256,
      file: ca.certFile,
    });
  }
  const expires = new Date(expiresMs).toISOString();
  const former = formerIds.length > 0 && { former_ids: formerIds.join(' ') };
  log.info('ca', 'opened', { id, key_type: keyType, expires, ...former });
}

/** A CA created while the clock is years behind would already have expired. */
export function refuseByClock({ id, keyFile, certFile }: CaConfig, nowMs: number): void {
  if (existsSync(keyFile) || existsSync(certFile)) return;
  const reason = implausibleClockError(nowMs);
  if (reason === undefined) return;
  throw new CaError({
    problem: `cannot create CA "${id}": ${reason}`,
    fix: 'set the clock, then start again',
  });
}

function random(length: number): Uint8Array {
  return new Uint8Array(randomBytes(length));
}

/** As `openssl x509 -noout -fingerprint -sha256` shows it. */
export function fingerprint(pem: string): string {
  const digest = hash('sha256', fromPem(pem)[0]!.der, 'hex');
  return digest.toUpperCase().replace(/..(?=.)/g, '$&:');
}

/** Earlier releases kept no copy of the key, so files that change during the upgrade lose it. */
function warnOfOtherKey({ id, keyIds }: OpenedCa, knownCa: KnownCa | undefined, log: Log): void {
  const [own] = keyIds;
  if (knownCa === undefined || knownCa.keyIds.size === 0 || knownCa.keyIds.has(own!)) return;
  const message =
    'the CA has a new key: earlier EAB keys stop working, as do CRL and OCSP for earlier certificates';
  const fix = 'restore the previous files and the database, start once, then replace the files';
  log.warn('ca', message, { id, fix });
}
