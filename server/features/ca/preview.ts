// Opens a CA as the next start would, for `akamu config check`.
// Invariant: it writes and signs nothing, and never logs in to a token, which a wrong PIN can lock.
// A key that is out of reach is represented by its public half.

import type { NameConstraints } from '../../../core/lib/names/name-constraints.ts';
import { pendingPath } from '../../../io/files/durable-files.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { requireLength } from '../../../io/files/passphrase.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { sequence } from '../../../io/pki/der.ts';
import { passwordFileOf, readPassword, SET_PASSWORD } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { readExtensions } from '../../../io/pki/x509/extension-reader.ts';
import type { KeyType } from '../../../io/pki/x509/key-type.ts';
import { keyTypeOf, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { type Signer, SignerUnavailable, verifierOf } from '../../../io/pki/x509/signer.ts';
import type { Config } from '../../config/config.ts';
import { databaseName } from '../../node/store.ts';
import { knownKeyIds, plainConfig, refuseByClock } from './authorities.ts';
import { buildCa, type OpenedCa } from './authority/ca.ts';
import { isSignedBy } from './authority/chain/chain.ts';
import { constraintsIn } from './authority/chain/limits.ts';
import { nameConstraints } from './authority/chain/name-constraints.ts';
import { CaError, caPaths } from './authority/config.ts';
import type { CaFiles } from './authority/files/create.ts';
import { requireUnused } from './authority/files/database-match.ts';
import { checkedHistory, loadCa, requireNeither } from './authority/files/open.ts';
import { readCertFile } from './authority/files/read.ts';
import { readableCertificates } from './authority/history/chain-record.ts';
import { localCopy, sharedCopy } from './key-copies.ts';
import { type CaMarker, withMarker } from './marker.ts';
import type { CaConfig } from './settings/cas.ts';
import type { StoredCas } from './stored.ts';

export interface PreviewSource extends StoredCas {
  readonly metadata: ReadonlyMap<string, string>;
  readonly marker: CaMarker | undefined;
  /** Undefined if there is none, or it is out of reach. */
  readonly secret: ClusterSecret | undefined;
  readonly nextKeys: readonly Signer[];
}

/** Undefined if the start would create the CA. Throws CaError. */
export function previewFiles(
  ca: CaConfig,
  key: Signer | 'locked' | undefined,
): CaFiles | undefined {
  const paths = caPaths(ca);
  // A start completes an interrupted creation.
  const cert =
    readCertFile('cert_file', paths.cert) ??
    (key && readCertFile('cert_file', pendingPath(paths.cert)));
  const signer = key === 'locked' ? lowestKey(cert?.certificates ?? []) : key;
  if (signer && cert) return withFileName(ca, () => loadCa(paths, signer, cert));
  requireNeither(paths, signer, cert);
  return undefined;
}

/** Undefined if the start would create the CA. Throws CaError if the start would. */
export function previewCa(
  config: Config,
  ca: CaConfig,
  loaded: CaFiles | undefined,
  { files, records, metadata, marker, secret, nextKeys }: PreviewSource,
  nowMs: number,
): OpenedCa | undefined {
  const keyIds = knownKeyIds(ca.id, metadata);
  const lineage = keyIds && { database: databaseName(config.database), keyIds };
  if (loaded === undefined) {
    refuseByClock(ca, nowMs);
    const root = readCertFile('root certificate file', ca.rootCertFile)?.certificates[0];
    requireUnused(lineage, ca.id, caPaths(ca), root);
    if (!isTokenUri(ca.keyFile)) checkNewPassword(ca);
    return undefined;
  }
  const later = files.filter((file) => file.ca === ca.id);
  const hasLockedKeys = secret === undefined || ca.nextKeyFiles.some(isTokenUri);
  const history = {
    ...withMarker({ later, records, crls: files }, marker),
    secret,
    first: secret && (sharedCopy(ca.id, files) ?? localCopy(ca.id, metadata)),
    nextKeys: hasLockedKeys
      ? later.flatMap(readableCertificates).flatMap((each) => publicHalf(each) ?? [])
      : nextKeys,
  };
  const context = {
    ...history,
    nowMs,
    hasPeers: config.gossip !== undefined,
    ...(lineage && { lineage }),
  };
  const plain = plainConfig(config, ca);
  return withFileName(ca, () => buildCa(plain, checkedHistory(plain, loaded, context), history));
}

/** The name constraints that a new CA would get. */
export function plannedConstraints(ca: CaConfig): readonly NameConstraints[] {
  const extensions = readExtensions(sequence(...nameConstraints(ca.nameConstraints)), 'the CA');
  return constraintsIn({ extensions }).map(({ names }) => names);
}

function checkNewPassword(ca: CaConfig): void {
  const file = passwordFileOf(ca);
  if (file !== undefined) requireLength(readPassword(file));
  else if (ca.requireEncryptedKey)
    throw new FileError(ca.keyFile, 'needs a password', SET_PASSWORD, 'ENOKEY');
}

function withFileName<T>({ certFile }: CaConfig, read: () => T): T {
  const reading = attempt('a certificate', read);
  if (reading.ok) return reading.value;
  throw new CaError(`${certFile}: ${reading.reason}`);
}

/** The issuing key, going by the certificates alone, which may be in any order. */
function lowestKey(chain: readonly Certificate[]): Signer | undefined {
  const isParent = (upper: Certificate) =>
    chain.some((each) => each !== upper && isSignedBy(each, upper));
  const lowest = chain.find((each) => !isParent(each)) ?? chain[0];
  return lowest && publicHalf(lowest);
}

function publicHalf({ spki }: Certificate): Signer | undefined {
  const key = readPublicKey(spki);
  if (!key.ok) return undefined;
  const sign = (): never => {
    throw new SignerUnavailable('a preview cannot sign');
  };
  const verifier = verifierOf(keyTypeOf(key.value) as KeyType, key.value);
  return { ...verifier, sign, signAsync: sign, seed: () => new Uint8Array(32) };
}
