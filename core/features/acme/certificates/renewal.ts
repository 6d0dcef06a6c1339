// ACME renewal information (RFC 9773): when a certificate is best renewed, and which certificate
// an order replaces. An order that has not been finalized does not block another.
// Invariant: a certificate records one order as its replacement, the first that was finalized.

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { fromBase64Url, toHex } from '../../../lib/bytes.ts';
import { type Identifier, identifierKey } from '../../../lib/names/identifier.ts';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import type { Transaction } from '../app.ts';
import type { Policy } from '../policy.ts';
import { ORDER } from '../records/kinds.ts';
import { recallOf } from '../records/recall.ts';
import { certificateSpec, certificateStanding, issuedCertificate } from '../records/records.ts';
import type { Call } from '../request.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { malformed, problem } from '../web/problem.ts';
import { openedCa } from './ca-certificates.ts';

/** A key identifier of up to 64 bytes, if the certificate has one, and a serial number of up to 21. */
const RENEWAL_ID = /^[\w-]{0,86}\.[\w-]{1,28}$/;
const SECOND_MS = 1000;

/** GET renewal-info/{AKI.serial} (§4.1, §4.2). */
export function renewalInformation({ tx, policy, ids }: Call): Outcome {
  const certificate = findByRenewalId(tx, policy, ids[0]!);
  if (certificate === undefined) {
    throw malformed('certificate not found', { status: 404 });
  }
  const { startMs, endMs } = suggestedWindow(policy, certificate, tx.now.wallMs);
  const { renewalRetryAfterSecs } = policy;
  const explanationUrl = recallOf(certificate)?.explanationUrl ?? policy.renewalExplanationUrl;
  return answer(200, {
    body: {
      suggestedWindow: { start: formatTime(startMs), end: formatTime(endMs) },
      ...(explanationUrl !== undefined && { explanationURL: explanationUrl }),
    },
    retryAfterSecs: Math.min(renewalRetryAfterSecs, looksPerLifetime(certificate)),
  });
}

/**
 * The certificate that a new order replaces (§5). Throws alreadyReplaced if another order has been
 * finalized. Undefined if the certificate is unknown, belongs to another account, or shares no name
 * with the order. §5 suggests a refusal, but lego retries without `replaces` only after
 * alreadyReplaced, so it could never renew after a change of account or a restore.
 */
export function replacedCertificate(
  tx: Transaction,
  policy: Policy,
  account: string,
  identifiers: readonly Identifier[],
  id: string,
): Draft | undefined {
  const certificate = findByRenewalId(tx, policy, id);
  if (certificate === undefined) {
    if (!RENEWAL_ID.test(id)) {
      throw malformed('"replaces" does not identify a certificate');
    }
    tx.trySync('a refusal');
    return undefined;
  }
  if (certificateSpec(certificate).account !== account) return undefined;
  const names = namesOf(certificate);
  if (!identifiers.some((identifier) => names.has(identifierKey(identifier)))) return undefined;
  if (registerMember(certificate, 'replaced', 'order') !== undefined) {
    throw problem('alreadyReplaced', 'this certificate has already been replaced by another order');
  }
  const open = registerMember(certificate, 'replacing', 'order');
  const order = open === undefined ? undefined : tx.get('order', String(open));
  if (order !== undefined && ['processing', 'valid'].includes(ORDER.read(order, 'status'))) {
    throw problem('alreadyReplaced', `order ${order.id} is already replacing this certificate`);
  }
  return certificate;
}

/** Whether an order renews a certificate whose window has opened, and adds no names to it (§5). */
export function isDueRenewal(
  policy: Policy,
  certificate: Draft,
  identifiers: readonly Identifier[],
  nowMs: number,
): boolean {
  const names = namesOf(certificate);
  const isDue = suggestedWindow(policy, certificate, nowMs).startMs <= nowMs;
  return isDue && identifiers.every((identifier) => names.has(identifierKey(identifier)));
}

function namesOf(certificate: Draft): ReadonlySet<string> {
  return new Set(certificateSpec(certificate).identifiers.map(identifierKey));
}

/** A cap on Retry-After, so that clients do not miss the window of a short-lived certificate. */
function looksPerLifetime(certificate: Draft): number {
  const { notBeforeMs, notAfterMs } = certificateSpec(certificate);
  return Math.ceil((notAfterMs - notBeforeMs) / SECOND_MS / 90);
}

/** Opens at two thirds of the lifetime; in the past if recalled, revoked or untrusted (§4.2). */
function suggestedWindow(
  policy: Policy,
  certificate: Draft,
  nowMs: number,
): { readonly startMs: number; readonly endMs: number } {
  const standing = certificateStanding(certificate, policy.issuers ?? [], nowMs);
  if (standing === 'revoked' || standing === 'untrusted' || recallOf(certificate) !== undefined) {
    return { startMs: nowMs - DAY_MS, endMs: nowMs - DAY_MS / 2 };
  }
  const { notBeforeMs, notAfterMs } = certificateSpec(certificate);
  const lifetimeMs = notAfterMs - notBeforeMs;
  const startMs = notAfterMs - Math.floor(lifetimeMs / 3);
  // Times are in whole seconds, and the window must not be empty.
  return { startMs, endMs: startMs + Math.max(SECOND_MS, Math.floor(lifetimeMs / 45)) };
}

/** `base64url(AKI keyIdentifier) "." base64url(serial)` (§4.1), the only form of each id. */
function findByRenewalId(tx: Transaction, policy: Policy, id: string): Draft | undefined {
  const [keyId = '', number = '', ...rest] = id.split('.');
  const bytes = fromBase64Url(number);
  if (rest.length > 0 || bytes === undefined || bytes.length === 0) return undefined;
  // DER adds a leading zero byte if and only if the high bit is set.
  const isPadded = bytes[0] === 0 && bytes.length > 1;
  if (bytes[0]! >= 0x80) return undefined;
  if (isPadded && bytes[1]! < 0x80) return undefined;
  const certificate = issuedCertificate(tx, toHex(isPadded ? bytes.subarray(1) : bytes));
  if (certificate === undefined) return undefined;
  const { ca } = certificateSpec(certificate);
  const issuer = policy.issuers?.find((each) => each.id === ca) ?? openedCa(policy, ca);
  return issuer?.keyId === keyId ? certificate : undefined;
}
