// Manual issuance: an operator has a CSR signed, with no order and no challenge. The gate sees the
// request as an order of the account `manual`, so the settings for that account apply to it.
// Invariant: nothing is stored until the certificate is signed, and then the certificate and its audit
// line commit together. A signature that comes after a timeout or a restart never leaves the node.

import type { RecordKey } from '../../../crdt/record.ts';
import { isDevice } from '../../../lib/names/device.ts';
import { type Identifier, sortIdentifiers } from '../../../lib/names/identifier.ts';
import type { CsrInfo } from '../../../lib/primitives.ts';
import { isWithin } from '../../../lib/role.ts';
import { DAY_MS, formatDuration } from '../../../lib/time.ts';
import { slot } from '../../../runtime/context.ts';
import type { Wait } from '../../../runtime/module.ts';
import { done, type Refusal, refusal } from '../../../runtime/result.ts';
import type { Memory } from '../../../runtime/transaction.ts';
import type { IssueAnswer, IssueRequest } from '../../ca/issuance.ts';
import type { CaPolicy } from '../../ca/policy.ts';
import { caById, issuingCa } from '../../ca/policy.ts';
import { LOG_CA } from '../../issuance-log/contract.ts';
import { LOCAL } from '../accounts/commands.ts';
import { isAccountKey } from '../accounts/key-holder.ts';
import type { Context, Transaction } from '../app.ts';
import { chainOf, storeWithoutOrder } from '../certificates/certificate.ts';
import { audit } from '../events.ts';
import { ACME_LIMITS } from '../limits.ts';
import { requireOneKind } from '../orders/order.ts';
import { cappedByChain, readPeriod } from '../orders/period.ts';
import { chosenIssuer, hasDirectory, mailTerms, takesOrders } from '../orders/profile.ts';
import { MANUAL } from '../records/records.ts';
import { Problem, problem } from '../web/problem.ts';
import {
  MANUAL_ACCOUNT,
  type ManualRequest,
  manualDenial,
  requestManualCertificate,
} from './issue.ts';

export interface ManualCommand {
  /** DER, unpadded base64url. Only its key is used. */
  readonly csr: string;
  /** As the caller read it from the CSR. The signer checks the CSR again. */
  readonly key: Omit<CsrInfo, 'names'>;
  readonly identifiers: readonly Identifier[];
  /** As in `IssueRequest`. */
  readonly commonName?: string | undefined;
  readonly profile?: string | undefined;
  /** The ID of a configured CA. */
  readonly ca?: string | undefined;
  /** Shortens the validity of the profile or the CA. */
  readonly days?: number | undefined;
  /** The only CAs that the operator may use. */
  readonly cas?: readonly string[] | undefined;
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
  ['rejectedIdentifier', `change the names (operators count as the account "${MANUAL}")`],
]);

/** Runs twice: to ask the signer, and to store its answer. */
export function issueManually(tx: Transaction, command: ManualCommand, by: string = LOCAL) {
  const signing = signingOutcome(tx.memory);
  try {
    if (signing.asked === undefined) return begin(tx, command, signing);
    return conclude(tx, signing.asked, signing.answer, by);
  } catch (error) {
    const refused = refusalFor(error);
    const kind = refused.code === 'issuance_denied' ? 'issuance-denied' : 'issuance-failed';
    audit(tx, { kind, order: MANUAL, detail: refused.error, by });
    return refused;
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
  if (!answer.ok) throw problem(answer.problem, answer.detail);
  const { certificate } = answer;
  const { serial, spkiHash, notBeforeMs, notAfterMs } = certificate;
  // The policy may have changed, or the key been reported, while the signer was busy.
  requireApproved(manualDenial(tx, { ...outgoing, key: { ...outgoing.key, spkiHash } }));
  const about = { ca, order, account: MANUAL, operator: by, ...(profile && { profile }) };
  const names = storeWithoutOrder(tx, about, identifiers, certificate);
  audit(tx, { kind: 'certificate-issued-manually', serial, names, profile, by });
  const chainPem = chainOf(tx.policy, tx.get('certificate', serial)!);
  const { rootPem } = caById(tx.policy, ca)!;
  return done({ serial, ...summaryOf(outgoing), notBeforeMs, notAfterMs, chainPem, rootPem });
}

/** Resolves the profile, the CA and the validity, as a new order does. Throws a Problem. */
function planned(tx: Transaction, command: ManualCommand): ManualRequest {
  const { csr, key, days, commonName } = command;
  const identifiers = sortIdentifiers(command.identifiers);
  requireOneKind(identifiers);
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
  const { choice, ca } = issuerOf(tx, command);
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
    ...(commonName !== undefined && allowsCommonName(ca, identifiers) && { commonName }),
  };
  return { request, profile: choice?.name, key };
}

/**
 * Chooses the profile and the CA as the directory of `ca` would. To an operator who is limited to some
 * CAs, the others look as if they did not exist.
 */
function issuerOf(tx: Transaction, { profile, ca: given, cas }: ManualCommand) {
  const { policy } = tx;
  const needsOwn = profile === undefined && !isWithin(cas, issuingCa(policy).id);
  const own = needsOwn ? (cas!.find((ca) => takesOrders(policy, { ca })) ?? cas![0]!) : undefined;
  const id = given ?? own;
  const scope = id === undefined ? undefined : { ca: id };
  if (scope && !(hasDirectory(policy, scope) && isWithin(cas, scope.ca))) {
    throw problem('malformed', `the CA "${id}" does not exist; check its ID with akamu ca show`);
  }
  const call = { tx, policy, ...(scope && { scope }) };
  const { ca, choice } = chosenIssuer(call, MANUAL_ACCOUNT, profile);
  if (!isWithin(cas, ca.id)) {
    throw problem('invalidProfile', `the profile "${choice?.name}" belongs to another CA`);
  }
  if (ca.id === LOG_CA && ca.chainPem === '') {
    throw problem('invalidProfile', 'Merkle Tree certificates can only be ordered through ACME');
  }
  return { choice, ca };
}

/** Without a DNS SAN, OpenSSL checks the CN against DNS name constraints, which an IP address fails. */
function allowsCommonName({ nameConstraints }: CaPolicy, names: readonly Identifier[]): boolean {
  const isConstrained = nameConstraints.some(
    ({ permitted, excluded }) => permitted.dns ?? excluded.dns?.length,
  );
  return !isConstrained || names.some(({ type }) => type !== 'ip');
}

function periodOf(ca: CaPolicy, days: number | undefined, nowMs: number) {
  const validityMs = days === undefined ? ca.validityMs : days * DAY_MS;
  if (!(validityMs > 0 && validityMs <= ca.validityMs)) {
    const detail = `the maximum validity is ${formatDuration(ca.validityMs)}; request fewer days, or choose a profile that allows more`;
    throw problem('malformed', detail);
  }
  const period = readPeriod({ ...ca, validityMs }, {}, nowMs);
  // Both ends of a validity period are inclusive (RFC 5280 §4.1.2.5).
  return { notAfterMs: period.notBeforeMs + validityMs - 1000, ...period };
}

function summaryOf({ request, profile, key }: ManualRequest) {
  const { identifiers, ca, notBeforeMs, notAfterMs, commonName, terms } = request;
  const names = identifiers.map(({ value }) => value);
  const { keyType } = key;
  return {
    names,
    ca,
    profile: profile ?? null,
    keyType,
    notBeforeMs,
    notAfterMs: notAfterMs!,
    ...(commonName !== undefined && { commonName }),
    ...(terms && { terms }),
  };
}

function requireApproved(denial: ReturnType<typeof manualDenial>): void {
  if (denial !== undefined) throw problem(denial.problem, denial.detail);
}

/** Rethrows anything but a Problem, such as a cache miss. */
function refusalFor(error: unknown): Refusal {
  if (!(error instanceof Problem)) throw error;
  const { type, message } = error;
  if (type === 'serverInternal' || type === 'dns') {
    return refusal('unavailable', message, 'no certificate was issued; retry, or use another node');
  }
  // These may already end with a fix.
  const at = type === 'badCSR' || type === 'malformed' ? message.lastIndexOf('; ') : -1;
  if (at > 0) return refusal('issuance_denied', message.slice(0, at), message.slice(at + 2));
  return refusal('issuance_denied', message, FIXES.get(type) ?? 'change the request');
}

/** No record has this key: it only wakes the command. */
function keyOf(order: string): RecordKey {
  return { kind: 'signing', id: order };
}
