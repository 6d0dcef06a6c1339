// Requests that every node must reject in every state, each with the error that it must get and a
// phrase of its detail. Scenarios select them by index, so only append, and only to `EDGE_ROWS`.

import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { fromHex, toBase64Url, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import { DAY_MS, formatTime } from '../../../../core/lib/time.ts';
import { EPOCH_MS } from '../../../lib/clock.ts';
import { BASE_URL, POLICY, SHARED_KID } from '../policy.ts';
import { WORKLOADS } from '../profiles.ts';
import { type FlowContext, pathOf, pick } from './flow.ts';
import {
  externalBinding,
  type Header,
  keyChangePayload,
  type RequestSpec,
  signedJws,
} from './request.ts';

type Row = readonly [spec: RequestSpec, outcome: string, phrase: string];
/** A row that depends on the client or the run is a function. */
type Table = readonly (Row | ((context: FlowContext) => Row | undefined))[];

const MALFORMED = '400 malformed';
const REJECTED = '400 rejectedIdentifier';
const UNSUPPORTED = '400 unsupportedIdentifier';
const NOT_FOUND = '404 malformed';
const NAME = { type: 'dns', value: 'valid.example' };
const MAILBOX = { type: 'email', value: 'a@mail.example' };
const PEM = toBase64Url(toUtf8('-----BEGIN CERTIFICATE-----'));
const STAR_END = formatTime(EPOCH_MS + DAY_MS);
const ORDER = order({});

/** For the operation `invalid`. Released scenarios rely on its `pick` wrapping around after these. */
const ROWS: Table = [
  [{ ...ORDER, header: { alg: 'none' } }, '400 badSignatureAlgorithm', 'use one of'],
  [{ ...ORDER, header: { alg: 'RS256' } }, MALFORMED, 'this key requires'],
  [{ ...ORDER, header: { jwk: { kty: 'EC' } } }, MALFORMED, 'exactly one of'],
  [{ ...ORDER, header: { crit: ['b64'] } }, MALFORMED, '"crit"'],
  [orderFor('dns', 'bücher.example'), REJECTED, 'not a valid DNS name'],
  [orderFor('dns', 'xn--a.example'), REJECTED, 'internationalized'],
  [orderFor('dns', 'a.*.example'), REJECTED, 'not a valid DNS name'],
  [orderFor('dns', '192.0.2.1'), REJECTED, 'is an IP address'],
  [orderFor('dns', '"\u0000"'), MALFORMED, 'NUL character'],
  [orderFor('ip', '::ffff:192.0.2.1'), REJECTED, 'IPv4-mapped'],
  [orderFor('ip', '192.0.2.256'), REJECTED, 'not an IP address'],
  [orderFor('email', 'nobody'), REJECTED, 'not a valid email'],
  [orderFor('email', 'a b@mail.example'), REJECTED, 'a b@'],
  [orderFor('email', 'a@elsewhere.example'), REJECTED, 'email domain'],
  [orderFor('permanent-identifier', ''), MALFORMED, 'no other slashes'],
  [orderFor('telephone', '555'), UNSUPPORTED, 'not supported'],
  [order({ identifiers: [] }), MALFORMED, 'at least one'],
  [order({ identifiers: ['valid.example'] }), MALFORMED, 'must be an object'],
  [order({ identifiers: [NAME, MAILBOX] }), REJECTED, 'cannot mix'],
  [order({ notAfter: 'tomorrow' }), MALFORMED, 'RFC 3339'],
  [
    order({ notBefore: '2040-01-02T00:00:00Z', notAfter: '2040-01-01T00:00:00Z' }),
    MALFORMED,
    'too far',
  ],
  [order({ profile: 7 }), MALFORMED, 'must be a string'],
  [{ ...ORDER, payload: 'look' }, MALFORMED, 'requires a JSON object'],
  [post('new-account', { termsOfServiceAgreed: true }), MALFORMED, 'with "jwk"'],
  [post('key-change', { signatures: [] }), MALFORMED, 'flattened'],
  [post('revoke-cert', { certificate: 'AAAA', reason: 7 }), MALFORMED, 'not a valid certificate'],
  onAccount('/orders', { status: 'valid' }, MALFORMED, 'POST-as-GET'),
  onAccount('', { contact: ['tel:555'] }, '400 unsupportedContact', 'use mailto'),
  onAccount(
    '',
    { contact: ['mailto:a@example.org,b@example.org'] },
    '400 invalidContact',
    'single',
  ),
  onAccount('', { contact: 'mailto:a@example.org' }, MALFORMED, 'array of strings'),
];

/** For the operation `edge-case`. */
const EDGE_ROWS: Table = [
  ...ROWS,

  // Contacts (RFC 8555 §7.3)
  onAccount('', { contact: ['a@example.org'] }, '400 invalidContact', 'not a URL'),
  onAccount('', { contact: [longContact(1)] }, '400 invalidContact', 'single'),
  onAccount(
    '',
    { contact: Array(11).fill('mailto:a@example.org') },
    '400 invalidContact',
    'at most',
  ),

  // HTTP (§6.1 to §6.3)
  [{ target: '/acme/nothing' }, NOT_FOUND, 'not found'],
  [{ target: '/acme/order/a%20b', payload: 'look' }, NOT_FOUND, '^not found'],
  [{ target: '/acme/new-order' }, '405 malformed', 'GET is not allowed'],
  [{ target: '/acme/directory', method: 'PUT' }, '405 malformed', 'PUT is not allowed'],
  [{ ...ORDER, body: () => ({ fault: 'too large' }) }, '413 malformed', 'too large'],
  [{ ...ORDER, body: () => ({ fault: 'not UTF-8' }) }, MALFORMED, 'not UTF-8'],
  [{ ...ORDER, body: () => '{' }, MALFORMED, 'not valid JSON'],
  [{ ...ORDER, body: () => '{"a":1,"a":1}' }, MALFORMED, 'duplicate member'],
  [{ ...ORDER, body: () => '{"a":1e999}' }, MALFORMED, 'too large'],
  [{ ...ORDER, body: () => `${'['.repeat(9)}${']'.repeat(9)}` }, MALFORMED, 'nested deeper'],
  [{ ...ORDER, body: () => `${'['.repeat(8)}${']'.repeat(8)}` }, MALFORMED, 'not a JSON object'],

  // JWS (§6.2, §6.5)
  [withMembers({ header: {} }), MALFORMED, 'unprotected'],
  [withMembers({ signature: '' }), MALFORMED, 'is empty'],
  [withMembers({ signature: 'AA==' }), MALFORMED, '"signature" is not unpadded'],
  [withMembers({ payload: 7 }), MALFORMED, '"payload" is missing'],
  [withMembers({ payload: 'A' }), MALFORMED, '"payload" is not unpadded'],
  [withMembers({ payload: '_w' }), MALFORMED, 'not UTF-8'],
  [{ ...ORDER, header: { b64: false } }, MALFORMED, '"b64"'],
  [{ ...ORDER, header: { nonce: undefined } }, '400 badNonce', 'no nonce'],
  [{ ...ORDER, header: { nonce: 'a+b' } }, MALFORMED, 'not base64url'],
  [{ ...ORDER, header: { nonce: 'AAAA' } }, '400 badNonce', 'not issued'],
  [{ ...ORDER, header: { kid: undefined, jwk: 'key' } }, MALFORMED, 'not an object'],
  [{ ...ORDER, header: { kid: 'account' } }, '400 accountDoesNotExist', 'not an account URL'],
  (context) => [{ ...ORDER, bareKey: spareKey(context) }, '400 accountDoesNotExist', 'no "kid"'],
  (context) => {
    const spec = { ...registration(context, {}), header: { jwk: { kty: 'EC' } } };
    return [spec, '400 badPublicKey', '.'];
  },

  // Identifiers (§7.4, RFC 5890, RFC 9444)
  [order({ identifiers: Array(101).fill(NAME) }), MALFORMED, 'at most 100'],
  [order({ identifiers: [{ type: 'dns' }] }), MALFORMED, 'must be strings'],
  [order({ identifiers: ['a b', 'c d'].map(dns) }), REJECTED, '^2 identifiers'],
  [orderFor('dns', 'valid.example.'), REJECTED, 'ends with a dot'],
  [orderFor('email', `${'a'.repeat(65)}@mail.example`), REJECTED, 'too long'],
  [orderFor('email', 'ü@mail.example'), REJECTED, 'non-ASCII'],
  [orderFor('email', 'a@*.example'), REJECTED, 'valid domain'],
  [orderFor('dns', 'valid.123'), REJECTED, 'numeric label'],
  [orderFor('dns', `x${longName()}`), REJECTED, 'longer than 253'],
  [orderFor('dns', 'xn--bcher-2pa.example'), REJECTED, 'normalized form'],
  [orderFor('dns', 'xn--99999999999999999999a.example'), REJECTED, 'internationalized'],
  [orderFor('dns', 'xn--ib9b.example'), REJECTED, 'internationalized'],
  [orderFor('dns', 'xn--a_b.example'), REJECTED, 'internationalized'],
  ...['1::2::3', '1:2:3:4:5:6:7', '1:2:3:4::5:6:7:8', '12345::', '192.0.2.01', '192.0.2'].map(
    (value): Row => [orderFor('ip', value), REJECTED, 'not an IP address'],
  ),
  [order({ identifiers: [{ ...NAME, ancestorDomain: 'other' }] }), MALFORMED, 'not a parent'],
  [
    post('new-authz', { identifier: dns('*.valid.example') }),
    '403 rejectedIdentifier',
    'wildcards',
  ],
  [post('new-authz', { identifier: dns('a b') }), '403 rejectedIdentifier', 'DNS name'],
  [post('new-authz', {}), MALFORMED, 'must be an object'],

  // Validity (§7.4, RFC 8739)
  [order({ notAfter: '1999-01-01T00:00:00Z' }), MALFORMED, 'in the future'],
  [order({ notAfter: '2140-01-01T00:00:00Z' }), MALFORMED, 'maximum validity of 90 days$'],
  ...['2030-02-30T00:00:00Z', '2030-13-01T00:00:00Z', '2030-01-01T24:00:00Z'].map(
    (notAfter): Row => [order({ notAfter }), MALFORMED, 'RFC 3339'],
  ),
  [order({ 'auto-renewal': 7 }), MALFORMED, 'must be an object'],
  [order({ profile: 'unknown' }), '400 invalidProfile', 'this server offers closed, '],
  [order(star({ lifetime: -1 })), MALFORMED, 'number of seconds'],
  [order(star({ lifetime: 2 ** 32 })), MALFORMED, 'number of seconds'],
  [order(star({ lifetime: 9 })), MALFORMED, 'at least 10'],
  [order({ 'auto-renewal': { lifetime: 10 } }), MALFORMED, 'requires an "end-date"'],

  // Directories of CAs and profiles
  [post('unknown/new-order', ORDER.payload!), NOT_FOUND, 'no CA "unknown"; check'],
  [post('closed/new-order', ORDER.payload!), NOT_FOUND, 'directory of that profile'],
  [post('profile/unknown/new-order', ORDER.payload!), NOT_FOUND, 'no profile'],
  [
    post('profile/short/new-order', { identifiers: [NAME], profile: 'closed' }),
    '400 invalidProfile',
    'this directory offers short$',
  ],
  [post('retired/new-order', ORDER.payload!), '403 malformed', 'is retired'],
  [post('lab/new-order', ORDER.payload!), REJECTED, 'valid.example'],
  [post('lab/new-order', { identifiers: [MAILBOX] }), REJECTED, 'S/MIME'],
  [
    post('lab/new-order', { identifiers: [NAME], profile: 'short' }),
    '400 invalidProfile',
    'offers none',
  ],

  // External account bindings (§7.3.4)
  (context) => [registration(context, { onlyReturnExisting: 'no' }), MALFORMED, 'true or false'],
  (context) => [registration(context, { externalAccountBinding: 7 }), MALFORMED, 'not a JWS'],
  binding({ alg: 'ES256' }, '400 badSignatureAlgorithm', 'HS256'),
  binding({ kid: undefined, jwk: { kty: 'EC' } }, MALFORMED, 'must include a "kid"'),
  binding({ url: BASE_URL }, MALFORMED, 'same "url"'),
  binding({ nonce: 'AAAA' }, MALFORMED, 'must not include'),

  // Key changes (§7.3.5)
  innerJws({ jwk: undefined, kid: 'account' }, MALFORMED, 'must include the new key'),
  innerJws({ jwk: { kty: 'EC' } }, '400 badPublicKey', '.'),
  (context) => {
    const payload = keyChangePayload(BASE_URL, context.client, spareKey(context), 'account');
    return [post('key-change', payload), MALFORMED, 'must match the account URL'];
  },

  // Revocation and renewal (§7.6, RFC 9773)
  [post('revoke-cert', {}), MALFORMED, 'must be the DER certificate'],
  [post('revoke-cert', { certificate: PEM }), MALFORMED, 'is PEM'],
  [post('revoke-cert', { certificate: 'A' }), MALFORMED, 'must be DER'],
  ...['a', 'Y2EtaWQ.gA', 'Y2EtaWQ.AH8', 'a.AQ.a'].map(
    (id): Row => [{ target: `/acme/renewal-info/${id}` }, NOT_FOUND, 'certificate not found'],
  ),
  [order({ replaces: 'a' }), MALFORMED, 'does not identify'],

  // The client's own objects
  onLatest('authorizations', '', { status: 'valid' }, 'can only be set'),
  onLatest('orders', '', { status: 'valid' }, 'POST-as-GET'),
  onLatest('orders', '/finalize', {}, 'with a "csr"'),

  // Identities, which only operators can request
  ...[
    { type: 'cn', value: 'Carol Doe' },
    { type: 'uri', value: 'spiffe://corp.example/web' },
    { type: 'upn', value: 'carol@corp.example' },
  ].flatMap((identifier): Row[] => [
    [order({ identifiers: [identifier] }), UNSUPPORTED, 'not supported'],
    [post('new-authz', { identifier }), '403 unsupportedIdentifier', 'not supported'],
  ]),
  [order({ profile: WORKLOADS }), '400 invalidProfile', 'not allowed to use'],

  // The bounds of UTF-8 (RFC 3629 §4). The error quotes a name, so it shows how that was decoded.
  ...['\u07ff\u0800', '\ud7ff\ue000', '\u{10000}\u{10ffff}'].map(
    (text): Row => [orderFor('dns', text), REJECTED, `"${text}"`],
  ),
  [orderFor('dns', '\u0080'), REJECTED, 'not a valid DNS name'],
  ...['80', 'c1bf', 'c241', 'e09fbf', 'eda080', 'edbfbf', 'f08fbfbf', 'f4908080'].map(
    (hex): Row => [withMembers({ payload: toBase64Url(fromHex(hex)!) }), MALFORMED, 'not UTF-8'],
  ),

  // The bounds of times and names. A value just within them gets the next error.
  [order({ notAfter: '1999-01-01T23:59:60-23:59' }), MALFORMED, 'in the future'],
  ...['00:60:00Z', '00:00:61Z', '00:00:00+24:00', '00:00:00+00:60'].map(
    (time): Row => [order({ notAfter: `2030-01-01T${time}` }), MALFORMED, 'RFC 3339'],
  ),
  [order(star({ lifetime: 10, 'start-date': STAR_END })), MALFORMED, 'must be after'],
  [orderFor('email', `${'a'.repeat(64)}@${longName().slice(64)}`), REJECTED, 'email domain'],
  [orderFor('dns', 'xn---kva.example'), REJECTED, 'internationalized'],
  [orderFor('ip', '::1.2.3.256'), REJECTED, 'not an IP address'],
];

/** The flow for the `index`-th edge case, wrapping around. It keeps its row when the table grows. */
export function edgeCaseFlow(index: number) {
  return { operation: 'edge-case', with: { pick: index % EDGE_ROWS.length } };
}

export function invalidRequest(context: FlowContext): RequestSpec | undefined {
  return requestFrom(ROWS, context);
}

/** Undefined in a run without `edgeCases`, which does not have the CAs that some rows name. */
export function edgeCaseRequest(context: FlowContext): RequestSpec | undefined {
  return context.world.options.edgeCases > 0 ? requestFrom(EDGE_ROWS, context) : undefined;
}

/** Undefined if the request needs an order or an authorization that does not exist. */
function requestFrom(table: Table, context: FlowContext): RequestSpec | undefined {
  const row = pick(context, table)!;
  const [spec, outcome = '', phrase = ''] = (typeof row === 'function' ? row(context) : row) ?? [];
  return spec && { ...spec, isInvalid: true, refusal: { outcome, phrase } };
}

/** A contact that is `excess` characters longer than the limit. */
export function longContact(excess: number): string {
  return 'mailto:a@'.padEnd(ACME_LIMITS.contactLength + excess, 'x');
}

/** A DNS name of 253 characters. */
export function longName(): string {
  return `${'x'.repeat(53)}.${`${'x'.repeat(63)}.`.repeat(3)}example`;
}

function post(resource: string, payload: JsonObject | 'look'): RequestSpec {
  return { target: `/acme/${resource}`, payload };
}

function order(members: JsonObject): RequestSpec {
  return post('new-order', { identifiers: [NAME], ...members });
}

function orderFor(type: string, value: string): RequestSpec {
  return order({ identifiers: [{ type, value }] });
}

function dns(value: string): JsonObject {
  return { type: 'dns', value };
}

function star(terms: JsonObject): JsonObject {
  return { 'auto-renewal': { 'end-date': STAR_END, ...terms } };
}

function withMembers(members: JsonObject): RequestSpec {
  return { ...ORDER, body: (jws) => JSON.stringify({ ...jws, ...members }) };
}

function onAccount(suffix: string, payload: JsonObject, outcome: string, phrase: string) {
  return ({ client }: FlowContext): Row => {
    return [{ target: pathOf(client.account!) + suffix, payload }, outcome, phrase];
  };
}

function onLatest(
  list: 'orders' | 'authorizations',
  suffix: string,
  payload: JsonObject,
  phrase: string,
) {
  return ({ client }: FlowContext): Row | undefined => {
    const url = client[list].at(-1);
    return url ? [{ target: pathOf(url) + suffix, payload }, MALFORMED, phrase] : undefined;
  };
}

/** No account ever has this key. */
function spareKey({ world }: FlowContext) {
  return world.crypto.newKey('spare');
}

function registration(context: FlowContext, members: JsonObject): RequestSpec {
  const spec = post('new-account', { termsOfServiceAgreed: true, ...members });
  return { ...spec, bareKey: spareKey(context) };
}

function binding(header: Header, outcome: string, phrase: string) {
  return (context: FlowContext): Row => {
    const secret = POLICY.eabKeys.get(SHARED_KID)!;
    const jws = externalBinding(context.world, spareKey(context), SHARED_KID, secret, header);
    return [registration(context, { externalAccountBinding: jws }), outcome, phrase];
  };
}

function innerJws(header: Header, outcome: string, phrase: string) {
  return (context: FlowContext): Row => {
    const key = spareKey(context);
    const usual = { alg: key.alg, jwk: key.jwk, url: `${BASE_URL}/acme/key-change` };
    return [post('key-change', signedJws(key, { ...usual, ...header }, '{}')), outcome, phrase];
  };
}
