// The email-reply-00 challenge (RFC 8823). One part of the token is sent by email and the other in
// the challenge. Any node can process the reply. Parsing and sending email is in server/features/acme/validate.
// Invariant: only a reply from the address itself, derived from both parts, validates it. A wrong
// digest invalidates the challenge, which prevents guessing (§6).

import { first, last } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import { toBase64Url } from '../../../lib/bytes.ts';
import { type IdentifierReading, unsupported } from '../../../lib/names/identifier.ts';
import { domainOf, isSameAddress } from '../../../lib/names/mail-address.ts';
import { unreachablePeers } from '../../../runtime/absence.ts';
import { claimed } from '../../../runtime/leases.ts';
import { done } from '../../../runtime/result.ts';
import { peersUnreachable } from '../../operators/refusals.ts';
import { accountUrl } from '../accounts/account-url.ts';
import type { Transaction } from '../app.ts';
import type { ValidationRequest } from '../contract/validation.ts';
import { audit } from '../events.ts';
import { validationIdentities } from '../orders/profile.ts';
import type { Policy } from '../policy.ts';
import { AUTHORIZATION } from '../records/kinds.ts';
import {
  type AuthorizationSpec,
  accountKey,
  authorizationSpec,
  authorizationStatus,
  challengeFailure,
} from '../records/records.ts';
import type { AccountCall } from '../request.ts';
import { errorObject, type ProblemType } from '../web/problem.ts';

const TYPE = 'email-reply-00';
/** The length of `Transaction.newId()`: 128 bits, the minimum in §3. */
const SECRET = 22;
const TOKEN = /^[\w-]{44,64}$/;

/**
 * Token part 1: the authorization's id and secret. Its length is a multiple of four, so the result
 * is the same whether a client joins the two parts as text or as decoded bytes.
 */
function mailToken(authorization: Draft): string {
  return authorization.id + authorizationSpec(authorization).mailSecret;
}

/** Why policy rejects an email identifier, regardless of validation. */
export function refusalOfAddress(
  { mail }: Policy,
  reading: IdentifierReading,
): Extract<IdentifierReading, { ok: false }> | undefined {
  if (mail === undefined) return unsupported('email');
  if (!reading.ok) return reading;
  const { value } = reading.value;
  if (mail.domains.includes(domainOf(value))) return undefined;
  const reason = `"${value}" is not in an email domain that this server issues for`;
  return { ok: false, problem: 'rejectedIdentifier', reason };
}

/** Has the challenge email sent (§3.1). */
export function startMailChallenge({ tx, policy, signed }: AccountCall, id: string): void {
  const authorization = tx.get('authorization', id)!;
  const owner = claimed(tx, authorization);
  tx.put(AUTHORIZATION, id, { mail: 'processing', ...owner });
  const request = mailRequest(tx, policy, authorization, signed.account);
  tx.emit({ kind: 'validate', authorization: id, request });
}

/** The request that makes the validator send the challenge email. */
export function mailRequest(
  { now }: Transaction,
  policy: Policy,
  authorization: Draft,
  account: Draft,
): ValidationRequest {
  const { identifier, wildcard, token } = authorizationSpec(authorization);
  return {
    type: TYPE,
    identifier,
    wildcard,
    token,
    mailToken: mailToken(authorization),
    keyAuthorization: keyAuthorization(authorization, account),
    accountUrl: accountUrl(policy, account.id),
    caaIdentities: validationIdentities(policy),
    sinceMonoMs: now.monoMs,
    afterMs: 0,
  };
}

/** §3, item 6: the key authorization uses both parts of the token. */
function keyAuthorization(authorization: Draft, account: Draft): string {
  const { token } = authorizationSpec(authorization);
  return `${mailToken(authorization)}${token}.${accountKey(account).thumbprint}`;
}

export interface MailReplyCommand {
  /** Token part 1, from the Subject header. */
  readonly token: string;
  /** The sender. */
  readonly from: string;
  /** The content of the ACME RESPONSE block. */
  readonly response?: string;
  /** Why the email cannot be trusted, whatever it contains. */
  readonly fault?: string;
}

/** Decides a challenge by a reply that came by email (RFC 8823). */
export function takeMailReply(tx: Transaction, reply: MailReplyCommand, by: string | undefined) {
  const authorization = findAuthorizationByToken(tx, reply.token);
  if (authorization === undefined) {
    if (TOKEN.test(reply.token) && mayBeElsewhere(tx)) {
      return peersUnreachable('this node has no challenge for this email');
    }
    const detail = 'the subject does not match any recent challenge email from this CA';
    tx.log('info', 'acme', 'ignored an incoming email', { from: reply.from, detail });
    return judged(false, detail);
  }
  const spec = authorizationSpec(authorization);
  const status = authorizationStatus(authorization, tx.now.wallMs);
  if (status !== 'pending')
    return judged(status === 'valid', `the order for this email is ${status}`);
  const details = {
    authorization: authorization.id,
    account: spec.account,
    name: spec.identifier.value,
  };
  const rejection = replyError(reply, spec);
  if (rejection !== undefined) {
    tx.log('info', 'acme', 'rejected a challenge reply', { ...details, detail: rejection });
    return refuse(tx, authorization, 'pending', 'unauthorized', rejection);
  }
  const account = tx.get('account', spec.account);
  if (account === undefined && mayBeElsewhere(tx)) {
    return peersUnreachable('this node does not have the account that this email is for');
  }
  const wanted = account && tx.primitives.sha256(keyAuthorization(authorization, account));
  if (wanted === undefined || reply.response !== toBase64Url(wanted)) {
    // A wrong response is final, but the account may have just changed its key on another node.
    if (!tx.syncBarrier('a refusal', 'all but long-unreachable')) {
      return peersUnreachable('the response does not match the account key that this node has');
    }
    const detail = 'the response in the email does not match the account key; create a new order';
    audit(tx, { kind: 'mail-reply-rejected', ...details, detail, by });
    return refuse(tx, authorization, 'invalid', 'incorrectResponse', detail);
  }
  const validated = first(tx.timestamp(), { type: TYPE, atMs: tx.now.wallMs });
  tx.put(AUTHORIZATION, authorization.id, { [TYPE]: 'valid', status: 'valid', validated });
  audit(tx, { kind: 'mail-reply-accepted', ...details, by });
  return judged(true, `${spec.identifier.value} is validated`);
}

/** A reply is sent only once, so the mail server has to keep it until every node has been asked. */
function mayBeElsewhere(tx: Transaction): boolean {
  tx.trySync('a refusal');
  return unreachablePeers(tx).length > 0;
}

/** The authorization whose challenge email had this token. */
function findAuthorizationByToken(tx: Transaction, token: string): Draft | undefined {
  if (!TOKEN.test(token)) return undefined;
  const authorization = tx.get('authorization', token.slice(0, -SECRET));
  return authorization && mailToken(authorization) === token ? authorization : undefined;
}

/** Why this reply is unusable, if it is. The challenge then stays open for another reply. */
function replyError(
  { from, response, fault }: MailReplyCommand,
  { identifier: { value } }: AuthorizationSpec,
): string | undefined {
  if (!isSameAddress(from, value)) return `the reply came from ${from} instead of ${value}`;
  if (fault !== undefined) return `the reply from ${from} was rejected: ${fault}`;
  return response === undefined
    ? `the reply from ${from} contains no ACME RESPONSE block`
    : undefined;
}

function refuse(
  tx: Transaction,
  authorization: Draft,
  status: 'pending' | 'invalid',
  problem: ProblemType,
  detail: string,
) {
  const error = last(
    AUTHORIZATION.stored(authorization, 'error'),
    tx.timestamp(),
    errorObject(problem, detail),
  );
  const state = status === 'invalid' ? challengeFailure(authorization, TYPE) : { [TYPE]: status };
  tx.put(AUTHORIZATION, authorization.id, { ...state, error });
  return judged(false, detail);
}

function judged(proven: boolean, detail: string) {
  return done({ proven, detail });
}
