// Loads and checks a CA's files.
// Invariant: files left by an interrupted creation are completed or rejected, never mistaken for
// another CA's.

import { pendingPath, readIfPresent, settle } from '../../../io/files/durable-files.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { findChain } from '../chain/chain.ts';
import { validFirst } from '../chain/valid-first.ts';
import { CaError, type CaPaths } from '../config.ts';
import { crlsInPem } from '../history/crl-files.ts';
import type { CaFiles } from './ca-files.ts';
import {
  type CertFile,
  keyMatchesCertificate,
  matchIssuer,
  openKey,
  parseCertificates,
  readCertFile,
  withFileName,
} from './read.ts';

/** Reads the CA's files; undefined if neither key nor certificate exists. Throws CaError. */
export function loadIfPresent(paths: CaPaths, nowMs: number): CaFiles | undefined {
  const key = openKey('key_file', paths.key, paths);
  const cert = readCertFile('cert_file', paths.cert) ?? (key && pendingCert(paths, key));
  if (key && cert) return withFileName(paths.cert, () => matchFiles(paths, key, cert, nowMs));
  requireNeither(paths, key, cert);
  return undefined;
}

/** Throws CaError for a key without its certificate, or a certificate without its key. */
export function requireNeither(paths: CaPaths, key?: Signer, cert?: CertFile): void {
  if (key !== undefined) {
    const create = isTokenUri(paths.key)
      ? 'run akamu ca token --new-ca'
      : 'move the key away and run akamu ca create';
    throw new CaError({
      problem: `key_file ${paths.key} exists but cert_file ${paths.cert} is missing`,
      fix: `restore the certificate, or install it with akamu ca import. For a new CA, ${create}`,
    });
  }
  if (cert !== undefined) {
    throw new CaError({
      problem: `cert_file ${paths.cert} exists but key_file ${paths.key} is missing`,
      fix: isTokenUri(paths.key)
        ? 'check object= and id= in the URI, or restore the key in the token'
        : 'restore the key. For a new CA, move the certificate away and run akamu ca create',
    });
  }
}

/** Recovers from a creation that was interrupted just before its final rename. */
function pendingCert(paths: CaPaths, key: Signer): CertFile | undefined {
  const pem = readIfPresent(pendingPath(paths.cert));
  // If it is gone, the process that was creating this CA has just finished.
  if (pem === undefined) return readCertFile('cert_file', paths.cert);
  const reading = attempt('the certificate', () => parseCertificates(pem));
  const [issuing] = reading.ok ? reading.value : [];
  if (issuing === undefined || !keyMatchesCertificate(makeIssuer(key, issuing.der)))
    return undefined;
  settle(paths.cert);
  return { certificates: reading.ok ? reading.value : [], pem };
}

/** Finds the key's certificate and its chain in `cert_file` and the root file. Throws CaError. */
export function matchFiles(paths: CaPaths, key: Signer, file: CertFile, nowMs: number): CaFiles {
  // The root file may have a reissue of the key's certificate, but not its only one.
  matchIssuer(key, file.certificates, paths.key, paths.cert);
  const besides = readCertFile('root certificate file', paths.rootCert);
  const all = validFirst([...file.certificates, ...(besides?.certificates ?? [])], nowMs);
  const issuer = matchIssuer(key, all, paths.key, paths.cert);
  const issuing = all.find(({ der }) => der === issuer.certificate.der)!;
  const chain = findChain(issuing, all, file.certificates, paths);
  return { issuer, ...chain, crls: crlsInPem(file.pem + (besides?.pem ?? '')) };
}
