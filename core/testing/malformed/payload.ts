// Malformed payloads of accounts, key changes, authorizations, challenges and revocations
// (RFC 8555 §7.3, §7.3.4, §7.3.5, §7.4.1, §7.5, §7.6).

import { toBase64Url, toUtf8 } from '../../lib/bytes.ts';
import { type JsonBody, path } from '../client.ts';
import { type Fixture, type Row, row, SECRET } from './fixture.ts';

const ORDER = '/acme/new-order';
const text = (payload: string) => (fixture: Fixture) => fixture.payload(ORDER, payload);
const registration = (payload: JsonBody) => (fixture: Fixture) => fixture.registration(payload);
const contact = (entry: unknown) => registration({ contact: [entry] });
const update = (payload: JsonBody) => (fixture: Fixture) =>
  fixture.signed(fixture.account, payload);
const revocation = (change: JsonBody) => (fixture: Fixture) => {
  return fixture.signed('/acme/revoke-cert', { certificate: fixture.der, ...change });
};
const binding = (make: (fixture: Fixture) => unknown) => (fixture: Fixture) => {
  return fixture.registration({ externalAccountBinding: make(fixture) });
};
const keyChange =
  (header: JsonBody, payload: JsonBody = {}) =>
  (fixture: Fixture) => {
    const inner = fixture.client.keyChange(fixture.otherClient, header, payload);
    return fixture.signed('/acme/key-change', inner);
  };

const FORM: readonly Row[] = [
  row('a payload that is no JSON', 'malformed', /payload is not valid JSON/, text('{')),
  row('a payload that is a list', 'malformed', /payload is not a JSON object/, text('[]')),
  row('a payload that is text', 'malformed', /payload is not a JSON object/, text('""')),
  row('a payload that is null', 'malformed', /payload is not a JSON object/, text('null')),
  row('a payload of one space', 'malformed', /payload is not valid JSON/, text(' ')),
  row('a payload that repeats', 'malformed', /payload has a duplicate/, text('{"a":1,"a":2}')),
  row(
    'a payload nested too deep',
    'malformed',
    /payload is nested/,
    text('{"a":[[[[[[[[[]]]]]]]]]}'),
  ),
  row('a payload with NUL', 'malformed', /NUL/, text('{"identifiers":"\\u0000"}')),
  row('a payload with half a surrogate', 'malformed', /surrogate/, text('{"a":"\\udc00"}')),
  row('a payload with 1e999', 'malformed', /number too large/, text('{"a":1e999}')),
  row('a payload where none may be', 'malformed', /payload must be empty/, (fixture) => {
    return fixture.signed(`${fixture.account}/orders`, {});
  }),
  row('no payload where one is needed', 'malformed', /requires a JSON object/, (fixture) => {
    return fixture.signed(ORDER, undefined);
  }),
  row('a page of the orders of another account', 'unauthorized', /another account/, (fixture) => {
    return fixture.signed(`${path(fixture.other.kid)}/orders?after=a`, undefined);
  }),
];

const ACCOUNT: readonly Row[] = [
  row('contacts as text', 'malformed', /"contact" must/, registration({ contact: 'mailto:a@b.c' })),
  row(
    'contacts that are an object',
    'malformed',
    /"contact" must/,
    registration({ contact: { a: 1 } }),
  ),
  row('a contact that is a number', 'malformed', /array of strings/, contact(7)),
  row('a contact that is null', 'malformed', /array of strings/, contact(null)),
  row('a contact without scheme', 'invalidContact', /put "mailto:"/, contact('a@example.com')),
  row('a telephone', 'unsupportedContact', /"tel"/, contact('tel:+1')),
  row('a mailto without host', 'invalidContact', /single email address/, contact('mailto:me')),
  row(
    'a mailto of two addresses',
    'invalidContact',
    /single email address/,
    contact('mailto:a@b,c@d'),
  ),
  row(
    'a mailto with a subject',
    'invalidContact',
    /single email address/,
    contact('mailto:a@b?subject=x'),
  ),
  row(
    'a mailto with a line end',
    'invalidContact',
    /single email address/,
    contact('mailto:a@b\nc'),
  ),
  row(
    'a mailto of 400 letters',
    'invalidContact',
    /address/,
    contact(`mailto:${'a'.repeat(400)}@b`),
  ),
  row('a hundred contacts', 'invalidContact', /at most/, (fixture) => {
    return fixture.registration({ contact: new Array(100).fill('mailto:a@b') });
  }),
  row(
    'an agreement in text',
    'malformed',
    /"termsOfServiceAgreed" must be/,
    registration({ termsOfServiceAgreed: 'true' }),
  ),
  row(
    'onlyReturnExisting as a number',
    'malformed',
    /"onlyReturnExisting"/,
    registration({ onlyReturnExisting: 1 }),
  ),
  row(
    'onlyReturnExisting without an account',
    'accountDoesNotExist',
    /no account/,
    registration({ onlyReturnExisting: true }),
  ),
  row('a bad contact in an update', 'invalidContact', /not a URL/, update({ contact: ['x'] })),
  row('an update of another account', 'unauthorized', /another account/, (fixture) => {
    return fixture.signed(path(fixture.other.kid), { contact: [] });
  }),

  row(
    'a binding that is text',
    'malformed',
    /not a JWS object/,
    binding(() => 'x'),
  ),
  row(
    'a binding with an unknown key',
    'unauthorized',
    /unknown/,
    binding(({ otherClient }) => otherClient.binding('key-2', SECRET)),
  ),
  row(
    'a binding with a wrong secret',
    'unauthorized',
    /not verify/,
    binding(({ otherClient }) => otherClient.binding('key-1', new Uint8Array(32))),
  ),
  row(
    'a binding of another account key',
    'malformed',
    /different account key/,
    binding(({ other }) => other.binding('key-1', SECRET)),
  ),
  row(
    'a binding for another url',
    'malformed',
    /must have the same "url"/,
    binding(({ otherClient }) => otherClient.binding('key-1', SECRET, { url: 'x' })),
  ),
  row(
    'a binding with a nonce',
    'malformed',
    /"nonce"/,
    binding(({ otherClient }) => otherClient.binding('key-1', SECRET, { nonce: 'AA' })),
  ),
  row(
    'a binding that is signed',
    'badSignatureAlgorithm',
    /HS256/,
    binding(({ otherClient }) => otherClient.binding('key-1', SECRET, { alg: 'ES256' })),
  ),
];

const KEY_CHANGE: readonly Row[] = [
  row('a key change without inner JWS', 'malformed', /is missing/, (fixture) => {
    return fixture.signed('/acme/key-change', {});
  }),
  row(
    'a key change to a key of another account',
    'malformed',
    /another account/,
    (fixture) => {
      return fixture.signed('/acme/key-change', fixture.client.keyChange(fixture.other));
    },
    409,
  ),
  row(
    'a key change to the same key',
    'malformed',
    /this account already uses this key/,
    (fixture) => {
      return fixture.signed('/acme/key-change', fixture.client.keyChange(fixture.client));
    },
    409,
  ),
  row(
    'a key change for another account',
    'malformed',
    /"account" in the inner/,
    keyChange({}, { account: 'x' }),
  ),
  row(
    'a key change without account',
    'malformed',
    /"account" in the inner/,
    keyChange({}, { account: undefined }),
  ),
  row('a key change from another key', 'malformed', /"oldKey"/, keyChange({}, { oldKey: {} })),
  row('a key change from null', 'malformed', /"oldKey"/, keyChange({}, { oldKey: null })),
  row('an inner JWS with a nonce', 'malformed', /"nonce"/, keyChange({ nonce: 'AAAA' })),
  row(
    'an inner JWS for another url',
    'malformed',
    /must have the same "url"/,
    keyChange({ url: 'x' }),
  ),
  row('an inner JWS with kid', 'malformed', /exactly one of/, keyChange({ kid: 'x' })),
  row('an inner JWS with a MAC', 'badSignatureAlgorithm', /HS256/, keyChange({ alg: 'HS256' })),
  row('an inner JWS with a broken key', 'badPublicKey', /./, keyChange({ jwk: { kty: 'EC' } })),
];

const AUTHORIZATION: readonly Row[] = [
  row(
    'a wildcard to pre-authorize',
    'rejectedIdentifier',
    /wildcards/,
    (fixture) => {
      return fixture.signed('/acme/new-authz', {
        identifier: { type: 'dns', value: '*.a.example' },
      });
    },
    403,
  ),
  row('nothing to pre-authorize', 'malformed', /an identifier must be an object/, (fixture) => {
    return fixture.signed('/acme/new-authz', {});
  }),
  row('an authorization made valid by its client', 'malformed', /"deactivated"/, (fixture) => {
    return fixture.signed(fixture.authorization, { status: 'valid' });
  }),
  row('an authorization update without status', 'malformed', /"deactivated"/, (fixture) => {
    return fixture.signed(fixture.authorization, {});
  }),
  row(
    'an authorization that is unknown',
    'malformed',
    /authorization not found/,
    (fixture) => {
      return fixture.signed('/acme/authz/none', undefined);
    },
    404,
  ),
  row(
    'a challenge of no authorization',
    'malformed',
    /authorization not found/,
    (fixture) => {
      return fixture.signed('/acme/chall/none/http-01', {});
    },
    404,
  ),
  row(
    'a challenge of no type',
    'malformed',
    /challenge not found/,
    (fixture) => {
      return fixture.signed(`${fixture.authorization.replace('authz', 'chall')}/http-02`, {});
    },
    404,
  ),
  row('a challenge answered with a list', 'malformed', /not a JSON object/, (fixture) => {
    return fixture.payload(`${fixture.authorization.replace('authz', 'chall')}/http-01`, '[]');
  }),
];

const REVOCATION: readonly Row[] = [
  row(
    'no certificate to revoke',
    'malformed',
    /"certificate" must/,
    revocation({ certificate: undefined }),
  ),
  row(
    'a certificate that is a number',
    'malformed',
    /"certificate" must/,
    revocation({ certificate: 1 }),
  ),
  row('a certificate in PEM', 'malformed', /"certificate" is PEM/, (fixture) => {
    return fixture.signed('/acme/revoke-cert', { certificate: fixture.pem });
  }),
  row(
    'an empty certificate',
    'malformed',
    /not a valid certificate/,
    revocation({ certificate: '' }),
  ),
  row(
    'bytes that are no certificate',
    'malformed',
    /not a valid certificate/,
    revocation({ certificate: 'AAAA' }),
  ),
  row(
    'a certificate of another CA',
    'malformed',
    /certificate is unknown/,
    (fixture) => {
      const info = { serial: '99', spkiHash: 'x', notBeforeMs: 0, notAfterMs: 0 };
      const certificate = toBase64Url(toUtf8(JSON.stringify(info)));
      return fixture.signed('/acme/revoke-cert', { certificate });
    },
    404,
  ),
  row('reason 7', 'badRevocationReason', /reason/, revocation({ reason: 7 })),
  row(
    'reason 8, which takes revocations back',
    'badRevocationReason',
    /reason/,
    revocation({ reason: 8 }),
  ),
  row('reason 11', 'badRevocationReason', /reason/, revocation({ reason: 11 })),
  row('a reason below zero', 'badRevocationReason', /reason/, revocation({ reason: -1 })),
  row('half a reason', 'badRevocationReason', /reason/, revocation({ reason: 0.5 })),
  row('a reason in text', 'badRevocationReason', /reason/, revocation({ reason: 'keyCompromise' })),
  row(
    'a reason in words',
    'badRevocationReason',
    /reason/,
    revocation({ reason: 'keyCompromise' }),
  ),
  row('a revocation by a key of nobody', 'unauthorized', /the certificate's key/, (fixture) => {
    const target = '/acme/revoke-cert';
    const overrides = { header: { jwk: fixture.otherClient.jwk } };
    const jws = fixture.otherClient.jws(target, { certificate: fixture.der }, overrides);
    return fixture.body(target, JSON.stringify(jws));
  }),
  row('a revocation by a stranger', 'unauthorized', /did not order/, (fixture) => {
    const target = '/acme/revoke-cert';
    const jws = fixture.other.jws(target, { certificate: fixture.der });
    return fixture.body(target, JSON.stringify(jws));
  }),
];

export const PAYLOAD: readonly Row[] = [
  ...FORM,
  ...ACCOUNT,
  ...KEY_CHANGE,
  ...AUTHORIZATION,
  ...REVOCATION,
];
