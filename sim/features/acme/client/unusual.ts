// Valid requests that real clients rarely send: other spellings, zero values, values at a limit, and
// the less common resources. `meaning` is the payload as the reference model must read it.
// Scenarios select them by index, so only append.

import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import { type FlowContext, pathOf, pick } from './flow.ts';
import { longContact, longName } from './invalid.ts';
import type { RequestSpec } from './request.ts';

const NAME = { type: 'dns', value: 'unusual.example' };
const MAILBOX = { type: 'email', value: 'unusual@mail.example' };
const CONTACT = 'mailto:Someone@example.org';
const ZERO_VALUES = {
  notBefore: '0001-01-01T00:00:00Z',
  notAfter: '',
  profile: null,
  replaces: {},
};
const FILES = ['crl', 'crl.pem', 'issuer.cer', 'parent.cer', 'root.cer', 'root.crl'];

const ROWS: readonly (RequestSpec | ((context: FlowContext) => RequestSpec))[] = [
  order({ identifiers: [NAME], ...ZERO_VALUES }, { identifiers: [NAME] }),
  order({ identifiers: Array(ACME_LIMITS.orderIdentifiers).fill(NAME) }, { identifiers: [NAME] }),
  spelling('dns', 'UNUSUAL.Example', NAME.value),
  spelling('dns', longName()),
  ...['xn--bcher-kva', 'xn--80akhbyknj4f', 'xn--3e0b707e'].map((label) => {
    return spelling('dns', `${label}.example`);
  }),
  spelling('ip', '2001:DB8:0:0:1:0:0:0001', '2001:db8::1:0:0:1'),
  spelling('ip', '2001:db8:0:1:1:1:192.0.2.255', '2001:db8:0:1:1:1:c000:2ff'),
  spelling('permanent-identifier', 'device/1.2.3'),
  { ...order({ identifiers: [NAME] }), header: { jwk: null } },
  { ...order({ identifiers: [NAME] }), target: '/acme/default/new-order' },
  {
    ...order({ identifiers: [NAME] }, { identifiers: [NAME], profile: 'short' }),
    target: '/acme/profile/short/new-order',
  },
  ({ world }) => ({
    ...order({ identifiers: [{ type: 'dns', value: 'unusual.lab.example' }] }),
    ...(world.options.edgeCases > 0 && { target: '/acme/lab/new-order' }),
  }),
  { target: '/acme/default/new-authz', payload: { identifier: NAME } },
  update({ contact: ['', 'mailto:', CONTACT.replace(':', ': ')] }, { contact: [CONTACT] }),
  update({ contact: [longContact(0), ...Array(ACME_LIMITS.contacts - 1).fill(CONTACT)] }),
  update({ termsOfServiceAgreed: true, status: 'valid', orders: [] }),
  { target: '/acme/directory', payload: 'look' },
  { target: '/acme/new-nonce', payload: 'look' },
  { target: '/acme/directory', method: 'OPTIONS' },
  { target: '/acme/new-order', method: 'OPTIONS' },
  ...['lab', 'retired', 'profile/closed'].map((scope) => ({ target: `/acme/${scope}/directory` })),
  ...FILES.map((file) => ({ target: `/ca/default/${file}` })),
  { target: '/ca/retired/crl' },
  ({ client }) => ({ target: `${pathOf(client.account!)}/orders?after=&x`, payload: 'look' }),
  spelling('ip', '2001:db8::3:4:5:6'),
  spelling('permanent-identifier', 'd'.repeat(200)),
  { target: '/acme/new-authz', payload: { identifier: MAILBOX } },
  order({ identifiers: [NAME], comment: '\u001f', attempt: 1 }, { identifiers: [NAME] }),
];

/** The flow for the `index`-th request, wrapping around. It keeps its row when the table grows. */
export function unusualFlow(index: number) {
  return { operation: 'unusual', with: { pick: index % ROWS.length } };
}

export function unusualRequest(context: FlowContext): RequestSpec {
  const row = pick(context, ROWS)!;
  return typeof row === 'function' ? row(context) : row;
}

function order(payload: JsonObject, meaning = payload): RequestSpec {
  return { target: '/acme/new-order', payload, meaning };
}

function spelling(type: string, value: string, canonical = value): RequestSpec {
  return order({ identifiers: [{ type, value }] }, { identifiers: [{ type, value: canonical }] });
}

function update(payload: JsonObject, meaning = payload) {
  return ({ client }: FlowContext) => ({ target: pathOf(client.account!), payload, meaning });
}
