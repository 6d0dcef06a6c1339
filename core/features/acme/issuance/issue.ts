// Takes an order or a direct request to the signer: loads what the gate (gate.ts) needs, asks it, and
// emits the `issue` effect.
// Invariant: no other file emits that effect (tools/repo/gate.test.ts).

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { fromBase64Url } from '../../../lib/bytes.ts';
import { isDevice } from '../../../lib/names/device.ts';
import type { IssueRequest, LogProof } from '../../ca/issuance.ts';
import type { Transaction } from '../app.ts';
import { compromiseKey, compromiseRefusal } from '../certificates/compromise.ts';
import { isAccountHeld, isGrantHeld, isKeyHeld } from '../held.ts';
import type { Policy } from '../policy.ts';
import { termOf } from '../records/auto-renewal.ts';
import {
  accountStatus,
  authorizationSpec,
  caOf,
  eabKeyOf,
  eabRecordOf,
  loadAuthorizations,
  MANUAL,
  type OrderSpec,
  orderSpec,
} from '../records/records.ts';
import { canceledMsOf } from '../star/auto-renewal.ts';
import { type Problem, problem } from '../web/problem.ts';
import { certificatePowerError, creatorOf } from './ca-powers.ts';
import { caaQuestions, unprovenCaaQuestions } from './caa.ts';
import { type Denial, gate, type SubjectKey } from './gate.ts';
import { keptSubjectNames } from './kept-subject.ts';

/**
 * Has the certificate signed for an order that has a CSR, or returns why the gate denies it. Writes
 * nothing. `proof`: the order's entry is in the issuance log.
 */
export function requestCertificate(
  tx: Transaction,
  policy: Policy,
  order: Draft,
  proof?: LogProof,
): Denial | undefined {
  const denial = checkOrderAtGate(tx, policy, order);
  if (denial !== undefined) return denial;
  // CAA was checked before the entry was logged.
  const caa = proof === undefined ? caaQuestions(tx, policy, order) : [];
  tx.emit({ kind: 'issue', request: { ...issueRequest(order), ...(proof && { proof }) }, caa });
  return undefined;
}

/**
 * Asks the gate about an order that has a CSR, under the current policy and records. `signedKey`: the
 * SPKI hash in its certificate, once there is one.
 */
export function checkOrderAtGate(
  tx: Transaction,
  policy: Policy,
  order: Draft,
  signedKey?: string,
): Denial | undefined {
  const spec = orderSpec(order);
  const { identifiers, profile, terms, grantedBy, renewalOf } = spec;
  const star = renewalOf === undefined ? undefined : tx.get('order', renewalOf);
  if (star !== undefined && canceledMsOf(star) !== undefined)
    return { problem: 'unauthorized', detail: 'the STAR order was canceled' };
  const record = tx.get('account', spec.account);
  const account = record && {
    record,
    status: accountStatus(tx, record),
    eabKey: eabRecordOf(tx, record),
  };
  const info = keyOf(tx, order);
  const isCompromised = info !== undefined && !!compromiseRefusal(tx, signedKey ?? info.spkiHash);
  const key = info && { ...info, isCompromised };
  const ca = caOf(spec);
  const held = record && heldSubject(tx, record, grantedBy, signedKey ?? info?.spkiHash);
  const powerError =
    grantedBy &&
    certificatePowerError(tx, creatorOf(account?.eabKey), grantedNames(tx, spec), terms);
  const applicant = { for: 'order', account, grantedBy, powerError } as const;
  return gate({ ...applicant, policy, ca, identifiers, profile, terms, key, held }, tx.now.wallMs);
}

/** A request without an order (direct.ts). */
export interface DirectRequest {
  readonly request: IssueRequest;
  readonly profile: string | undefined;
  readonly key: Omit<SubjectKey, 'isCompromised'>;
  /** The name of the operator, if the request is manual. */
  readonly operator?: string;
}

/** An account, and the EAB key whose grants stand in for challenges, unless a token does. */
export interface Grantee {
  readonly account: Draft;
  readonly grantedBy?: string;
}

/** Stands in for the account of a manual request. It is never stored. */
export const MANUAL_ACCOUNT: Draft = { kind: 'account', id: MANUAL, fields: {} };

/** Like `requestCertificate`. No name was validated, so CAA is checked for all of them. */
export function requestDirectCertificate(
  tx: Transaction,
  direct: DirectRequest,
  grantee: Grantee | undefined,
): Denial | undefined {
  const denial = directDenial(tx, direct, grantee);
  if (denial !== undefined) return denial;
  const { request } = direct;
  // An email address in a subject is a contact, which CAA does not cover.
  const commonNames = keptSubjectNames(request)?.filter(({ type }) => type === 'cn') ?? [];
  const identifiers = [...request.identifiers, ...commonNames];
  const account = grantee?.account.id ?? MANUAL;
  const caa = unprovenCaaQuestions(tx.policy, { ...request, identifiers }, account);
  tx.emit({ kind: 'issue', request, caa });
  return undefined;
}

/**
 * Asks the gate about a direct request, under the current policy and records. A grantee's request
 * counts as its order, and any other as an operator's.
 */
export function directDenial(
  tx: Transaction,
  direct: DirectRequest,
  grantee?: Grantee,
): Denial | undefined {
  const { policy, now } = tx;
  const { request, profile } = direct;
  const { ca, identifiers, terms } = request;
  const { account: record = MANUAL_ACCOUNT, grantedBy } = grantee ?? {};
  const status = grantee ? accountStatus(tx, record) : 'valid';
  const account = { record, status, eabKey: eabRecordOf(tx, record) };
  const subjectNames = keptSubjectNames(request);
  const names = [...identifiers, ...(subjectNames ?? [])];
  const voucher = grantedBy ? creatorOf(account.eabKey) : direct.operator;
  const powerError =
    voucher === undefined ? undefined : certificatePowerError(tx, voucher, names, terms);
  const applicant = { for: grantee ? 'order' : 'manual', account, grantedBy, powerError } as const;
  const key = { ...direct.key, isCompromised: !!compromiseRefusal(tx, direct.key.spkiHash) };
  const held = heldSubject(tx, record, grantedBy, key.spkiHash);
  return gate(
    { ...applicant, policy, ca, identifiers, profile, terms, key, subjectNames, held },
    now.wallMs,
  );
}

/** An authorization that has been deleted, as for a later STAR certificate, counts as a grant. */
function grantedNames(tx: Transaction, { identifiers, authorizations }: OrderSpec) {
  const loaded = loadAuthorizations(tx, authorizations);
  return identifiers.filter((_, at) => !loaded[at] || authorizationSpec(loaded[at]).grantedBy);
}

function heldSubject(
  tx: Transaction,
  account: Draft,
  grantedBy: string | undefined,
  spkiHash: string | undefined,
): string | undefined {
  if (isAccountHeld(tx, account)) return 'this account or its key';
  if (grantedBy !== undefined && isGrantHeld(tx, account)) return "this account's EAB key";
  return spkiHash !== undefined && isKeyHeld(tx, spkiHash) ? "the CSR's key" : undefined;
}

/** Loads the records that the gate reads for these orders in two batches, instead of one by one. */
export function loadForGate(tx: Transaction, orders: readonly Draft[]): void {
  const accounts = orders.map((order) => ({ kind: 'account', id: orderSpec(order).account }));
  const keys = orders.flatMap((order) => keyOf(tx, order) ?? []);
  const stars = orders.flatMap((order) => orderSpec(order).renewalOf ?? []);
  const reports = keys.map(({ spkiHash }) => compromiseKey(spkiHash));
  tx.need([...accounts, ...reports, ...stars.map((id) => ({ kind: 'order', id }))]);
  const found = accounts.flatMap(({ kind, id }) => tx.get(kind, id) ?? []);
  tx.need(found.flatMap((account) => eabKeyOf(tx.primitives, account) ?? []));
}

/** The error response for a denial that leaves the order unchanged. */
export function problemFor({ problem: type, detail }: Denial): Problem {
  if (type === 'serverInternal') return problem(type, detail, { status: 503 });
  return problem(type, detail, type === 'rejectedIdentifier' ? { status: 403 } : {});
}

/** Finalizing stores these next to the CSR, which is slow to verify. Older versions did not. */
function keyOf(tx: Transaction, order: Draft): Omit<SubjectKey, 'isCompromised'> | undefined {
  const spkiHash = registerMember(order, 'csr', 'spkiHash');
  const keyType = registerMember(order, 'csr', 'keyType');
  if (typeof spkiHash === 'string' && typeof keyType === 'string') return { spkiHash, keyType };
  const der = fromBase64Url(String(registerMember(order, 'csr', 'csr')));
  const reading = der && tx.primitives.readCsr(der, orderSpec(order).identifiers.filter(isDevice));
  return reading?.ok ? reading.value : undefined;
}

/**
 * The signing request for a finalized order. It depends only on the CSR and on what was fixed when
 * the order was created, so it is the same on every node. The time at which the order became ready
 * would not be: each side of a partition can validate its names at a different time.
 */
function issueRequest(order: Draft): IssueRequest {
  const spec = orderSpec(order);
  const { createdMs, identifiers, autoRenewal, terms } = spec;
  const { notBeforeMs, notAfterMs } = autoRenewal === undefined ? spec : termOf(order, 0);
  return {
    ca: caOf(spec),
    order: order.id,
    identifiers,
    csr: String(registerMember(order, 'csr', 'csr')),
    notBeforeMs: notBeforeMs ?? createdMs,
    ...(notAfterMs !== undefined && { notAfterMs }),
    ...(terms !== undefined && { terms }),
  };
}
