// Certificates: download (RFC 8555 §7.4.2) and revocation (§7.6, RFC 5280 §5.3.1).
// Invariant: the status is monotonic, so a revocation cannot be undone.

import { first } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { pemBlock } from '../../../lib/pem.ts';
import { isRevocationReason, reasonName } from '../../../lib/revocation-reason.ts';
import { senderMember } from '../../../lib/sender.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import { IMPORTED } from '../../ca/imported.ts';
import type { IssuedCertificate } from '../../ca/issuance.ts';
import { type CaPolicy, issuingCa } from '../../ca/policy.ts';
import type { Transaction } from '../app.ts';
import { reusableAuthorizations } from '../authorizations/authorization.ts';
import { type Actor, audit } from '../events.ts';
import type { Policy } from '../policy.ts';
import { holderOf } from '../records/certificate-holder.ts';
import { certificatePath } from '../records/creator.ts';
import type { Enrollment, Workload } from '../records/enrolled.ts';
import { matchesSpec } from '../records/genuine-certificate.ts';
import { CERTIFICATE } from '../records/kinds.ts';
import {
  type CertificateSpec,
  certificateSpec,
  issuedCertificate,
  wholeNamesOf,
} from '../records/records.ts';
import type { Revocation } from '../records/serial-entry.ts';
import { SERVER } from '../records/server-account.ts';
import type { AccountCall, SignedCall, WithPayload } from '../request.ts';
import { answer, busyAnswer, type Outcome } from '../web/answer.ts';
import { derMember, optionalMember, stringMember } from '../web/payload-members.ts';
import { malformed, problem, STALE } from '../web/problem.ts';
import { openedCa } from './ca-certificates.ts';
import { isCompromised, reportCompromise } from './compromise.ts';
import { missingCrl } from './missing-crl.ts';

/**
 * The chains of a certificate, by the suffix of their URLs: its intermediates, those to the CA's other
 * root, and the first with the root at its end. Each links to the others (§7.4.2).
 */
const CHAINS = {
  '': (ca: CaPolicy) => ca.chainPem,
  '/alternate': (ca: CaPolicy) => ca.alternate?.chainPem,
  '/full': (ca: CaPolicy) => ca.fullChainPem,
} as const;
type Form = keyof typeof CHAINS;

/** POST revoke-cert. */
export function revokeCertificate(call: WithPayload<SignedCall>): Outcome {
  const { tx, signed } = call;
  const { payload } = signed;
  const text = stringMember(payload, 'certificate');
  if (text === undefined)
    throw malformed('"certificate" must be the DER certificate in unpadded base64url');
  const certificate = findCertificate(tx, derMember(text, 'certificate'));
  const authority = authorityOver(call, certificate);
  if (certificateSpec(certificate).renewalOf !== undefined) {
    const detail = 'an auto-renewed (STAR) certificate cannot be revoked; cancel its order instead';
    throw problem('autoRenewalRevocationNotSupported', detail);
  }
  const given = readReason(optionalMember(payload, 'reason'));
  // Control of the names is no evidence of key compromise, only that the names changed hands.
  const isUnprovenCompromise = authority === 'names' && given === REVOCATION_REASONS.keyCompromise;
  const reason = isUnprovenCompromise ? REVOCATION_REASONS.cessationOfOperation : given;
  const { account } = signed;
  const by = account === undefined ? 'its key' : `account ${account.id}`;
  // Clients treat `alreadyRevoked` as a confirmation too.
  tx.acknowledge(certificate);
  const isNew = revoke(tx, certificate, reason, { by, via: 'acme' });
  const missing = missingCrl(tx, certificate);
  if (missing !== undefined) {
    const detail = `the revocation is stored, but no CRL lists it, because ${missing.cause}; try again, or tell the CA's operator`;
    // A thrown problem would discard the revocation.
    return { kind: 'answer', answer: busyAnswer(detail) };
  }
  if (!isNew) throw problem('alreadyRevoked', 'the certificate is already revoked');
  return answer(200);
}

/**
 * Revokes a certificate; returns false if nothing changed. If it is already revoked, the only
 * possible change is to report its key as compromised.
 */
export function revoke(tx: Transaction, certificate: Draft, reason: number, actor: Actor): boolean {
  if (!storeRevocation(tx, certificate, { atMs: tx.now.wallMs, reason })) return false;
  const why = reasonName(reason)!;
  const names = wholeNamesOf(certificate).own.join(',');
  audit(tx, { kind: 'certificate-revoked', serial: certificate.id, reason, ...actor, why, names });
  return true;
}

/** The same without an audit line. */
export function storeRevocation(
  tx: Transaction,
  certificate: Draft,
  revocation: Revocation,
): boolean {
  if (!changesStatus(certificate, revocation.reason)) return false;
  if (CERTIFICATE.read(certificate, 'status') !== 'revoked') {
    tx.put(CERTIFICATE, certificate.id, {
      status: 'revoked',
      revocation: first(tx.timestamp(), revocation),
    });
  }
  if (revocation.reason === REVOCATION_REASONS.keyCompromise) reportCompromise(tx, certificate);
  return true;
}

/** Whether a revocation for this reason would change anything. */
export function changesStatus(certificate: Draft, reason: number): boolean {
  if (CERTIFICATE.read(certificate, 'status') !== 'revoked') return true;
  return reason === REVOCATION_REASONS.keyCompromise && !isCompromised(certificate);
}

/** Stores a certificate that has no order record. Returns its names, for the audit log. */
export function storeWithoutOrder(
  tx: Transaction,
  about: Pick<CertificateSpec, 'ca' | 'order' | 'account' | 'operator' | 'profile'> & {
    readonly renews?: readonly string[];
    readonly enrollment?: Enrollment;
    readonly workload?: Workload;
    readonly client?: string;
  },
  names: readonly Identifier[],
  { serial, ...issued }: IssuedCertificate,
): string {
  const identifiers = names.map(({ type, value }) => ({ type, value }));
  const spec = { ...about, identifiers, ...issued, ...senderMember(tx.memory.sender) };
  tx.put(CERTIFICATE, serial, { made: first(tx.timestamp(), spec), status: 'valid' });
  return names.map(({ value }) => value).join(',');
}

/** POST-as-GET cert/{serial}: the leaf, followed by one of its chains. */
export function download({ tx, policy, signed, ids }: AccountCall, form: Form): Outcome {
  const certificate = issuedCertificate(tx, ids[0]!);
  if (certificate === undefined) {
    throw malformed('certificate not found', { status: 404 });
  }
  const { account, order } = certificateSpec(certificate);
  if (account !== signed.account.id) {
    throw problem('unauthorized', 'this certificate belongs to another account');
  }
  tx.acknowledge(certificate);
  const ca = issuerOf(policy, certificate);
  const others = (Object.keys(CHAINS) as Form[]).filter(
    (each) => each !== form && CHAINS[each](ca) !== undefined,
  );
  return answer(200, {
    body: chainOf(policy, certificate, form),
    contentType: 'application/pem-certificate-chain',
    // No `up` link: that is for single-certificate formats, and some clients would POST to it.
    links: others.map((each) => ({
      url: policy.baseUrl + certificatePath(order, certificate.id, each),
      rel: 'alternate',
    })),
  });
}

/** A certificate and its issuer chain, in PEM. */
export function chainOf(policy: Policy, certificate: Draft, form: Form = ''): string {
  const ca = issuerOf(policy, certificate);
  // Another node may have offered an alternate chain that this one has not loaded yet.
  return (
    pemBlock('CERTIFICATE', certificateSpec(certificate).der) + (CHAINS[form](ca) ?? ca.chainPem)
  );
}

function issuerOf(policy: Policy, certificate: Draft): CaPolicy {
  return openedCa(policy, certificateSpec(certificate).ca) ?? issuingCa(policy);
}

function findCertificate(tx: Transaction, der: Uint8Array): Draft {
  const reading = tx.primitives.readCertificate(der);
  if (!reading.ok) throw malformed(`"certificate" is not a valid certificate: ${reading.reason}`);
  const found = issuedCertificate(tx, reading.value.serial);
  // Two nodes may have signed it, and the client may have the signature that the merge dropped.
  if (found === undefined || !matchesSpec(certificateSpec(found), reading.value)) {
    // Any member may have issued it, at any time.
    const extras = { status: 404, syncWith: 'all' } as const;
    const detail =
      'this certificate is unknown; if this CA signed it, an administrator can revoke it with: akamu revoke FILE';
    throw malformed(detail, extras);
  }
  return found;
}

/**
 * §7.6: a certificate may be revoked by the account that ordered it, with its own key, or by an
 * account that is authorized for all its names. Throws unauthorized otherwise.
 */
function authorityOver(call: SignedCall, certificate: Draft): 'key' | 'names' {
  const { account, key } = call.signed;
  const spec = certificateSpec(certificate);
  if (account === undefined) {
    if (key.spkiHash === spec.spkiHash) return 'key';
    throw problem('unauthorized', "the request is not signed with the certificate's key");
  }
  if (account.id === spec.account) return 'key';
  // Control of a name says nothing about the CA's own certificates, or about one without SANs.
  if (spec.account === SERVER || spec.identifiers.length === 0 || isNamedByCommonName(spec)) {
    throw problem(
      'unauthorized',
      'this certificate can only be revoked by an operator or with its own key',
    );
  }
  const held = reusableAuthorizations(call, account.id, spec.identifiers);
  if (held.every((id) => id !== undefined)) return 'names';
  throw problem(
    'unauthorized',
    'the account did not order this certificate and is not authorized for all of its names',
    STALE,
  );
}

/** An import stores the common name in place of missing SANs, and a user name can pass for a host's. */
function isNamedByCommonName({ account, der }: CertificateSpec): boolean {
  if (account !== IMPORTED) return false;
  const { commonNames, hasAltNames } = holderOf(der);
  return commonNames.length > 0 && !hasAltNames;
}

function readReason(reason: Json | undefined): number {
  if (reason === undefined) return 0;
  if (isRevocationReason(reason)) return reason;
  throw problem('badRevocationReason', `"reason" must be 0–6, 9 or 10 (RFC 5280 §5.3.1)`);
}
