// Creates a CA on first start: a root, an issuing intermediate, and their four files.
// Invariant: the certificate file is renamed into place last, so a CA exists completely or not at
// all. An existing root is reused.

import { errorCode } from '../../../../../core/lib/errors.ts';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../../../core/lib/time.ts';
import {
  dropPending,
  type NewFile,
  pendingPath,
  readIfPresent,
  settle,
  writePending,
} from '../../../../../io/files/durable-files.ts';
import { toPem } from '../../../../../io/pki/pem.ts';
import { createSigner } from '../../../../../io/pki/signer/open.ts';
import { isTokenUri } from '../../../../../io/pki/signer/token-uri.ts';
import { signCertificate } from '../../../../../io/pki/x509/certificate.ts';
import { type Issuer, makeIssuer } from '../../../../../io/pki/x509/issuer.ts';
import { encodeName, MAX_NAME_PART } from '../../../../../io/pki/x509/name.ts';
import type { Signer } from '../../../../../io/pki/x509/signer.ts';
import { CRL_LABEL, signRootCrl } from '../chain/root-crl.ts';
import { validFirst } from '../chain/valid-first.ts';
import { isOwnRoot } from '../changes/reissue.ts';
import { type AuthorityConfig, CaError, type CaPaths } from '../config.ts';
import { crlsInPem } from '../history/crl-files.ts';
import type { Addresses } from '../leaves/leaf-policy.ts';
import {
  type CaPlanParts,
  floorToSecond,
  planIntermediate,
  planRoot,
  positiveSerial,
} from '../profile.ts';
import type { CaContext, CaFiles } from './ca-files.ts';
import { requireUnused } from './database-match.ts';
import { checkIssuing, matchIssuer, openKey, readCertFile } from './read.ts';

const CREATED = {
  intermediate: 'a new intermediate CA under the existing root CA',
  foreignRoot:
    'a new intermediate CA under the existing root CA, but no CRL for that root; add its latest ' +
    'with akamu ca import FILE, or sign its first with akamu ca root-list',
  rootCertificate: 'a new root certificate for the existing root key, and an intermediate CA',
  root: 'a new root CA and intermediate CA',
} as const;
const DAYS_PER_YEAR = 365.25;

/**
 * Creates the CA. The pending key file is the lock: returns undefined if another process holds it
 * or finished first. Throws CaError if the existing root is unusable or another CA existed before.
 */
export function createCa(
  config: AuthorityConfig,
  paths: CaPaths,
  caContext: CaContext,
  keyInToken?: Signer,
): CaFiles | undefined {
  const root = readCertFile('root certificate file', paths.rootCert)?.certificates[0];
  requireUnused(caContext.knownCa, config.id, paths, root);
  if (paths.key === paths.cert) {
    throw new CaError({
      problem: `key_file and cert_file both point to ${paths.key}, which is missing`,
      fix: 'restore it, or set two separate files to create a new CA',
    });
  }
  const lockFile = lockPath(paths);
  if (readIfPresent(pendingPath(lockFile)) !== undefined) return undefined;
  const newKey = () => createSigner(paths.key, config.keyType, paths, caContext.random);
  // A key in a token outlasts a failed start, so it is generated as late as possible.
  const inFile = isTokenUri(paths.key) ? undefined : newKey();
  if (!lock({ path: lockFile, content: inFile?.content ?? '', mode: 0o600 })) return undefined;
  try {
    if (readIfPresent(lockFile) === undefined && readIfPresent(paths.cert) === undefined) {
      return writeCa(config, paths, caContext, () => keyInToken ?? (inFile ?? newKey()).key);
    }
    dropPending(lockFile);
    return undefined;
  } catch (error) {
    dropPending(lockFile);
    throw error;
  }
}

export function creationInProgress(paths: CaPaths): CaError {
  const pending = pendingPath(lockPath(paths));
  return new CaError({
    problem: `${pending} exists: another process is creating this CA or was interrupted`,
    fix: `if no other process is running, delete ${pending} and start again`,
  });
}

/** The path whose pending file is the lock. */
function lockPath({ key, cert }: CaPaths): string {
  return isTokenUri(key) ? `${cert}.lock` : key;
}

function lock(file: NewFile): boolean {
  try {
    writePending(file);
    return true;
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

function writeCa(
  config: AuthorityConfig,
  paths: CaPaths,
  caContext: CaContext,
  newKey: () => Signer,
): CaFiles {
  const { root, files: rootFiles, created, crls = [] } = openRoot(config, paths, caContext);
  const key = newKey();
  const parts = caParts(config, caContext, config.commonName, key);
  const der = signCertificate(planIntermediate(parts, root, rootAddresses(config)), root.key);
  // An empty CRL would undo what another tool's root has revoked.
  const lists = isOwnRoot(root) ? [signRootCrl(root, caContext.nowMs)] : [];
  const content =
    toPem('CERTIFICATE', der) +
    toPem('CERTIFICATE', root.certificate.der) +
    lists.map((list) => toPem(CRL_LABEL, list)).join('');
  for (const file of [...rootFiles, { path: paths.cert, content, mode: 0o644 }]) {
    dropPending(file.path);
    writePending(file);
  }
  for (const { path } of rootFiles) settle(path);
  if (isTokenUri(paths.key)) dropPending(lockPath(paths));
  else settle(paths.key);
  settle(paths.cert);
  return {
    issuer: makeIssuer(key, der),
    parents: [root.certificate],
    crls: [...lists, ...crls],
    created,
  };
}

/** The root's URLs, for the issuing certificate. */
export function rootAddresses({ rootCrlUrl, rootUrl }: AuthorityConfig): Addresses {
  return {
    ...(rootCrlUrl !== undefined && { crlUrl: rootCrlUrl }),
    ...(rootUrl !== undefined && { issuerUrl: rootUrl }),
  };
}

/** The existing root, or a new one with the files to write for it (key first). */
function openRoot(
  config: AuthorityConfig,
  paths: CaPaths,
  caContext: CaContext,
): { root: Issuer; files: readonly NewFile[]; created: string; crls?: readonly Uint8Array[] } {
  const rootKey = openKey('root key file', paths.rootKey, paths);
  const file = readCertFile('root certificate file', paths.rootCert);
  if (rootKey !== undefined && file !== undefined) {
    const roots = validFirst(file.certificates, caContext.nowMs);
    const root = matchIssuer(rootKey, roots, paths.rootKey, paths.rootCert);
    checkIssuing(root.certificate, paths.rootCert, caContext.nowMs);
    const created = isOwnRoot(root) ? CREATED.intermediate : CREATED.foreignRoot;
    return { root, files: [], created, crls: crlsInPem(file.pem) };
  }
  if (file !== undefined) {
    throw new CaError({
      problem:
        `cannot create the intermediate ${paths.cert}, because the key for the root ` +
        `certificate ${paths.rootCert} is missing`,
      fix:
        `restore it as ${paths.rootKey}, or set key_file and cert_file to another folder to ` +
        'create a new root CA',
    });
  }
  const { key, content } = rootKey
    ? { key: rootKey, content: undefined }
    : createSigner(paths.rootKey, config.keyType, paths, caContext.random);
  const parts = caParts(config, caContext, rootName(config), key);
  // The root must outlive the issuing certificate so that it can renew it.
  const notAfterMs = parts.notAfterMs + lifetimeMs(config);
  const der = signCertificate(planRoot({ ...parts, notAfterMs }), key);
  const certFile = { path: paths.rootCert, content: toPem('CERTIFICATE', der), mode: 0o644 };
  const files =
    content === undefined ? [certFile] : [{ path: paths.rootKey, content, mode: 0o600 }, certFile];
  return {
    root: makeIssuer(key, der),
    files,
    created: rootKey ? CREATED.rootCertificate : CREATED.root,
  };
}

/** The lifetime of CA certificates. Both bounds are inclusive (RFC 5280 §4.1.2.5). */
export function lifetimeMs({ caValidityYears }: AuthorityConfig): number {
  return Math.round(caValidityYears * DAYS_PER_YEAR) * DAY_MS - 1000;
}

function rootName({ commonName }: AuthorityConfig): string {
  const end = ' Root';
  return commonName.slice(0, MAX_NAME_PART - end.length) + end;
}

function caParts(
  config: AuthorityConfig,
  caContext: CaContext,
  commonName: string,
  key: Signer,
): CaPlanParts {
  const notBeforeMs = floorToSecond(caContext.nowMs - CLOCK_GRACE_MS);
  return {
    serial: positiveSerial(caContext.random(16)),
    subject: encodeName({ ...config, commonName }),
    notBeforeMs,
    notAfterMs: notBeforeMs + lifetimeMs(config),
    publicKey: key.publicKey,
    permittedNames: config.nameConstraints,
  };
}
