// Works with a parent CA that someone else runs: writes the request that they sign, and builds the
// chain from what they return.
// Invariant: the key of a pending request leaves this process only sealed.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { SUBJECT_PARTS } from '../../../core/lib/x509.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { type Certificate, formatIssuer, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import {
  basicConstraintsCa,
  keyUsage,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { signCsr } from '../../../io/pki/x509/make-csr.ts';
import { commonNamesOf, encodeName } from '../../../io/pki/x509/name.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { findParentChains } from '../chain/chain.ts';
import { nameConstraints } from '../chain/name-constraints.ts';
import { validFirst } from '../chain/valid-first.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { CaContext } from '../files/ca-files.ts';
import type { CertFile } from '../files/read.ts';
import { generationsOf, type KeyHistory, latestGeneration } from '../history/key-history.ts';
import { predatesRotation, unsealKey } from '../history/sealed-key.ts';
import { CA_KEY_USAGES } from '../profile.ts';
import { type CaState, isNewKey, type Proposal } from './proposal.ts';
import { successorExtensions } from './reissue.ts';
import { successorParts } from './renewal.ts';

export const CSR_LABEL = 'CERTIFICATE REQUEST';

/** A request in PEM for a CA that has no certificate yet. */
export function firstRequest(config: AuthorityConfig, key: Signer): string {
  return request(key, encodeName(config), [
    basicConstraintsCa(0),
    keyUsage(CA_KEY_USAGES),
    subjectKeyIdentifier(keyIdOf(key.publicKey.bits)),
    ...nameConstraints(config.nameConstraints),
  ]);
}

/** A request in PEM for the current intermediate, or for a successor with `newKey`. */
export function nextRequest(
  history: KeyHistory,
  config: AuthorityConfig,
  caContext: CaContext,
  newKey?: Signer,
): string {
  const { key, certificate, keyId } = latestGeneration(history).issuer;
  if (newKey === undefined) {
    return request(key, certificate.subject, successorExtensions(certificate, keyId));
  }
  const { subject } = successorParts(history, newKey, config, caContext);
  // A new parent may demand fields that the CA's name lacks. Its organization has a default value.
  const isConfigured = SUBJECT_PARTS.some((part) => part !== 'organization' && config[part]);
  const commonName = commonNamesOf(subject, 'the name').at(-1);
  const name = isConfigured ? encodeName({ ...config, commonName }) : subject;
  return request(newKey, name, successorExtensions(certificate, keyIdOf(newKey.publicKey.bits)));
}

/** The keys for which a certificate can be imported: pending ones, then the CA's. Throws CaError. */
export function importableKeys(
  { history, later = [], secret, nextKeys = [] }: CaState,
  { certificates }: CertFile,
): readonly Signer[] {
  const requests = later.filter(({ pem }) => fromPem(pem)[0]?.label === CSR_LABEL);
  const pending = requests.flatMap(({ key: sealed = '' }) => {
    const [key] = certificates.flatMap((each) => unsealKey(secret, each, sealed) ?? []);
    if (key === undefined || !isNewKey({ key }, history)) return [];
    if (!predatesRotation(secret, key, sealed)) return [key];
    throw new CaError({
      problem: 'this key was generated before akamu cluster rekey, so a removed node may have it',
      fix: 'start over with akamu ca csr --new-key',
    });
  });
  return [
    ...pending,
    ...nextKeys.filter((key) => isNewKey({ key }, history)),
    ...generationsOf(history)
      .map(({ issuer }) => issuer.key)
      .reverse(),
  ];
}

/**
 * Completes the chain of the certificate for one of `keys`. `known`: the CA's chain so far, which
 * decides the default among two chains. `others`: more certificates to build from. Throws CaError.
 */
export function importChain(
  { certificates }: CertFile,
  keys: readonly Signer[],
  known: readonly Certificate[],
  others: readonly Certificate[],
  nowMs: number,
): Proposal {
  const ownOf = (key: Signer) =>
    certificates.filter(({ spki }) => equalBytes(spki, key.publicKey.spki));
  const key = keys.find((each) => ownOf(each).length > 0);
  if (key === undefined) {
    throw new CaError({
      problem: 'no certificate in the file matches a key of this CA',
      fix: 'have the parent CA sign a request from akamu ca csr, or pass the key with --key FILE',
    });
  }
  const bestFirst = (all: readonly Certificate[]) =>
    validFirst(
      all.toSorted((a, b) => b.notAfterMs - a.notAfterMs),
      nowMs,
    );
  const issuing = bestFirst(ownOf(key))[0]!;
  const pool = [...certificates, ...known, ...others].filter(
    ({ spki }) => !equalBytes(spki, issuing.spki),
  );
  const { parents: ancestors, alternate = [] } = findParentChains(issuing, bestFirst(pool));
  const top = ancestors.at(-1) ?? issuing;
  const trusted = known.at(-1);
  // The root may be left out, but only if the CA has run without it so far.
  if (!isSelfIssued(top) && (trusted === undefined || isSelfIssued(trusted))) {
    throw new CaError({
      problem: `the certificate of ${formatIssuer(top)} is missing`,
      fix: 'pass the chain up to the root with --chain FILE',
    });
  }
  const isAlternateTrusted =
    trusted !== undefined &&
    alternate.some((each) => isSelfIssued(each) && isSignedBy(each, trusted));
  const parents = isAlternateTrusted ? [...alternate, ...ancestors] : [...ancestors, ...alternate];
  return { key, certificates: [issuing, ...parents], lists: [] };
}

function request(key: Signer, subject: Uint8Array, extensions: readonly Uint8Array[]): string {
  return toPem(CSR_LABEL, signCsr(key, subject, extensions));
}
