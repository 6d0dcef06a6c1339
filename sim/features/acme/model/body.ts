// The reference model for response bodies and headers: RFC 8555 §6.5 (nonces), §6.7 (problems) and
// §7.1 (links and objects), checked against the node's records at response time.
// Read-only. The expected status is decided in model.ts.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { ChallengeType } from '../../../../core/features/acme/contract/validation.ts';
import { ACCOUNT, CERTIFICATE, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import {
  authorizationSpec,
  certificateSpec,
  issuedMsOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import type { Json, JsonObject } from '../../../../core/lib/json.ts';
import { type Identifier, identifierKey } from '../../../../core/lib/names/identifier.ts';
import { formatTime } from '../../../../core/lib/time.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { headerOf, idOf, type RequestMetadata } from '../client/exchange-metadata.ts';
import { POLICY } from '../policy.ts';
import { serialOfRenewal } from '../serial-number.ts';
import { accountStatusOf, isCertifiable, isShared } from './model.ts';
import { nameKeys } from './names.ts';
import { statusOf } from './order.ts';
import { wrongCurrent, wrongRenewal } from './renewal.ts';
import { authorizes } from './rules.ts';
import { authorizationStatus, challengeStatus, recallOf } from './status.ts';
import type { ModelStore } from './types.ts';

/** A successful response, with its request and the state of its node. */
interface Exchange extends RequestMetadata {
  /** The record that the response is about. */
  readonly id: string;
  readonly status: number;
  readonly text: string;
  readonly body: JsonObject;
  readonly model: ModelStore;
  readonly nowMs: number;
}

const CHECKS: { readonly [route: string]: (exchange: Exchange) => string | undefined } = {
  'new-account': (exchange) => wrongBinding(exchange) ?? wrongAccount(exchange),
  account: wrongAccount,
  'new-order': (exchange) => wrongNewOrder(exchange) ?? wrongOrder(exchange),
  finalize: (exchange) => wrongFinalization(exchange) ?? wrongOrder(exchange),
  order: wrongOrder,
  authz: wrongAuthorization,
  'new-authz': wrongAuthorization,
  challenge: wrongChallenge,
  cert: wrongCertificate,
  'cert-full': wrongCertificate,
  'star-certificate': ({ text, id, model, nowMs }) => wrongCurrent(text, id, model, nowMs),
  orders: wrongList,
  'renewal-info': wrongWindow,
};

/** Describes a defect in the form of any response; undefined if there is none. */
export function wrongForm(web: WebRequest, response: WebResponse): string | undefined {
  const isBusy = response.status === 503;
  const nonce = headerOf(response, 'Replay-Nonce');
  if (web.method === 'POST' && nonce === undefined && !isBusy) return 'a POST without Replay-Nonce';
  if (nonce !== undefined && headerOf(response, 'Cache-Control') !== 'no-store') {
    return 'a nonce that caches may keep';
  }
  if (response.status === 201 && headerOf(response, 'Location') === undefined) {
    return '201 without Location';
  }
  return response.status >= 400 ? wrongProblem(response) : undefined;
}

/** Describes a defect in the body of a successful response; undefined if there is none. */
export function wrongBody(
  metadata: RequestMetadata,
  response: WebResponse,
  model: ModelStore,
  nowMs: number,
): string | undefined {
  const hasLocation = /^(new-|account)/.test(metadata.route);
  const id = hasLocation ? idOf(headerOf(response, 'Location')) : metadata.ids[0]!;
  const text = typeof response.body === 'string' ? response.body : '';
  const { status } = response;
  const body = bodyOf(response);
  return CHECKS[metadata.route]?.({ ...metadata, id, status, text, body, model, nowMs });
}

/** RFC 7807 §3, RFC 8555 §6.7. */
function wrongProblem(response: WebResponse): string | undefined {
  const { type, status, detail } = bodyOf(response);
  if (headerOf(response, 'Content-Type') !== 'application/problem+json') return 'no problem type';
  if (typeof type !== 'string' || !type.startsWith('urn:ietf:params:acme:error:')) return 'no URN';
  if (status !== response.status) return `status ${status} in the body`;
  return typeof detail === 'string' && detail !== '' ? undefined : 'no detail';
}

/** §7.3.4: a new account uses up its EAB key. */
function wrongBinding({ status, inner, id, model }: Exchange): string | undefined {
  if (status !== 201 || inner?.kid === undefined || isShared(inner.kid, model)) return undefined;
  const key = model.get('eab', inner.kid);
  const user = key && registerMember(key, 'used', 'account');
  return user === id ? undefined : `the EAB key ${inner.kid} does not name its new account`;
}

function wrongAccount({ body, id, model }: Exchange): string | undefined {
  const account = model.get('account', id);
  if (account === undefined) return `account ${id} does not exist`;
  if (body['status'] !== accountStatusOf(model, account)) return `status ${body['status']}`;
  const contact = ACCOUNT.read(account, 'contact') ?? [];
  return sameJson(body['contact'] ?? [], contact) ? undefined : 'other contacts';
}

/** §7.4: an order lists the requested names, each with an authorization of the same account. */
function wrongNewOrder({ payload, account, body, model }: Exchange): string | undefined {
  const requested = payload!['identifiers'] as unknown as readonly Identifier[];
  const { notAfter, notBefore, profile } = payload!;
  if (body['notBefore'] !== notBefore) return `notBefore ${body['notBefore']}`;
  if (body['profile'] !== profile) return `the profile ${body['profile']}`;
  if (notAfter !== undefined && body['notAfter'] !== notAfter)
    return `notAfter ${body['notAfter']}`;
  if (!sameJson(body['auto-renewal'] ?? null, payload!['auto-renewal'] ?? null))
    return 'other auto-renewal terms';
  const wanted = nameKeys(requested);
  const named = (body['identifiers'] as unknown as readonly Identifier[]).map(identifierKey);
  if (wanted.join() !== named.join()) return `names ${named.join()}`;
  const proofs = (body['authorizations'] as readonly string[]).map((url) => {
    const record = model.get('authorization', idOf(url));
    return record && authorizationSpec(record).account === account ? record : undefined;
  });
  const isIdle = proofs.some(
    (proof) => !requested.some((name) => proof && authorizes(proof, name)),
  );
  if (isIdle) return 'an authorization for none of the names, or of another account';
  const bare = requested.find((name) => !proofs.some((proof) => authorizes(proof!, name)));
  return bare && `no authorization for ${bare.value}`;
}

/** Checks the accepted CSR, which may have arrived long before this response. */
function wrongFinalization({ id, inner, model }: Exchange): string | undefined {
  const order = model.get('order', id);
  const isRight = order !== undefined && isCertifiable(inner, order, model);
  return isRight ? undefined : 'a CSR with other names than the order, or the key of an account';
}

function wrongOrder({ body, model, nowMs }: Exchange): string | undefined {
  const order = model.get('order', idOf(body['finalize']));
  if (order === undefined) return 'an order that does not exist';
  const status = statusOf(model, order, nowMs);
  const shownStatus = ORDER.read(order, 'canceled') === undefined ? status : 'canceled';
  if (body['status'] !== shownStatus) return `status ${body['status']} instead of ${status}`;
  const ids = (body['authorizations'] as readonly string[]).map(idOf);
  // One authorization can cover several names.
  if (ids.join() !== [...new Set(orderSpec(order).authorizations)].join())
    return 'other authorizations';
  if (body['replaces'] !== orderSpec(order).replaces) return `replaces ${body['replaces']}`;
  if (body['profile'] !== orderSpec(order).profile) return `the profile ${body['profile']}`;
  const { autoRenewal } = orderSpec(order);
  if (autoRenewal !== undefined) return wrongRenewal(body, status);
  const serial = registerMember(order, 'certificate', 'serial');
  const shown = body['certificate'] === undefined ? undefined : idOf(body['certificate']);
  if (shown !== serial) return `certificate ${shown} instead of ${String(serial)}`;
  if (status === 'valid' && serial === undefined) return 'valid without certificate';
  return status === 'valid' ? wrongTerms(order, model) : undefined;
}

/** A certificate has the validity that its profile had at order time, or one second less. */
function wrongTerms(order: StoredRecord, model: ModelStore): string | undefined {
  const { terms, profile } = orderSpec(order);
  const serial = String(registerMember(order, 'certificate', 'serial'));
  const certificate = model.get('certificate', serial);
  // Email orders have terms too, but no profile, and expire at the requested time.
  if (profile === undefined || !certificate || !CERTIFICATE.read(certificate, 'made'))
    return undefined;
  const { notBeforeMs, notAfterMs } = certificateSpec(certificate);
  const missingMs = terms!.validityMs - (notAfterMs - notBeforeMs);
  return missingMs === 0 || missingMs === 1000 ? undefined : 'a certificate of other terms';
}

function wrongAuthorization({ body, id, model, nowMs }: Exchange): string | undefined {
  const record = model.get('authorization', id);
  if (record === undefined) return 'an authorization that does not exist';
  const status = authorizationStatus(record, nowMs);
  if (body['status'] !== status) return `status ${body['status']} instead of ${status}`;
  const { identifier, wildcard, subdomains = false } = authorizationSpec(record);
  if (!sameJson(body['identifier'] as Json, { ...identifier })) return 'another identifier';
  // §7.1.4: `wildcard` is absent or true.
  if ((body['wildcard'] === true) !== wildcard) return 'a wrong wildcard member';
  // RFC 9444 §4.1.
  if ((body['subdomainAuthAllowed'] === true) !== subdomains)
    return 'a wrong subdomainAuthAllowed member';
  const shown = body['challenges'] as readonly JsonObject[];
  const odd = shown.find((challenge) => {
    return challenge['status'] !== shownStatus(record, challenge['type'] as ChallengeType);
  });
  return odd && `challenge ${odd['type']} as ${odd['status']}`;
}

function wrongChallenge({ body, id, ids, model }: Exchange): string | undefined {
  const record = model.get('authorization', id)!;
  const status = shownStatus(record, ids[1] as ChallengeType);
  if (body['token'] !== authorizationSpec(record).token) return 'another token';
  return body['status'] === status ? undefined : `${body['status']} instead of ${status}`;
}

/** Clients poll while a challenge is pending, so it is shown as pending until it is decided. */
function shownStatus(record: StoredRecord, type: ChallengeType): string {
  const status = challengeStatus(record, type);
  return status === 'processing' ? 'pending' : status;
}

function wrongCertificate({ text, id, model }: Exchange): string | undefined {
  const { der } = certificateSpec(model.get('certificate', id)!);
  const pem = text.replaceAll('\n', '');
  return pem.startsWith(`-----BEGIN CERTIFICATE-----${der}-----END`) ? undefined : 'another leaf';
}

/** §7.1.2.1: only the account's own orders. */
function wrongList({ body, account, model }: Exchange): string | undefined {
  const ids = (body['orders'] as readonly string[]).map(idOf);
  const odd = ids.find((id) => {
    const order = model.get('order', id);
    return order === undefined || orderSpec(order).account !== account;
  });
  return odd && `order ${odd}, which is not the account's`;
}

/** RFC 9773 §4.2: the window is within the validity, or in the past if revoked or recalled. */
function wrongWindow({ body, id, model, nowMs }: Exchange): string | undefined {
  const { start, end } = body['suggestedWindow'] as { start: string; end: string };
  const record = model.get('certificate', serialOfRenewal(id)!)!;
  const { ca, notBeforeMs, notAfterMs } = certificateSpec(record);
  if (start >= end) return `a window from ${start} to ${end}`;
  const recall = recallOf(record);
  if (storedStatus(record, 'status') === 'revoked' || recall !== undefined) {
    const why = recall?.explanationUrl ?? POLICY.renewalExplanationUrl;
    if (body['explanationURL'] !== why) return `the explanationURL ${body['explanationURL']}`;
    return end <= formatTime(nowMs) ? undefined : 'a future window, although renewal is due now';
  }
  if (model.policy.cas.some((each) => each.id === ca && each.isRevoked)) {
    return end <= formatTime(nowMs) ? undefined : 'a future window, although its CA is revoked';
  }
  const issuedMs = issuedMsOf(record);
  const periods = model.policy.issuers?.find((each) => each.id === ca)?.untrusted ?? [];
  if (periods.some(({ fromMs, untilMs = Infinity }) => fromMs <= issuedMs && issuedMs < untilMs)) {
    return end <= formatTime(nowMs) ? undefined : 'a future window, although its chain is revoked';
  }
  const isWithin = start >= formatTime(notBeforeMs) && end <= formatTime(notAfterMs);
  return isWithin ? undefined : `a window from ${start}, outside the lifetime`;
}
