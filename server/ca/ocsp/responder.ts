// The delegated OCSP responder of a CA (RFC 6960 §4.2.2.2). Its key and certificate are derived
// from the CA key and the current week, so all nodes have the same ones and nothing needs to be
// stored, replicated or renewed. They cannot be revoked (id-pkix-ocsp-nocheck), but they are
// short-lived, which limits the damage of a theft. If its chain does not allow a delegated
// responder, the CA signs responses itself. For a CA key in a token, each node generates its own
// responder key, so that nothing outside the token predicts next week's.
// Invariant: a response expires before its signer's certificate.

import { createHmac, randomBytes } from 'node:crypto';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../core/lib/time.ts';
import { encodeTbs } from '../../../io/pki/x509/certificate.ts';
import { keyOfSecret, signDeterministically } from '../../../io/pki/x509/derived-key.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsLeaf,
  extKeyUsage,
  keyUsage,
  ocspNoCheck,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import type { OcspSigner } from '../../../io/pki/x509/ocsp-response.ts';
import { deriveSecret, type Signer, withSignature } from '../../../io/pki/x509/signer.ts';
import type { ChainLimits } from '../chain/limits.ts';
import { positiveSerial } from '../profile.ts';

const WEEK_MS = 7 * DAY_MS;
/** The maximum lifetime of a response. */
export const MAX_ANSWER_MS: number = WEEK_MS;

/** A signer and the week in which it signs, in Unix ms. */
export interface Responder extends OcspSigner {
  /** A faster, non-deterministic `sign`, for responses that are not cached. */
  readonly signOnce: OcspSigner['sign'];
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The responder for a given time. Rejects with SignerUnavailable. */
export async function responderAt(
  issuer: Issuer,
  limits: ChainLimits,
  nowMs: number,
): Promise<Responder> {
  const week = Math.floor(nowMs / WEEK_MS);
  const isOwn = !limits.allowsPurpose('ocspSigning') || !limits.hasFreeSubject;
  const key = isOwn ? issuer.key : responderKey(issuer.key, week);
  const { publicKey, signatureAlgorithm } = key;
  return {
    publicKey,
    signatureAlgorithm,
    sign: (message) => signDeterministically(key, message),
    signOnce: key.signAsync,
    certificate: isOwn ? undefined : await certificateOf(issuer, week, publicKey),
    sinceMs: week * WEEK_MS,
    untilMs: (week + 1) * WEEK_MS,
  };
}

function responderKey(key: Signer, week: number): Signer {
  const secret = isInMemory(key) ? deriveSecret(key, `ocsp responder ${week}`) : randomBytes(32);
  return keyOfSecret(key.type, secret);
}

async function certificateOf(
  issuer: Issuer,
  week: number,
  publicKey: OcspSigner['publicKey'],
): Promise<Uint8Array> {
  const { key, certificate } = issuer;
  const name = `ocsp responder ${week} ${publicKey.spkiHash}`;
  const tag = createHmac('sha256', deriveSecret(key, 'certificate serial numbers')).update(name);
  const plan = {
    serial: positiveSerial(tag.digest().subarray(0, 16)),
    issuer: certificate.subject,
    subject: encodeName({ commonName: 'OCSP responder' }),
    notBeforeMs: Math.max(week * WEEK_MS - CLOCK_GRACE_MS, certificate.notBeforeMs),
    // Must cover responses signed at the very end of the week.
    notAfterMs: Math.min((week + 1) * WEEK_MS + MAX_ANSWER_MS, certificate.notAfterMs),
    spki: publicKey.spki,
    extensions: [
      keyUsage(['digitalSignature']),
      extKeyUsage(['ocspSigning']),
      basicConstraintsLeaf(),
      subjectKeyIdentifier(keyIdOf(publicKey.bits)),
      authorityKeyIdentifier(issuer.keyId),
      ocspNoCheck(),
    ],
  };
  const tbs = encodeTbs(plan, key.signatureAlgorithm);
  return withSignature(tbs, key, await signDeterministically(key, tbs));
}
