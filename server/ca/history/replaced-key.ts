// Handles an operator who puts a new intermediate, with a new key, in place of a CA's files.
// Certificates that are already out name the first key's CRL, so that key keeps the CA's ID, and
// the new files become a successor (key-history.ts). For this, each node keeps an encrypted copy of
// the first key, which it shares with the cluster only once the files have been replaced.
// Invariant: a CA's ID never passes to another key. If the first key is lost, the CA does not open.

import { equalBytes } from '../../../core/lib/bytes.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { type Issuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { type AuthorityConfig, CaError, type CaPaths, caPaths } from '../config.ts';
import type { CaFiles, KeyCopy } from '../files/ca-files.ts';
import { parseCertificates, publicHalf } from '../files/read.ts';
import type { CaHistory } from './ca-history.ts';
import { buildKeyHistory, type KeyHistory } from './key-history.ts';
import { sealKey, unsealKey } from './sealed-key.ts';

export function copyOf({ certificate, key }: Issuer, secret: ClusterSecret | undefined): KeyCopy {
  const pem = toPem('CERTIFICATE', certificate.der);
  return { pem, ...(secret && isInMemory(key) && { key: sealKey(secret, key) }) };
}

/** All keys of a CA, whichever of them its files now hold. Throws CaError. */
export function withHistory(
  files: CaFiles,
  config: AuthorityConfig,
  history: CaHistory,
  nowMs: number,
): KeyHistory {
  const { later, first, secret } = history;
  const paths = caPaths(config);
  const { certificate: current, key: own } = files.issuer;
  const [original] = first === undefined ? [] : parseCertificates(first.pem);
  if (first === undefined || original === undefined || equalBytes(original.spki, current.spki)) {
    return buildKeyHistory(config.id, files, history);
  }
  const [parent] = files.parents;
  if (parent === undefined || !isSignedBy(original, parent)) {
    throw refusal(paths, 'the two certificates do not have the same parent');
  }
  const open = (sealed: string) =>
    secret ? unsealKey(secret, original, sealed) : publicHalf(original);
  const key = first.key === undefined ? undefined : open(first.key);
  if (key === undefined) {
    throw refusal(
      paths,
      'the previous key is in a token or has its own password, or the cluster secret is missing',
    );
  }
  const copy = copyOf(files.issuer, secret);
  const next = later.some(({ pem }) => pem.includes(copy.pem)) ? undefined : copy;
  const base = { ...files, issuer: makeIssuer(key, original.der) };
  const all = next === undefined ? later : [...later, { ...next, atMs: nowMs }];
  const built = buildKeyHistory(config.id, base, { ...history, later: all }, own);
  return { ...built, loaded: files, replacement: { first, next } };
}

function refusal(paths: CaPaths, reason: string): CaError {
  return new CaError({
    problem:
      `${paths.cert} has a different key than this CA had before, and the CRL and OCSP responses ` +
      `of earlier certificates cannot be kept: ${reason}`,
    fix:
      'put the previous files back, and add the new ones as a second [[ca]] with its own id and ' +
      'is_default = true. Retire the first with require_profile = true. If the previous key is ' +
      'lost, give this CA a different id',
  });
}
