// Correctly signed requests that every node must reject in every state. Scenarios select them by
// index, so only append.

import type { JsonObject } from '../../../../core/lib/json.ts';
import type { RequestSpec } from './request.ts';

const NAME = { type: 'dns', value: 'valid.example' };

function order(members: JsonObject): RequestSpec {
  return { target: '/acme/new-order', payload: { identifiers: [NAME], ...members } };
}

function ordersFor(type: string, ...values: readonly string[]): readonly RequestSpec[] {
  return values.map((value) => order({ identifiers: [{ type, value }] }));
}

/** `account` is the path of the client's account. */
export function invalidRequests(account: string): readonly RequestSpec[] {
  const headers: readonly JsonObject[] = [
    { alg: 'none' },
    { alg: 'RS256' },
    { jwk: { kty: 'EC' } },
    { crit: ['b64'] },
  ];
  const specs: readonly RequestSpec[] = [
    ...headers.map((header) => ({ ...order({}), header })),
    ...ordersFor('dns', 'bücher.example', 'xn--a.example', 'a.*.example', '192.0.2.1', '"\u0000"'),
    ...ordersFor('ip', '::ffff:192.0.2.1', '192.0.2.256'),
    ...ordersFor('email', 'nobody', 'a b@mail.example', 'a@elsewhere.example'),
    ...ordersFor('permanent-identifier', ''),
    ...ordersFor('telephone', '555'),
    order({ identifiers: [] }),
    order({ identifiers: ['valid.example'] }),
    order({ identifiers: [NAME, { type: 'email', value: 'a@mail.example' }] }),
    order({ notAfter: 'tomorrow' }),
    order({ notBefore: '2040-01-02T00:00:00Z', notAfter: '2040-01-01T00:00:00Z' }),
    order({ profile: 7 }),
    { target: '/acme/new-order', payload: 'look' },
    { target: '/acme/new-account', payload: { termsOfServiceAgreed: true } },
    { target: '/acme/key-change', payload: { signatures: [] } },
    { target: '/acme/revoke-cert', payload: { certificate: 'AAAA', reason: 7 } },
    { target: `${account}/orders`, payload: { status: 'valid' } },
    { target: account, payload: { contact: ['tel:555'] } },
    { target: account, payload: { contact: ['mailto:a@example.org,b@example.org'] } },
    { target: account, payload: { contact: 'mailto:a@example.org' } },
  ];
  return specs.map((spec) => ({ ...spec, isInvalid: true }));
}
