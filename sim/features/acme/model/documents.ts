// The reference model for whole responses: every header and every member, from the node's records and
// policy after the request. model.ts decides the status.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { OfferedType } from '../../../../core/features/acme/contract/validation.ts';
import {
  ACCOUNT,
  AUTHORIZATION,
  CERTIFICATE,
  ORDER,
} from '../../../../core/features/acme/records/kinds.ts';
import {
  authorizationSpec,
  certificateSpec,
  issuedMsOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import { fromBase64 } from '../../../../core/lib/bytes.ts';
import { DAY_MS, formatTime } from '../../../../core/lib/time.ts';
import { SOME_TEXT } from '../../../check/difference.ts';
import { BASE_URL } from '../policy.ts';
import { readSerial, serialOfRenewal } from '../serial-number.ts';
import { accountStatusOf } from './model.ts';
import { statusOf } from './order.ts';
import { backdatingOf, renewalPeriod } from './periods.ts';
import { authorizationStatus, challengeStatus, isValidating, recallOf } from './status.ts';
import type { Document, Exchange } from './types.ts';

const URN = 'urn:ietf:params:acme:error:';

/** By route, for a successful response. */
export const DOCUMENTS: { readonly [route: string]: (exchange: Exchange) => Document | undefined } =
  {
    'new-nonce': () => ({ body: '' }),
    'new-account': account,
    account,
    orders,
    'key-change': (exchange) => ({ body: '', headers: { Location: url('account', exchange.id) } }),
    'new-order': order,
    order,
    finalize: order,
    'new-authz': authorization,
    authz: authorization,
    challenge,
    cert: certificate,
    'cert-full': certificate,
    'star-certificate': starCertificate,
    'revoke-cert': () => ({ body: '' }),
    'renewal-info': renewalInformation,
  };

export function url(resource: string, id: string): string {
  return `${BASE_URL}/acme/${resource}/${id}`;
}

/** When an authorization expires, or the DNS record that proved it. */
export function endOf(authorization: StoredRecord): number {
  const untilMs = AUTHORIZATION.read(authorization, 'validated')?.untilMs ?? Infinity;
  return Math.min(untilMs, authorizationSpec(authorization).expiresMs);
}

/** RFC 8555 §8.2: the delay after this many failed attempts. */
export function retryDelayMs(failures: number): number {
  return Math.min(250 * 2 ** failures, 10_000);
}

export function failuresOf(authorization: StoredRecord): number {
  return AUTHORIZATION.stored(authorization, 'error')?.version ?? 0;
}

/** RFC 8555 §7.1.2. */
function account({ id, after }: Exchange): Document {
  const record = after('account', id)!;
  const body = {
    status: accountStatusOf({ get: after }, record),
    contact: ACCOUNT.read(record, 'contact') ?? [],
    termsOfServiceAgreed: 'terms' in record.fields || undefined,
    externalAccountBinding: registerMember(record, 'eab', 'jws'),
    orders: `${url('account', id)}/orders`,
  };
  return { body, headers: { Location: url('account', id) } };
}

/** §7.1.2.1: all of the account's orders but the invalid ones, if they fit on one page. */
function orders({ id, all, after, nowMs }: Exchange): Document | undefined {
  const own = all('order')?.filter((each) => orderSpec(each).account === id);
  if (own === undefined || own.length > 100) return undefined;
  const listed = own
    .filter((each) => orderSpec(each).renewalOf === undefined)
    .filter((each) => statusOf({ get: after }, each, nowMs) !== 'invalid');
  return { body: { orders: listed.map((each) => url('order', each.id)) } };
}

/** §7.1.3, RFC 8739 §3.1.1. */
function order(exchange: Exchange): Document {
  const { id, after, nowMs } = exchange;
  const record = after('order', id)!;
  const spec = orderSpec(record);
  const { notBeforeMs, notAfterMs, autoRenewal } = spec;
  const status = statusOf({ get: after }, record, nowMs);
  const canceled = ORDER.read(record, 'canceled');
  const serial = ORDER.read(record, 'certificate')?.serial;
  const isDefault = notBeforeMs === spec.createdMs - backdatingOf(spec.terms?.validityMs);
  const body = {
    status: canceled ? 'canceled' : status,
    expires: formatTime(canceled?.atMs ?? spec.expiresMs),
    identifiers: spec.identifiers,
    notBefore: isDefault ? undefined : optionalTime(notBeforeMs),
    notAfter: optionalTime(notAfterMs),
    profile: spec.profile,
    replaces: spec.replaces,
    error: status === 'invalid' ? orderError(record, nowMs) : undefined,
    // One authorization can cover several names.
    authorizations: [...new Set(spec.authorizations)].map((each) => url('authz', each)),
    finalize: `${url('order', id)}/finalize`,
    certificate: serial && !autoRenewal ? certificateUrl(id, serial, '') : undefined,
    'star-certificate':
      autoRenewal && status === 'valid' ? `${url('order', id)}/certificate` : undefined,
    'auto-renewal': autoRenewal && {
      'start-date': optionalTime(autoRenewal.startMs),
      'end-date': formatTime(autoRenewal.endMs),
      lifetime: autoRenewal.lifetimeMs / 1000,
      'lifetime-adjust': autoRenewal.adjustMs / 1000 || undefined,
      'allow-certificate-get': autoRenewal.allowsGet,
    },
  };
  const retryAfter = status === 'processing' ? /^[12]$/ : undefined;
  return { body, headers: { Location: url('order', id), 'Retry-After': retryAfter } };
}

function orderError(record: StoredRecord, nowMs: number): object {
  const derived =
    orderSpec(record).expiresMs <= nowMs
      ? { type: `${URN}malformed`, detail: /expired/, status: 400 }
      : { type: `${URN}unauthorized`, detail: /is (?:invalid|deactivated|expired)$/, status: 403 };
  return ORDER.read(record, 'error') ?? derived;
}

/** §7.1.4: it shows all challenges until one is decided. */
function authorization(exchange: Exchange): Document {
  const { id, after, nowMs } = exchange;
  const record = after('authorization', id)!;
  const { identifier, wildcard, subdomains, challenges } = authorizationSpec(record);
  const decided = challenges.filter((type) => /valid$/.test(challengeStatus(record, type)));
  const body = {
    identifier,
    status: authorizationStatus(record, nowMs),
    expires: formatTime(endOf(record)),
    challenges: (decided.length > 0 ? decided : challenges).map((type) => {
      return challengeBody(record, type, exchange);
    }),
    wildcard: wildcard || undefined,
    subdomainAuthAllowed: subdomains,
  };
  const isBusy = record.fields['status'] === 'pending' && isValidating(record);
  return { body, headers: { Location: url('authz', id), ...(isBusy && retryAfter(record)) } };
}

function challenge(exchange: Exchange): Document {
  const { id, ids, after } = exchange;
  const record = after('authorization', id)!;
  const type = ids[1] as OfferedType;
  const state = type === 'email-reply-00' ? record.fields['mail'] : challengeStatus(record, type);
  const isBusy = record.fields['status'] === 'pending' && state === 'processing';
  return {
    body: challengeBody(record, type, exchange),
    headers: { Location: url('chall', `${id}/${type}`), ...(isBusy && retryAfter(record, type)) },
    links: [`<${url('authz', id)}>;rel="up"`],
  };
}

/** §8: clients poll while a challenge is pending, so it is shown as pending until it is decided. */
function challengeBody(record: StoredRecord, type: OfferedType, { policy }: Exchange): object {
  const { token, account: owner } = authorizationSpec(record);
  const status = challengeStatus(record, type);
  const validatedMs = AUTHORIZATION.read(record, 'validated')?.atMs;
  const showsError = status === 'pending' ? type === 'email-reply-00' : status !== 'valid';
  const issuers = policy.cas[0].caaIdentities;
  return {
    type,
    url: url('chall', `${record.id}/${type}`),
    status: status === 'processing' ? 'pending' : status,
    token,
    validated: status === 'valid' ? optionalTime(validatedMs) : undefined,
    error: showsError ? AUTHORIZATION.read(record, 'error') : undefined,
    ...(type === 'email-reply-00' && { from: policy.mail?.from ?? '' }),
    ...(type === 'dns-persist-01' && {
      issuerDomainNames: issuers,
      'issuer-domain-names': issuers,
      accounturi: url('account', owner),
    }),
  };
}

/**
 * A poll that was not held may ask for a second more. A challenge may ask for three, if the node's index
 * shows that a TXT record could be cached.
 */
function retryAfter(record: StoredRecord, type?: OfferedType): object {
  const secs = Math.ceil(retryDelayMs(failuresOf(record)) / 1000);
  if (type === undefined) return { 'Retry-After': new RegExp(`^(?:${secs}|${secs + 1})$`) };
  const mayBeLonger = secs < 3 && (type === 'dns-01' || type === 'dns-account-01');
  return { 'Retry-After': mayBeLonger ? new RegExp(`^[${secs}3]$`) : String(secs) };
}

/** §7.4.2: each chain links to the others. */
function certificate({ id, web, after, policy }: Exchange): Document {
  const record = after('certificate', id)!;
  const { ca: issuer, order: ordered } = certificateSpec(record);
  const ca = policy.cas.find((each) => each.id === issuer) ?? policy.cas[0];
  const chains = {
    '': ca.chainPem,
    '/alternate': ca.alternate?.chainPem,
    '/full': ca.fullChainPem,
  };
  const form = (/\/(?:full|alternate)/.exec(web.target)?.[0] ?? '') as keyof typeof chains;
  const others = Object.entries(chains).filter(([each, pem]) => each !== form && pem !== undefined);
  return {
    body: leafPem(record) + (chains[form] ?? ca.chainPem),
    headers: { 'Content-Type': 'application/pem-certificate-chain' },
    links: others.map(([each]) => `<${certificateUrl(ordered, id, each)}>;rel="alternate"`),
  };
}

/** RFC 8739 §3.3. body.ts checks that the certificate is a current one of this order. */
function starCertificate({ id, web, response, after, policy, nowMs }: Exchange) {
  const der = fromBase64(String(response.body).split('-----')[2]?.replaceAll('\n', '') ?? '');
  const record = after('certificate', (der && readSerial(der)) ?? '');
  if (record === undefined) return undefined;
  const { ca, order: renewal, notBeforeMs, notAfterMs } = certificateSpec(record);
  const { chainPem } = policy.cas.find((each) => each.id === ca) ?? policy.cas[0];
  const next = renewalPeriod(after('order', id)!, Number(renewal.split('.')[1] ?? 0) + 1);
  const freshSecs = Math.floor((Math.min(next.notBeforeMs, notAfterMs) - nowMs) / 1000);
  // A certificate that is served in place of its replacement must not be cached.
  const cached = new RegExp(`^public, max-age=(?:0|${Math.max(0, freshSecs)})$`);
  const headers = {
    'Content-Type': 'application/pem-certificate-chain',
    'Cert-Not-Before': httpDate(notBeforeMs),
    'Cert-Not-After': httpDate(notAfterMs),
    ...(web.method !== 'POST' && { 'Cache-Control': notBeforeMs > nowMs ? SOME_TEXT : cached }),
  };
  return { body: leafPem(record) + chainPem, headers };
}

/** RFC 9773 §4.2: the window opens at two thirds of the lifetime, or has passed if renewal is due. */
export function renewalWindow(record: StoredRecord, policy: Exchange['policy'], nowMs: number) {
  const { ca, notBeforeMs, notAfterMs } = certificateSpec(record);
  const lifetimeMs = notAfterMs - notBeforeMs;
  const issuedMs = issuedMsOf(record);
  const periods = policy.issuers?.find((each) => each.id === ca)?.untrusted ?? [];
  const isUntrusted = periods.some(({ fromMs, untilMs = Infinity, expiresMs = 0 }) => {
    return fromMs <= issuedMs && issuedMs < untilMs && expiresMs <= nowMs && nowMs < notAfterMs;
  });
  const isDue = CERTIFICATE.read(record, 'status') === 'revoked' || recallOf(record) || isUntrusted;
  const startMs = isDue ? nowMs - DAY_MS : notAfterMs - Math.floor(lifetimeMs / 3);
  const endMs = startMs + (isDue ? DAY_MS / 2 : Math.max(1000, Math.floor(lifetimeMs / 45)));
  return { startMs, endMs, lifetimeMs };
}

function renewalInformation({ id, after, policy, nowMs }: Exchange): Document {
  const record = after('certificate', serialOfRenewal(id)!)!;
  const { startMs, endMs, lifetimeMs } = renewalWindow(record, policy, nowMs);
  const retryAfterSecs = Math.min(policy.renewalRetryAfterSecs, Math.ceil(lifetimeMs / 90_000));
  const body = {
    suggestedWindow: { start: formatTime(startMs), end: formatTime(endMs) },
    explanationURL: recallOf(record)?.explanationUrl ?? policy.renewalExplanationUrl,
  };
  return { body, headers: { 'Retry-After': String(retryAfterSecs) } };
}

/** In a cluster, the URL names the node that created the order. */
function certificateUrl(order: string, serial: string, form: string): string {
  const query = order.length === 26 ? `?n=${order.slice(0, 4)}` : '';
  return `${url('cert', serial)}${form}${query}`;
}

export function leafPem(certificate: StoredRecord): string {
  const lines = certificateSpec(certificate).der.replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}

function httpDate(ms: number): RegExp {
  const [, year, day, time] = /^(\d+)-\d+-(\d+)T(.+)Z$/.exec(formatTime(ms))!;
  return new RegExp(`^\\w{3}, ${day} \\w{3} ${year} ${time} GMT$`);
}

function optionalTime(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : formatTime(ms);
}
