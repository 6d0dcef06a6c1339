// Creates a CA: a root, an issuing intermediate, and their four files.
// Invariant: the certificate file is renamed into place last, so a CA exists completely or not at
// all. An existing root is reused.

import { existsSync } from 'node:fs';
import { errorCode } from '../../../core/lib/errors.ts';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../core/lib/time.ts';
import { dropPending, type NewFile, pendingPath, settle } from '../../../io/files/durable-files.ts';
import { writePendingNodeFile } from '../../../io/files/ownership.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { createSigner } from '../../../io/pki/signer/open.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { signCertificate } from '../../../io/pki/x509/certificate.ts';
import { type Issuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { encodeName, fitName } from '../../../io/pki/x509/name.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { CRL_LABEL, signRootCrl } from '../chain/root-crl.ts';
import { validFirst } from '../chain/valid-first.ts';
import { isOwnRoot } from '../changes/reissue.ts';
import { type AuthorityConfig, CaError, type CaPaths, caPaths } from '../config.ts';
import type { Addresses } from '../leaves/leaf-policy.ts';
import {
  type CaPlanParts,
  floorToSecond,
  planIntermediate,
  planRoot,
  positiveSerial,
} from '../profile.ts';
import type { CaContext } from './ca-files.ts';
import { checkIssuing, matchIssuer, openKey, readCertFile } from './read.ts';

const DAYS_PER_YEAR = 365.25;

/** The pending key file is the lock. Throws CaError if it is taken, or the existing root is unusable. */
export function createCa(config: AuthorityConfig, caContext: CaContext, keyInToken?: Signer): void {
  const paths = caPaths(config);
  if (paths.key === paths.cert) {
    throw new CaError({
      problem: `key_file and cert_file both point to ${paths.key}, which is missing`,
      fix: 'restore it, or set two separate files to create a new CA',
    });
  }
  const lockFile = lockPath(paths);
  const newKey = () => createSigner(paths.key, config.keyType, paths, caContext.random);
  // A key in a token outlasts a failure, so it is generated as late as possible.
  const inFile = isTokenUri(paths.key) ? undefined : newKey();
  lock({ path: lockFile, content: inFile?.content ?? '', mode: 0o600 });
  try {
    if (existsSync(lockFile) || existsSync(paths.cert))
      throw new CaError(`another process has just created CA "${config.id}"`);
    writeCa(config, paths, caContext, () => keyInToken ?? (inFile ?? newKey()).key);
  } catch (error) {
    dropPending(lockFile);
    throw error;
  }
}

/** The path whose pending file is the lock. */
function lockPath({ key, cert }: CaPaths): string {
  return isTokenUri(key) ? `${cert}.lock` : key;
}

function lock(file: NewFile): void {
  try {
    writePendingNodeFile(file);
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
    const pending = pendingPath(file.path);
    throw new CaError({
      problem: `${pending} exists: another process is creating this CA or was interrupted`,
      fix: `if no other process is running, delete ${pending} and try again`,
    });
  }
}

function writeCa(
  config: AuthorityConfig,
  paths: CaPaths,
  caContext: CaContext,
  newKey: () => Signer,
): void {
  const { root, files: rootFiles } = openRoot(config, paths, caContext);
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
    writePendingNodeFile(file);
  }
  for (const { path } of rootFiles) settle(path);
  if (isTokenUri(paths.key)) dropPending(lockPath(paths));
  else settle(paths.key);
  settle(paths.cert);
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
): { root: Issuer; files: readonly NewFile[] } {
  const rootKey = openKey('root key file', paths.rootKey, paths);
  const file = readCertFile('root certificate file', paths.rootCert);
  if (rootKey !== undefined && file !== undefined) {
    const roots = validFirst(file.certificates, caContext.nowMs);
    const root = matchIssuer(rootKey, roots, paths.rootKey, paths.rootCert);
    checkIssuing(root.certificate, paths.rootCert, caContext.nowMs);
    return { root, files: [] };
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
  const parts = caParts(config, caContext, fitName(config.commonName, ' Root'), key);
  // The root must outlive the issuing certificate so that it can renew it.
  const notAfterMs = parts.notAfterMs + lifetimeMs(config);
  const der = signCertificate(planRoot({ ...parts, notAfterMs }), key);
  const certFile = { path: paths.rootCert, content: toPem('CERTIFICATE', der), mode: 0o644 };
  const files =
    content === undefined ? [certFile] : [{ path: paths.rootKey, content, mode: 0o600 }, certFile];
  return { root: makeIssuer(key, der), files };
}

/** The lifetime of CA certificates. Both bounds are inclusive (RFC 5280 §4.1.2.5). */
export function lifetimeMs({ caValidityYears }: AuthorityConfig): number {
  return Math.round(caValidityYears * DAYS_PER_YEAR) * DAY_MS - 1000;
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
