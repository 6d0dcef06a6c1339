// Manual issuance: an operator has a CSR signed, with no order and no challenge. The gate sees the
// request as an order of the account `manual`, so the settings for that account apply to it.
// Invariant: nothing is stored until the certificate is signed, and then the certificate and its audit
// line commit together. A signature that comes after a timeout or a restart never leaves the node.

import { heldRefusal } from '../../../admin/errors.ts';
import type { RecordKey } from '../../../crdt/record.ts';
import { featureGate } from '../../../gossip/versions/gates.ts';
import { isDevice } from '../../../lib/names/device.ts';
import { type Identifier, sortIdentifiers } from '../../../lib/names/identifier.ts';
import { IDENTITY_TYPES } from '../../../lib/names/name-types.ts';
import type { CsrInfo } from '../../../lib/primitives.ts';
import { DAY_MS, formatDuration } from '../../../lib/time.ts';
import { slot } from '../../../runtime/context.ts';
import type { Wait } from '../../../runtime/module.ts';
import { done, type Refusal, refusal } from '../../../runtime/result.ts';
import type { Memory } from '../../../runtime/transaction.ts';
import { IMPORTED } from '../../ca/imported.ts';
import type { IssueAnswer, IssueRequest } from '../../ca/issuance.ts';
import type { CaPolicy } from '../../ca/policy.ts';
import { caById } from '../../ca/policy.ts';
import { LOCAL } from '../accounts/commands.ts';
import { isAccountKey } from '../accounts/key-holder.ts';
import type { Context, Transaction } from '../app.ts';
import { chainOf, storeWithoutOrder } from '../certificates/certificate.ts';
import { audit } from '../events.ts';
import { HeldProblem } from '../held.ts';
import { ACME_LIMITS } from '../limits.ts';
import { requireOneKind } from '../orders/order.ts';
import { cappedByChain, readPeriod } from '../orders/period.ts';
import { mailTerms } from '../orders/profile.ts';
import { MANUAL } from '../records/records.ts';
import { predecessorsAfter } from '../records/same-holder.ts';
import { Problem, problem } from '../web/problem.ts';
import { isForIdentities } from './identities.ts';
import { type ManualRequest, manualDenial, requestManualCertificate } from './issue.ts';
import { type IssuerRequest, manualIssuer, renewedCertificate } from './manual-issuer.ts';

export interface ManualCommand extends IssuerRequest {
  /** DER, unpadded base64url. Only its key is used. */
  readonly csr: string;
  /** As the caller read it from the CSR. The signer checks the CSR again. */
  readonly key: Omit<CsrInfo, 'names'>;
  readonly identifiers: readonly Identifier[];
  /** As in `IssueRequest`. */
  readonly commonName?: string | undefined;
  /** Shortens the validity of the profile or the CA. */
  readonly days?: number | undefined;
}

/** A command that has asked the signer. */
interface Signing {
  asked?: ManualRequest;
  answer?: IssueAnswer;
}

const signingOutcome = slot((_: Memory): Signing => ({}));
/** The commands that wait for the signer, by the `order` of their request. */
const waitingOf = slot((_: Context) => new Map<string, Signing>());

const FIXES: ReadonlyMap<string, string> = new Map([
  ['badCSR', 'create a new key and CSR'],
  ['caa', 'change the CAA record, or leave the name out'],
  [
    'invalidProfile',
    `choose another profile; a restricted one must list "${MANUAL}" in allowed_accounts`,
  ],
  [
    'rejectedIdentifier',
    `change the names or the policy (operators count as the account "${MANUAL}")`,
  ],
]);

/** By the HTTP status of a problem, where it is not a denial. */
const CODES: ReadonlyMap<number, Refusal['code']> = new Map([
  [404, 'not_found'],
  [409, 'conflict'],
]);

/** Runs twice: to ask the signer, and to store its answer. */
export function issueManually(tx: Transaction, command: ManualCommand, by: string = LOCAL) {
  const signing = signingOutcome(tx.memory);
  try {
    if (signing.asked === undefined) return begin(tx, command, signing);
    return conclude(tx, command, signing.asked, signing.answer, by);
  } catch (error) {
    const refused = refusalFor(error);
    return error instanceof HeldProblem ? refused : audited(tx, refused, by);
  }
}

/** What the caller needs in order to choose the names: the profile's patterns, and the old certificate. */
export function resolveManually(
  tx: Transaction,
  request: IssuerRequest & { readonly isPreview: boolean },
  by: string = LOCAL,
) {
  try {
    const { choice, renewed } = manualIssuer(tx, request);
    return done({
      patterns: choice?.profile.allowedIdentifiers ?? [],
      renewed: renewed
        ? {
            der: renewed.der,
            isImported: renewed.account === IMPORTED,
            identifiers: renewed.identifiers,
          }
        : null,
    });
  } catch (error) {
    const refused = refusalFor(error);
    return request.isPreview ? refused : audited(tx, refused, by);
  }
}

/** What `issueManually` would issue now. It signs nothing, and looks up no CAA records. */
export function previewManually(tx: Transaction, command: ManualCommand) {
  try {
    const request = planned(tx, command);
    requireApproved(manualDenial(tx, request));
    return done(summaryOf(request));
  } catch (error) {
    return refusalFor(error);
  }
}

/** Passes the signer's answer to the command that waits for it. Returns false if there is none. */
export function takeManualAnswer(tx: Transaction, order: string, answer: IssueAnswer): boolean {
  const signing = waitingOf(tx.node).get(order);
  if (signing === undefined) return false;
  waitingOf(tx.node).delete(order);
  signing.answer = answer;
  tx.notify(keyOf(order));
  return true;
}

function begin(tx: Transaction, command: ManualCommand, signing: Signing): Wait {
  const request = planned(tx, command);
  requireApproved(requestManualCertificate(tx, request));
  const { order } = request.request;
  signing.asked = request;
  waitingOf(tx.node).set(order, signing);
  return { key: keyOf(order), ms: ACME_LIMITS.finalizeWaitMs };
}

function conclude(
  tx: Transaction,
  command: ManualCommand,
  outgoing: ManualRequest,
  answer: IssueAnswer | undefined,
  by: string,
) {
  const { request, profile } = outgoing;
  const { ca, order, identifiers } = request;
  if (answer === undefined || 'entry' in answer) {
    waitingOf(tx.node).delete(order);
    throw problem('serverInternal', 'the CAA lookup or the signature timed out');
  }
  if (!answer.ok) throw problem(answer.problem, answer.explanation ?? answer.detail);
  const { certificate } = answer;
  const { serial, spkiHash, notBeforeMs, notAfterMs } = certificate;
  // The policy may have changed, or a certificate been revoked, while the signer was busy.
  const renewed = renewedCertificate(tx, command);
  requireSupported(tx, identifiers);
  requireApproved(manualDenial(tx, { ...outgoing, key: { ...outgoing.key, spkiHash } }));
  const renews = renewed ? predecessorsAfter(command.renews!, renewed) : [];
  const about = { ca, order, account: MANUAL, operator: by, renews, ...(profile && { profile }) };
  const names = storeWithoutOrder(tx, about, identifiers, certificate);
  audit(tx, { kind: 'certificate-issued-manually', serial, names, profile, by });
  const chainPem = chainOf(tx.policy, tx.get('certificate', serial)!);
  const { rootPem } = caById(tx.policy, ca)!;
  return done({ serial, ...summaryOf(outgoing), notBeforeMs, notAfterMs, chainPem, rootPem });
}

/** Resolves the profile, the CA and the validity, as a new order does. Throws a Problem. */
function planned(tx: Transaction, command: ManualCommand): ManualRequest {
  const { csr, key, days, commonName } = command;
  // A peer may have revoked the old certificate a moment ago.
  if (command.renews !== undefined) tx.trySync('a renewal');
  const identifiers = sortIdentifiers(command.identifiers);
  const { choice, ca, renewed } = manualIssuer(tx, command);
  if (!isForIdentities(identifiers, choice?.profile)) requireOneKind(identifiers);
  requireSupported(tx, identifiers);
  if (identifiers.some(isDevice)) {
    throw problem('rejectedIdentifier', 'a device identifier requires an attestation');
  }
  if (identifiers.length > ACME_LIMITS.orderIdentifiers) {
    const detail = `a certificate can have at most ${ACME_LIMITS.orderIdentifiers} names`;
    throw problem('rejectedIdentifier', detail);
  }
  if (isAccountKey(tx, key.thumbprint)) {
    throw problem('badCSR', 'the CSR uses the key of an ACME account');
  }
  const isForMail = identifiers.some(({ type }) => type === 'email');
  const terms = choice?.profile.terms ?? (isForMail ? mailTerms(ca) : undefined);
  const request: IssueRequest = {
    ca: ca.id,
    order: `${MANUAL}/${tx.timestamp()}`,
    identifiers,
    csr,
    ...periodOf(cappedByChain(tx, ca), days, tx.now.wallMs),
    ...(terms && { terms }),
    isManual: true,
    ...(renewed && choice?.profile.keepsSubject && { subjectFrom: renewed.der }),
    ...(commonName !== undefined && allowsCommonName(ca, identifiers) && { commonName }),
  };
  return { request, profile: choice?.name, key };
}

/** An older node would not know the names, and could not renew them. */
function requireSupported(tx: Transaction, names: readonly Identifier[]): void {
  const hasIdentity = names.some(({ type }) => IDENTITY_TYPES.includes(type));
  if (!hasIdentity || featureGate(tx.node, 'identity-names').enabled) return;
  const detail = {
    problem: 'some nodes may not support URIs, UPNs and common names',
    fix: 'see which nodes to upgrade or start with',
    command: 'akamu cluster status',
  };
  throw problem('malformed', detail, { status: 409 });
}

/** Without a DNS SAN, OpenSSL checks the CN against DNS name constraints, which an IP address fails. */
function allowsCommonName({ nameConstraints }: CaPolicy, names: readonly Identifier[]): boolean {
  const isConstrained = nameConstraints.some(
    ({ permitted, excluded }) => permitted.dns ?? excluded.dns?.length,
  );
  return !isConstrained || names.some(({ type }) => type === 'dns' || type === 'email');
}

function periodOf(ca: CaPolicy, days: number | undefined, nowMs: number) {
  const validityMs = days === undefined ? ca.validityMs : days * DAY_MS;
  if (!(validityMs > 0 && validityMs <= ca.validityMs)) {
    const detail = {
      problem: `the maximum validity is ${formatDuration(ca.validityMs)}`,
      fix: 'request fewer days, or choose a profile that allows more',
    };
    throw problem('malformed', detail);
  }
  const period = readPeriod({ ...ca, validityMs }, {}, nowMs);
  // Both ends of a validity period are inclusive (RFC 5280 §4.1.2.5).
  return { notAfterMs: period.notBeforeMs + validityMs - 1000, ...period };
}

function summaryOf({ request, profile, key }: ManualRequest) {
  const { identifiers, ca, notBeforeMs, notAfterMs, commonName, subjectFrom, terms } = request;
  const names = [...new Set(identifiers.map(({ value }) => value))];
  const { keyType } = key;
  return {
    names,
    ca,
    profile: profile ?? null,
    keyType,
    notBeforeMs,
    notAfterMs: notAfterMs!,
    ...(commonName !== undefined && { commonName }),
    ...(subjectFrom !== undefined && { subjectFrom }),
    ...(terms && { terms }),
  };
}

function requireApproved(denial: ReturnType<typeof manualDenial>): void {
  if (denial === undefined) return;
  const { problem: type, detail, explanation, fix, held } = denial;
  if (held !== undefined) throw new HeldProblem(held);
  throw fix === undefined
    ? problem(type, explanation ?? detail)
    : problem('malformed', { problem: detail, fix });
}

function audited(tx: Transaction, refused: Refusal, by: string): Refusal {
  const kind = refused.code === 'issuance_denied' ? 'issuance-denied' : 'issuance-failed';
  audit(tx, { kind, order: MANUAL, detail: refused.error, by });
  return refused;
}

/** Rethrows anything but a Problem, such as a cache miss. */
function refusalFor(error: unknown): Refusal {
  if (!(error instanceof Problem)) throw error;
  if (error instanceof HeldProblem) return heldRefusal(error.subject);
  const { type, message, status } = error;
  if (type === 'serverInternal' || type === 'dns') {
    return refusal('unavailable', message, 'no certificate was issued; retry, or use another node');
  }
  const code = CODES.get(status) ?? 'issuance_denied';
  // The advice in other problems is meant for ACME clients.
  if (error.fix !== undefined && (type === 'badCSR' || type === 'malformed')) {
    return refusal(code, error.problem, error);
  }
  return refusal(code, message, FIXES.get(type) ?? 'change the request');
}

/** No record has this key: it only wakes the command. */
function keyOf(order: string): RecordKey {
  return { kind: 'signing', id: order };
}
