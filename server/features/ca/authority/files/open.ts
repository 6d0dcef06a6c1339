// Loads and checks a CA's files, or creates them on first start.
// Invariant: files left by an interrupted start are completed, reused or rejected, never mistaken
// for another CA's.

import { block } from '../../../../../io/block.ts';
import { pendingPath, readIfPresent, settle } from '../../../../../io/files/durable-files.ts';
import { isTokenUri } from '../../../../../io/pki/signer/token-uri.ts';
import { makeIssuer } from '../../../../../io/pki/x509/issuer.ts';
import { attempt } from '../../../../../io/pki/x509/refusal.ts';
import type { Signer } from '../../../../../io/pki/x509/signer.ts';
import { findChain, rootCrlSigner } from '../chain/chain.ts';
import { findRootCrl } from '../chain/root-crl.ts';
import { type CaConfig, CaError, type CaPaths, caPaths } from '../config.ts';
import { type KeyHistory, latestGeneration } from '../history/key-history.ts';
import { withHistory } from '../history/replaced-key.ts';
import { type CaContext, type CaFiles, createCa, creationInProgress } from './create.ts';
import { requireSame } from './database-match.ts';
import {
  type CertFile,
  checkCa,
  checkIssuing,
  keyMatchesCertificate,
  matchIssuer,
  openKey,
  parseCertificates,
  readCertFile,
} from './read.ts';

const LOCK_WAIT_MS = 10_000;
const LOCK_POLL_MS = 25;
const COMPLETED = 'the remaining CA files after an interrupted start';

/** Loads the CA, or creates it if neither key nor certificate file exists. Throws CaError. */
export function openCaFiles(config: CaConfig, caContext: CaContext): KeyHistory {
  const paths = caPaths(config);
  const reading = attempt('a certificate', () => openOrCreate(config, paths, caContext));
  if (reading.ok) return reading.value;
  throw new CaError(`${paths.cert}: ${reading.reason}`);
}

function openOrCreate(config: CaConfig, paths: CaPaths, caContext: CaContext): KeyHistory {
  const waitMs = caContext.lockWaitMs ?? LOCK_WAIT_MS;
  for (let waitedMs = 0; waitedMs <= waitMs; waitedMs += LOCK_POLL_MS) {
    const files = loadIfPresent(paths) ?? createCa(config, paths, caContext);
    if (files !== undefined) return checkedHistory(config, files, caContext);
    block(LOCK_POLL_MS);
  }
  throw creationInProgress(paths);
}

/** Adds the CA's history to its files. Throws CaError if a node cannot start with them. */
export function checkedHistory(
  config: CaConfig,
  files: CaFiles,
  caContext: Omit<CaContext, 'random'>,
): KeyHistory {
  const paths = caPaths(config);
  requireSame(caContext.lineage, config.id, paths, [files.issuer.certificate, ...files.parents]);
  const complete = withHistory(files, config, caContext, caContext.nowMs);
  const { issuer, parents } = latestGeneration(complete);
  // A later key is in the database, so it can be renewed only while the server runs.
  if (caContext.hasPeers || complete.successors.length > 0) checkCa(issuer.certificate, paths.cert);
  else checkIssuing(issuer.certificate, paths.cert, caContext.nowMs, parents);
  return complete;
}

/** Loads the CA; undefined if neither key nor certificate exists. */
export function loadIfPresent(paths: CaPaths): CaFiles | undefined {
  const key = openKey('key_file', paths.key, paths);
  const settled = readCertFile('cert_file', paths.cert);
  const cert = settled ?? (key && pendingCert(paths, key));
  if (key !== undefined && cert !== undefined) {
    const files = loadCa(paths, key, cert);
    return settled === undefined ? { ...files, created: COMPLETED } : files;
  }
  requireNeither(paths, key, cert);
  return undefined;
}

/** Throws CaError for a key without its certificate, or a certificate without its key. */
export function requireNeither(paths: CaPaths, key?: Signer, cert?: CertFile): void {
  if (key !== undefined) {
    const restart = isTokenUri(paths.key) ? 'run akamu ca token --new-ca' : 'move the key away';
    throw new CaError(
      `key_file ${paths.key} exists but cert_file ${paths.cert} is missing; ` +
        `restore the certificate, install it with akamu ca import, or ${restart} to create a new CA`,
    );
  }
  if (cert !== undefined) {
    throw new CaError(
      `cert_file ${paths.cert} exists but key_file ${paths.key} is missing; ` +
        (isTokenUri(paths.key)
          ? 'check object= and id= in the URI, or restore the key in the token'
          : 'restore the key, or move the certificate away to create a new CA'),
    );
  }
}

/** Recovers from a start that was interrupted just before its final rename. */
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

export function loadCa(paths: CaPaths, key: Signer, { certificates, pem }: CertFile): CaFiles {
  const issuer = matchIssuer(key, certificates, paths.key, paths.cert);
  const issuing = certificates.find(({ der }) => der === issuer.certificate.der)!;
  const besides = readCertFile('root certificate file', paths.rootCert)?.certificates ?? [];
  const chain = findChain(issuing, certificates, besides, paths);
  return { issuer, ...chain, rootList: findRootCrl(pem, rootCrlSigner(chain) ?? issuing) };
}
