// Accounts (RFC 8555 §7.3): creation, lookup by key, contacts, terms, deactivation. The id is
// derived from the first key, so two nodes that register the same key create the same account.
// Invariant: a key belongs to at most one account. A node may have missed a key change, so it syncs
// with its peers before it binds a key. A partitioned node binds the key anyway.

import { registerMember } from '../../../crdt/fields.ts';
import { first, last } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { JsonObject } from '../../../lib/json.ts';
import { senderMember } from '../../../lib/sender.ts';
import { afterHeld } from '../../../runtime/held-entries.ts';
import type { Transaction } from '../app.ts';
import { compromiseRefusal } from '../certificates/compromise.ts';
import { type Actor, audit } from '../events.ts';
import { HeldProblem, isKeyHeld } from '../held.ts';
import { ACME_LIMITS } from '../limits.ts';
import { enforceAccountLimit, enforceUpdateLimit } from '../orders/rules.ts';
import type { Policy } from '../policy.ts';
import { ACCOUNT, ORDER } from '../records/kinds.ts';
import { accountStatus, loadAuthorizations, orderSpec, orderStatus } from '../records/records.ts';
import { type AccountCall, requireValid, type SignedCall, type WithPayload } from '../request.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { optionalBoolean, optionalMember } from '../web/payload-members.ts';
import { malformed, problem, STALE } from '../web/problem.ts';
import { accountUrl } from './account-url.ts';
import { bindExternalAccount } from './external-account.ts';
import { accountIdsFor, accountOfKey } from './key-holder.ts';

/** POST new-account (§7.3, §7.3.1). */
export function newAccount(call: WithPayload<SignedCall>): Outcome {
  const { tx, policy, signed } = call;
  const { client } = call.web;
  const { payload, key } = signed;
  const holder = accountOfKey(tx, key.thumbprint);
  if (holder.account !== undefined) {
    // §7.3.6: the key of a deactivated account is not accepted for anything.
    requireValid(tx, holder.account);
    return accountAnswer(200, call, holder.account);
  }
  if (optionalBoolean(payload, 'onlyReturnExisting') === true) {
    // Some clients check this before every registration, so do not wait for unreachable nodes.
    const detail = 'unknown account: no account exists for this key; register again';
    throw problem('accountDoesNotExist', detail, { syncWith: 'reachable' });
  }
  if (holder.former !== undefined) {
    throw problem('unauthorized', 'this key was replaced by a key change; use a new key', STALE);
  }
  const refusal = compromiseRefusal(tx, key.spkiHash);
  if (refusal !== undefined) throw problem('badPublicKey', refusal);
  const contact = readContacts(payload);
  requireTerms(policy, payload);
  enforceAccountLimit(call);
  const ids = accountIdsFor(tx.primitives, key.thumbprint);
  const id = ids.at(-1)!;
  // An entry for an account that is missing here has deactivated it, or replaced this key.
  const accounts = ids.map((each) => ({ kind: ACCOUNT.name, id: each }));
  if (afterHeld(tx, accounts) || isKeyHeld(tx, key.spkiHash)) throw new HeldProblem('this key');
  const eab = bindExternalAccount(call, signed, id);
  const at = tx.timestamp();
  tx.create(ACCOUNT, id, {
    made: first(at, {
      createdMs: tx.now.wallMs,
      ...(client !== undefined && { client }),
      ...senderMember(call.web.sender),
    }),
    status: 'valid',
    key: last(undefined, at, { ...key, jwk: { ...key.jwk } }),
    contact: last(undefined, at, contact),
    ...(payload['termsOfServiceAgreed'] === true && { terms: last(undefined, at, true) }),
    ...(eab !== undefined && { eab: first(at, { ...eab }) }),
  });
  audit(tx, { kind: 'account-created', account: id, kid: eab?.kid });
  return accountAnswer(201, call, tx.get('account', id)!);
}

/** POST account/{id} (§7.3.2, §7.3.6): update, deactivate or fetch (POST-as-GET). */
export function updateAccount(call: AccountCall): Outcome {
  const { tx, signed, ids } = call;
  const account = ownAccount(signed, ids[0]!);
  const { payload } = signed;
  if (payload !== undefined) change(call, account, payload);
  return accountAnswer(200, call, tx.get('account', account.id)!);
}

/** POST-as-GET account/{id}/orders (§7.1.2.1), a page at a time. */
export function listOrders({ tx, policy, signed, ids, query }: AccountCall): Outcome {
  const { id } = ownAccount(signed, ids[0]!);
  const after = query.get('after');
  const found = tx.select({
    kind: 'order',
    owner: id,
    ...(after !== undefined && { afterId: after }),
    limit: ACME_LIMITS.ordersPage + 1,
  });
  const seen = found.slice(0, pageLength(found));
  const page = seen.filter((order) => orderSpec(order).renewalOf === undefined);
  const pending = page.filter((order) => ORDER.read(order, 'status') === 'pending');
  loadAuthorizations(
    tx,
    pending.flatMap((order) => orderSpec(order).authorizations),
  );
  // §7.1.2.1: invalid orders are omitted.
  const orders = page
    .filter((order) => orderStatus(tx, order) !== 'invalid')
    .map((order) => `${policy.baseUrl}/acme/order/${order.id}`);
  const url = `${accountUrl(policy, id)}/orders`;
  const next = { url: `${url}?after=${seen.at(-1)?.id}`, rel: 'next' };
  return answer(200, { body: { orders }, links: found.length > seen.length ? [next] : [] });
}

/** Deactivates an account (§7.3.6). */
export function deactivate(tx: Transaction, account: Draft, actor: Actor): void {
  tx.put(ACCOUNT, account.id, { status: 'deactivated' });
  audit(tx, { kind: 'account-deactivated', account: account.id, ...actor });
}

/** How many of these orders fit on a page, given that their authorizations must be loaded too. */
function pageLength(orders: readonly Draft[]): number {
  let toRead = 0;
  const end = orders.findIndex((order, index) => {
    toRead += orderSpec(order).authorizations.length;
    return (
      index === ACME_LIMITS.ordersPage ||
      (index > 0 && toRead > ACME_LIMITS.ordersPageAuthorizations)
    );
  });
  return end < 0 ? orders.length : end;
}

/** The signer's account. Throws if the URL belongs to another account. */
function ownAccount({ account }: AccountCall['signed'], id: string): Draft {
  if (account.id !== id) throw problem('unauthorized', 'this URL belongs to another account');
  return account;
}

/** §7.3.2: other members are ignored, including `orders` and any other `status`. */
function change(call: AccountCall, account: Draft, payload: JsonObject): void {
  const { tx } = call;
  if (payload['status'] === 'deactivated') {
    deactivate(tx, account, { by: 'itself', via: 'acme' });
    return;
  }
  const at = tx.timestamp();
  if (optionalMember(payload, 'contact') !== undefined) {
    const contact = last(ACCOUNT.stored(account, 'contact'), at, readContacts(payload));
    enforceUpdateLimit(call);
    tx.put(ACCOUNT, account.id, { contact });
    audit(tx, { kind: 'account-contact-changed', account: account.id });
  }
  if (payload['termsOfServiceAgreed'] === true) {
    tx.put(ACCOUNT, account.id, { terms: last(ACCOUNT.stored(account, 'terms'), at, true) });
  }
}

function accountAnswer(status: number, { tx, policy }: SignedCall, account: Draft): Outcome {
  tx.acknowledge(account);
  const binding = registerMember(account, 'eab', 'jws');
  const location = accountUrl(policy, account.id);
  const body = {
    status: accountStatus(tx, account),
    contact: ACCOUNT.read(account, 'contact') ?? [],
    ...(ACCOUNT.read(account, 'terms') !== undefined && { termsOfServiceAgreed: true }),
    ...(binding !== undefined && { externalAccountBinding: binding }),
    orders: `${location}/orders`,
  };
  return answer(status, { body, location });
}

function readContacts(payload: JsonObject): string[] {
  const contact = optionalMember(payload, 'contact') ?? [];
  if (!Array.isArray(contact) || !contact.every((entry) => typeof entry === 'string')) {
    throw malformed('"contact" must be an array of strings');
  }
  if (contact.length > ACME_LIMITS.contacts) {
    throw problem('invalidContact', `an account can have at most ${ACME_LIMITS.contacts} contacts`);
  }
  // getssl puts a space after the colon, and clients without an address send an empty one.
  const urls = (contact as string[]).map((url) => url.replace(/^(mailto:) +/i, '$1'));
  const given = urls.filter((url) => url !== '' && url.toLowerCase() !== 'mailto:');
  given.forEach(checkContact);
  return given;
}

/** §7.3: mailto with one address and no header fields; other schemes are not supported. */
function checkContact(url: string): void {
  const scheme = /^([a-z][a-z0-9+.-]*):/i.exec(url)?.[1]?.toLowerCase();
  if (scheme === undefined) {
    const fix = 'put "mailto:" before an email address';
    throw problem('invalidContact', `contact "${url.slice(0, 100)}" is not a URL; ${fix}`);
  }
  if (scheme !== 'mailto') {
    throw problem('unsupportedContact', `contact scheme "${scheme}" is not supported; use mailto`);
  }
  const address = url.slice('mailto:'.length);
  const wellFormed = /^[^\s\p{Cc}@,?<>"()\\]+@[^\s\p{Cc}@,?<>"()\\]+$/u.test(address);
  if (!wellFormed || url.length > ACME_LIMITS.contactLength) {
    throw problem(
      'invalidContact',
      'a mailto contact must be a single email address without header fields',
    );
  }
}

function requireTerms(policy: Policy, payload: JsonObject): void {
  const agreed = optionalBoolean(payload, 'termsOfServiceAgreed') === true;
  if (policy.termsOfServiceUrl === undefined || agreed) return;
  throw problem(
    'userActionRequired',
    `agree to the terms of service at ${policy.termsOfServiceUrl} ("termsOfServiceAgreed": true)`,
    { headers: { Link: `<${policy.termsOfServiceUrl}>;rel="terms-of-service"` } },
  );
}
