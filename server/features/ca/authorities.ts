// Opens the configured CAs and checks them against the database, before any key is generated.
// Invariant: a CA is never created silently, and never opened or created with a database that was
// used with a different one.

import { hash, randomBytes } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { toHex } from '../../../core/lib/bytes.ts';
import { chainConstraintError } from '../../../core/lib/names/name-constraints.ts';
import type { Log } from '../../../io/log.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { readAnyPrivateKey } from '../../../io/pki/credentials.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { passwordFileOf } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { MAX_NAME_PART } from '../../../io/pki/x509/name.ts';
import type { Store } from '../../../io/store/store.ts';
import type { Config } from '../../config/config.ts';
import { implausibleClockError } from '../../host/build-date.ts';
import { databaseName } from '../../node/store.ts';
import { caAddresses, hostOf, successorAddresses } from './addresses.ts';
import { buildCa, type CertificateAuthority, type OpenedCa, openCa } from './authority/ca.ts';
import { firstSecret, readSecretFile } from './authority/cluster-secret-file.ts';
import { CaError, type CaConfig as PlainCaConfig } from './authority/config.ts';
import type { CaHistory, KeyCopy } from './authority/create.ts';
import type { Lineage } from './authority/database-match.ts';
import { crlsIn } from './authority/derive.ts';
import { copyOf, withHistory } from './authority/replaced-key.ts';
import type { Authorities } from './issuers.ts';
import { localCopy, sharedCopy } from './key-copies.ts';
import { weakerProtection } from './key-protection.ts';
import { NextKeys } from './next-keys.ts';
import { type CaConfig, clusterSecretFile, defaultFirst } from './settings/cas.ts';
import { readStoredCas, type StoredCas } from './stored.ts';

/** The metadata entry `ca/ID` holds a CA's key IDs, separated by spaces. */
const METADATA_PREFIX = 'ca/';

/** What the CAs are opened with, besides their own files. */
export interface CaSource extends StoredCas {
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
  const stored = { ...(await readStoredCas(store)), nextKeys: new NextKeys(log) };
  stored.nextKeys.scan(config.ca, false);
  const authorities = new Map<string, OpenedCa>();
  let secret = readSecretFile(clusterSecretFile(config), config.ca)?.secret;
  for (const ca of defaultFirst(config.ca)) {
    const keyIds =
      keyIdsIn(metadata.get(METADATA_PREFIX + ca.id)) ??
      (await forgottenKeyIds(ca, store, hasIssued));
    const lineage = keyIds && { database: databaseName(config.database), keyIds };
    const history = { ...historyOf(ca.id, stored, localCopy(ca.id, metadata)), secret };
    const authority = openOne(config, ca, history, lineage, log);
    if (history.first === undefined) warnOfOtherKey(authority, lineage, log);
    secret ??= firstSecret(authority.issuer.key);
    refuseReplacedKey(config, ca, authority, { ...stored, secret });
    warnOfLimits(authority, certifiedUrl(config, ca.id), log);
    authorities.set(ca.id, authority);
  }
  warnOfNames(authorities, log);
  const source = { ...stored, secret: secret! };
  // The `cert_file` of one CA may have a CRL that revokes another.
  for (const { id } of config.ca.length > 1 ? config.ca : []) {
    authorities.set(id, rebuildAuthority(config, authorities, id, source));
  }
  return { authorities, source };
}

/** Applies `source` to the CAs of a running node. A CA for which that fails stays as it was. */
export function rebuildAuthorities(
  config: Config,
  authorities: Map<string, OpenedCa>,
  source: CaSource,
  log: Log,
): void {
  for (const { id } of config.ca) {
    try {
      const opened = rebuildAuthority(config, authorities, id, source);
      authorities.set(id, opened);
      const { successors } = opened;
      const expires = new Date((successors.at(-1) ?? opened).expiresMs).toISOString();
      log.info('ca', 'CA reloaded', { id, successors: successors.length, expires });
    } catch (error) {
      log.error('ca', 'cannot reload the CA', { id, reason: String(error) });
    }
  }
}

/** Reads no file, so that a missing one cannot keep a revoked key in use. Throws CaError. */
export function rebuildAuthority(
  config: Config,
  authorities: Authorities,
  id: string,
  source: CaSource,
): OpenedCa {
  const ca = plainConfig(config, config.ca.find((each) => each.id === id)!);
  const { issuer, history: before } = authorities.get(id)!;
  const { files, secret } = source;
  const onDisk = [...authorities.values()].flatMap((each) =>
    each.history ? crlsIn(each.history.loaded) : [],
  );
  const history = {
    ...historyOf(id, source, copyOf(issuer, secret)),
    secret,
    crls: [...files, ...onDisk],
  };
  return buildCa(ca, withHistory(before!.loaded, ca, history, Date.now()), history);
}

/** Records the CAs' key IDs. Call after startup, as a failed start may have had the wrong CAs. */
export async function rememberAuthorities(store: Store, authorities: Authorities): Promise<void> {
  const metadata = await store.meta();
  const meta = new Map<string, string>();
  for (const [id, { keyIds }] of authorities) {
    const stored = [...keyIds].sort().join(' ');
    if (stored !== metadata.get(METADATA_PREFIX + id)) meta.set(METADATA_PREFIX + id, stored);
  }
  if (meta.size > 0) await store.commit({ records: [], forget: [], meta });
}

function historyOf(
  id: string,
  { files, records, nextKeys }: Omit<CaSource, 'secret'>,
  ownCopy: KeyCopy | undefined,
): CaHistory {
  const later = files.filter((file) => file.ca === id);
  const first = sharedCopy(id, files) ?? ownCopy;
  return { later, records, crls: files, nextKeys: nextKeys.of(id), first };
}

/** After the files are replaced, other nodes could get both keys only through the database. */
function refuseReplacedKey(
  config: Config,
  { id, certFile }: CaConfig,
  { history }: OpenedCa,
  { files, secret }: CaSource,
): void {
  const replacement = history?.replacement;
  if (replacement === undefined || (!replacement.next && sharedCopy(id, files))) return;
  const weaker = weakerProtection(config.ca, id, secret);
  const obstacle =
    (config.server.forbidKeyReplication && 'forbid_key_replication is set') ||
    (weaker?.isPlain && weaker.message);
  if (!obstacle) return;
  throw new CaError(
    `${certFile} has a new key, and ${obstacle}. Put the previous files back, ` +
      'add the new key to next_key_files, and install its certificate with akamu ca import',
  );
}

function keyIdsIn(stored: string | undefined): ReadonlySet<string> | undefined {
  return stored === undefined ? undefined : new Set(stored.split(' '));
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

function openOne(
  config: Config,
  ca: CaConfig,
  history: CaHistory,
  lineage: Lineage | undefined,
  log: Log,
): OpenedCa {
  refuseByClock(ca, Date.now());
  const authority = open(config, ca, history, lineage);
  const { id, keyType, expiresMs, created, rootPem } = authority;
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
  log.info('ca', 'opened', { id, key_type: keyType, expires: new Date(expiresMs).toISOString() });
  for (const { message, fix } of authority.warnings(Date.now())) {
    log.warn('ca', message, { id, file: ca.certFile, fix });
  }
  if (!isTokenUri(ca.keyFile)) warnOfKeyFile(ca, log);
  return authority;
}

function warnOfKeyFile(ca: CaConfig, log: Log): void {
  if (readAnyPrivateKey(ca.keyFile).isEncrypted) return;
  if (passwordFileOf(ca) !== undefined) {
    const fix = `akamu ca encrypt --ca ${ca.id}`;
    log.warn('ca', 'a password is configured, but the key file is not encrypted', {
      file: ca.keyFile,
      fix,
    });
  }
  if ((statSync(ca.keyFile).mode & 0o077) !== 0) {
    log.warn('ca', 'the key file is readable by other users; chmod it to 600', {
      file: ca.keyFile,
    });
  }
}

/** A CA created while the clock is years behind would already have expired. */
export function refuseByClock({ id, keyFile, certFile }: CaConfig, nowMs: number): void {
  if (existsSync(keyFile) || existsSync(certFile)) return;
  const reason = implausibleClockError(nowMs);
  if (reason === undefined) return;
  throw new CaError(`cannot create CA "${id}": ${reason}; set the clock, then start again`);
}

function open(config: Config, ca: CaConfig, history: CaHistory, lineage?: Lineage): OpenedCa {
  return openCa(plainConfig(config, ca), {
    nowMs: Date.now(),
    hasPeers: config.gossip !== undefined,
    random: (length) => new Uint8Array(randomBytes(length)),
    ...history,
    ...(lineage && { lineage }),
  });
}

/** As `openssl x509 -noout -fingerprint -sha256` shows it. */
export function fingerprint(pem: string): string {
  const digest = hash('sha256', fromPem(pem)[0]!.der, 'hex');
  return digest.toUpperCase().replace(/..(?=.)/g, '$&:');
}

/** `ownUrl`: our own listener's URL, if this CA issues its certificate. */
function warnOfLimits(
  { id, limits }: CertificateAuthority,
  ownUrl: string | undefined,
  log: Log,
): void {
  if (!limits.allowsPurpose('serverAuth')) {
    const fix = 'reissue it without extendedKeyUsage, or with serverAuth';
    log.warn(
      'ca',
      'the CA certificate does not allow TLS server certificates; all orders will be rejected',
      {
        id,
        fix,
      },
    );
  }
  const reason = ownUrl && chainConstraintError(limits.names, hostOf(ownUrl));
  if (reason === undefined || reason === '') return;
  const fix =
    'set [tls] cert_file and key_file to a certificate from another CA, ' +
    'or change the host in base_url';
  log.warn('ca', "clients will reject this server's certificate", { id, reason, fix });
}

/** Earlier releases kept no copy of the key, so files that change during the upgrade lose it. */
function warnOfOtherKey({ id, keyIds }: OpenedCa, lineage: Lineage | undefined, log: Log): void {
  const [own] = keyIds;
  if (lineage === undefined || lineage.keyIds.size === 0 || lineage.keyIds.has(own!)) return;
  const message =
    'the CA has a new key: earlier EAB keys stop working, as do CRL and OCSP for earlier certificates';
  const fix = 'restore the previous files and the database, start once, then replace the files';
  log.warn('ca', message, { id, fix });
}

/** GnuTLS accepts a revoked certificate if it also has the CRL of another CA with that name. */
function warnOfNames(authorities: Authorities, log: Log): void {
  const ids = new Map<string, string>();
  for (const [id, { issuer, successors }] of authorities) {
    const name = toHex((successors.at(-1)?.issuer ?? issuer).certificate.subject);
    const other = ids.get(name);
    ids.set(name, id);
    if (other === undefined) continue;
    const fix = `akamu ca renew --new-key --ca ${id}`;
    log.warn('ca', 'two CAs have the same name, so some clients will confuse their CRLs', {
      ...{ id, other, fix },
    });
  }
}

/** `base_url`, if this CA issues the server's own certificate. */
export function certifiedUrl({ tls, ca, baseUrl }: Config, id: string): string | undefined {
  const isDefault = ca.some((each) => each.id === id && each.isDefault);
  return isDefault && tls.enabled && tls.certFile === undefined ? baseUrl : undefined;
}

/** The settings with which a CA's files are opened. */
export function plainConfig(config: Config, ca: CaConfig): PlainCaConfig {
  const { crlUrl: _, ocspUrl, ...rest } = ca;
  return {
    ...rest,
    commonName: ownName(config, ca),
    ...caAddresses(config, ca),
    ...(ocspUrl !== undefined && { ocspUrl }),
    successorAddresses: (id) => successorAddresses(config, ca, id),
  };
}

/** A CRL covers all certificates with its issuer name (RFC 5280 §5), so names must be unique. */
function ownName({ ca: all }: Config, { id, commonName, organization }: CaConfig): string {
  const alike = all.filter((one) => {
    return one.commonName === commonName && one.organization === organization;
  });
  const first = alike.find(({ isDefault }) => isDefault) ?? alike[0];
  if (first === undefined || first.id === id) return commonName;
  const remaining = Math.max(0, MAX_NAME_PART - id.length - 1);
  return `${commonName.slice(0, remaining)} ${id}`.trim().slice(0, MAX_NAME_PART);
}
