// Issuing one leaf: request in, linted certificate out.
// Invariant: the to-be-signed part depends on nothing but the request, the CSR, the issuer and the
// policy; no clock, no randomness.

import { canonical } from '../../../core/crdt/canonical.ts';
import {
  type IssueRequest,
  type IssueResult,
  issueError,
} from '../../../core/features/ca/issuance.ts';
import { fromBase64Url, toHex } from '../../../core/lib/bytes.ts';
import { type Explained, type Explanation, explainError } from '../../../core/lib/explanation.ts';
import { isDevice } from '../../../core/lib/names/device.ts';
import { csrNamesError } from '../../../core/lib/names/identifier.ts';
import {
  type CertificatePlan,
  signCertificate,
  signCertificateAsync,
} from '../../../io/pki/x509/certificate.ts';
import { readFullCsr } from '../../../io/pki/x509/csr.ts';
import type { Issuer } from '../../../io/pki/x509/issuer.ts';
import { readManualCsr } from '../../../io/pki/x509/manual-csr.ts';
import { explainReading } from '../../../io/pki/x509/refusal.ts';
import { SignatureRefused, SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import { type LeafCsr, leafSerial, leafValidity, planLeaf } from '../profile.ts';
import {
  type LeafPolicy,
  leafKeyUsages,
  policyFor,
  termsForMail,
  validityMsOf,
} from './leaf-policy.ts';
import { lintLeaf } from './lint.ts';
import { isTimeStampingOnly, isUsable } from './purposes.ts';

/** Everything that a CA needs to issue a leaf. */
export interface LeafAuthority {
  readonly issuer: Issuer;
  readonly policy: LeafPolicy;
  /** Key of the PRF that derives serial numbers. */
  readonly serialSecret: Uint8Array;
  /** SPKI hashes of the CA's own keys, which no leaf may use. */
  readonly ownKeys: ReadonlySet<string>;
}

type Refused = Extract<IssueResult, { ok: false }>;

/** An unsigned certificate, as determined by the order. */
export interface PlannedLeaf {
  readonly ok: true;
  readonly plan: CertificatePlan;
  readonly csr: LeafCsr;
  readonly policy: LeafPolicy;
}

/**
 * Issues a certificate. The result is deterministic, except for ECDSA signatures. Any error fails
 * the order, because a node that threw here would throw again after every restart.
 */
export function issueLeaf(authority: LeafAuthority, request: IssueRequest): IssueResult {
  return orRefused(() => {
    const planned = planCertificate(authority, request);
    if (!planned.ok) return planned;
    const der = signCertificate(planned.plan, authority.issuer.key);
    return checked(planned, der, authority.issuer, request);
  });
}

/** Like `issueLeaf`, but does not block, and rejects with SignerUnavailable if the key is. */
export async function issueLeafAsync(
  authority: LeafAuthority,
  request: IssueRequest,
): Promise<IssueResult> {
  try {
    const planned = planCertificate(authority, request);
    if (!planned.ok) return planned;
    const der = await signCertificateAsync(planned.plan, authority.issuer.key);
    return checked(planned, der, authority.issuer, request);
  } catch (error) {
    if (error instanceof SignatureRefused) {
      return refused('serverInternal', `${error.message}; try an order with fewer names`);
    }
    if (error instanceof SignerUnavailable) throw error;
    return refused('serverInternal', explainError(error));
  }
}

/** Turns exceptions into rejections. */
export function orRefused<T>(make: () => T): T | Refused {
  try {
    return make();
  } catch (error) {
    return refused('serverInternal', explainError(error));
  }
}

/** Plans the certificate. All of the CA's reasons to reject a request are checked here. */
export function planCertificate(
  authority: LeafAuthority,
  request: IssueRequest,
): PlannedLeaf | Refused {
  const { issuer } = authority;
  const { terms } = request;
  const csrDer = fromBase64Url(request.csr);
  if (csrDer === undefined) return refused('badCSR', 'the CSR is not unpadded base64url');
  const reading = request.isManual
    ? readManualCsr(csrDer)
    : readFullCsr(csrDer, request.identifiers.filter(isDevice));
  if (!reading.ok) return refused('badCSR', explainReading(reading));
  const csr: LeafCsr = reading.value;
  const isForMail = request.identifiers.some(({ type }) => type === 'email');
  const own = terms && isForMail ? termsForMail(terms, csr.keyUsages ?? []) : terms;
  const policy = policyFor(authority.policy, own, request.subjectFrom);
  const error = csrError(authority, request, csr) ?? uselessKey(policy, csr);
  if (error !== undefined) return refused('badCSR', error);
  const validity = leafValidity(request, issuer, validityMsOf(policy));
  if (!validity.ok) return validity;
  // Every input goes into the serial, so two different certificates never share one.
  const { notBeforeMs, notAfterMs } = validity.value;
  const about = terms === undefined ? '' : ` ${canonical(terms)}`;
  // This EKU is critical if it is the only one, which makes it another input.
  const critical = terms && isTimeStampingOnly(terms.purposes) ? ' critical' : '';
  const name = `${request.order} ${notBeforeMs} ${notAfterMs}${about}${critical}`;
  const serial = leafSerial(authority.serialSecret, name, csrDer);
  const plan = planLeaf(request, csr, issuer, policy, validity.value, serial);
  return { ok: true, plan, csr, policy };
}

/** Lints the finished certificate. Its signature is checked against `issuer`. */
export function checked(
  { plan, csr, policy }: PlannedLeaf,
  der: Uint8Array,
  issuer: Issuer,
  { identifiers, commonName }: IssueRequest,
): IssueResult {
  const { publicKey } = csr;
  const failures = lintLeaf(der, { issuer, policy, identifiers, commonName, publicKey });
  if (failures.length > 0) {
    const what = failures.join('; ');
    return refused('serverInternal', `the certificate failed linting; failed checks: ${what}`);
  }
  const { serial, notBeforeMs, notAfterMs } = plan;
  return {
    ok: true,
    certificate: {
      serial: serialText(serial),
      der: Buffer.from(der).toString('base64'),
      notBeforeMs,
      notAfterMs,
      spkiHash: csr.spkiHash,
    },
  };
}

/** Formats a magnitude like `CertificateInfo.serial`. */
export function serialText(serial: Uint8Array): string {
  return toHex(serial).replace(/^(?:00)+(?=..)/, '');
}

function csrError(
  { ownKeys }: LeafAuthority,
  { identifiers, isManual }: IssueRequest,
  { names = [], spkiHash }: LeafCsr,
): Explained | undefined {
  if (ownKeys.has(spkiHash))
    return { problem: "the CSR must not use one of the CA's keys", fix: 'generate a new key' };
  return isManual ? undefined : csrNamesError(identifiers, names);
}

function uselessKey(
  { terms }: LeafPolicy,
  { publicKey, keyType }: LeafCsr,
): Explanation | undefined {
  if (!terms || isUsable(terms.purposes, leafKeyUsages(publicKey.kind, terms))) return undefined;
  return {
    problem: `this profile's usages cannot be used with a key of type ${keyType}`,
    fix: 'use another type of key, or add digital_signature to its key_usage',
  };
}

function refused(problem: Refused['problem'], reason: Explained): Refused {
  return { ok: false, ...issueError(problem, reason) };
}
