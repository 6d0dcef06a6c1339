// The first release: commit fdf05c6, database format 2. The sources are core/crdt/schema.ts,
// core/crdt/page.ts, core/acme/contents.ts and io/channel/fast-call.ts of that commit.

import { field } from '../../core/crdt/kind.ts';
import {
  count,
  dictionary,
  flag,
  id,
  list,
  matching,
  object,
  optional,
  type Shape,
  string,
  text,
  time,
} from '../../core/crdt/shape.ts';
import { identifier as canonical } from '../../core/features/acme/records/kinds.ts';
import type { AkamuRelease } from './description.ts';
import { releasedKind } from './description.ts';

const { first, last, status, max, lease, set } = field;
export const hash = matching(/^[A-Za-z0-9_-]{1,64}$/);
export const base64 = matching(/^[A-Za-z0-9+/]+={0,2}$/);
export const challenge = status('pending', 'processing', 'valid', 'invalid');
export const serial = matching(/^(?:[0-9a-f]{2}){1,20}$/);
const problem = object({ type: text, detail: string });
const typed = object({ type: text, value: text });
const identifier = ((name) => {
  return typed(name) && ((name.type !== 'dns' && name.type !== 'ip') || canonical(name));
}) as Shape<unknown>;

/** Rejects wildcards as well. */
export function plain(shape: Shape<unknown>): Shape<unknown> {
  return (name): name is unknown => {
    return shape(name) && typed(name) && !(name.type === 'dns' && name.value.startsWith('*.'));
  };
}

/** The members of the `made` registers, which the next release extends. */
export const SPECS = {
  order: {
    account: id,
    identifiers: list(identifier),
    authorizations: list(id),
    createdMs: time,
    expiresMs: time,
    ca: text,
    notBeforeMs: optional(time),
    notAfterMs: optional(time),
    replaces: optional(text),
    replaced: optional(serial),
  },
  authorization: {
    account: id,
    identifier: plain(identifier),
    wildcard: flag,
    createdMs: time,
    expiresMs: time,
    token: text,
    challenges: list(text),
  },
  certificate: {
    ca: text,
    order: id,
    account: id,
    identifiers: list(identifier),
    notBeforeMs: time,
    notAfterMs: time,
    spkiHash: hash,
    der: base64,
  },
} as const;

const KINDS = [
  releasedKind('account', {
    fields: {
      made: first(object({})),
      status: status('valid', 'deactivated', 'revoked'),
      key: last(object({ jwk: dictionary(text), thumbprint: hash, spkiHash: hash })),
      contact: last(list(text)),
      terms: last(),
      eab: first(object({ kid: string })),
    },
    required: ['made', 'status', 'key'],
    isUrgent: true,
  }),
  releasedKind('key', { fields: { account: first(id) }, required: ['account'], isUrgent: true }),
  releasedKind('order', {
    fields: {
      made: first(object(SPECS.order)),
      status: status('pending', 'processing', 'invalid', 'valid'),
      csr: first(object({ csr: text })),
      certificate: first(object({ serial })),
      error: first(problem),
      owner: lease,
    },
    required: ['made', 'status'],
  }),
  releasedKind('authorization', {
    fields: {
      made: first(object(SPECS.authorization)),
      status: status('pending', 'valid', 'invalid', 'deactivated', 'revoked'),
      'http-01': challenge,
      'dns-01': challenge,
      'tls-alpn-01': challenge,
      validated: first(object({ atMs: time })),
      error: last(problem),
      owner: lease,
    },
    required: ['made', 'status'],
  }),
  releasedKind('certificate', {
    fields: {
      made: first(object(SPECS.certificate)),
      status: status('valid', 'revoked'),
      revocation: first(object({ atMs: time, reason: count })),
      replaced: first(object({ order: id })),
    },
    isValid: ({ id, fields: { made, status, revocation } }) => {
      if (!serial(id)) return false;
      if (made === undefined) return status === undefined && revocation === undefined;
      return status !== undefined && (status === 'revoked') === (revocation !== undefined);
    },
    isUrgent: (fields) => fields['revocation'] !== undefined,
  }),
  releasedKind('eab', {
    fields: {
      made: first(),
      secret: first(text),
      used: first(object({ account: id })),
      status: status('active', 'revoked'),
    },
    isUrgent: true,
  }),
  releasedKind('node', {
    fields: { descriptor: last(), status: status('member', 'removed'), incarnation: max },
    isUrgent: true,
  }),
  releasedKind('operator', {
    fields: {
      made: first(),
      credential: last(),
      role: last(),
      status: status('active', 'disabled'),
    },
    isDeletable: true,
    isUrgent: true,
  }),
  releasedKind('lease', { fields: { claim: lease }, isUrgent: true }),
  releasedKind('policy', { fields: { value: last() }, isDeletable: true, isUrgent: true }),
  releasedKind('crl', { fields: { number: max }, isUrgent: true }),
  releasedKind('log-entry', { fields: { made: first() } }),
  releasedKind('checkpoint', { fields: { made: first(), cosignatures: set } }),
];

export const cursor = { boot: true, generation: true, bulk: true, urgent: true } as const;
const position = { kind: true, id: true } as const;

export const FORMAT_2: AkamuRelease = {
  commit: 'fdf05c6',
  protocol: 0,
  kinds: KINDS,
  calls: [],
  request: {
    origin: true,
    vector: true,
    knows: true,
    chain: true,
    cursor,
    listing: { after: position },
    clockMs: true,
  },
  delta: {
    base: true,
    chain: true,
    since: cursor,
    known: true,
    records: true,
    floor: true,
    next: cursor,
    complete: { vector: true, digest: { day: true, sum: true } },
    listing: { after: position, through: position, vector: true, records: true },
    clockMs: true,
    isEstablished: true,
  },
  commands: [
    ...['status', 'register', 'remove', 'may-rotate', 'rotated'],
    ...['revoke', 'deactivate', 'revoke-eab'],
  ],
  challengeTypes: ['http-01', 'dns-01', 'tls-alpn-01'],
  settings: ['renewalExplanationUrl', 'termsOfServiceUrl', 'websiteUrl'],
  retriesValidation: false,
  rekeys: false,
  exempt: {
    answers: 'The model expects profiles, email, recalls and other features that it lacks.',
    'audit-log': 'It has no audit log.',
    'audited-actions': 'It has no audit log.',
    'reported-keys': 'It does not block compromised keys.',
    rollover: 'It cannot use a new CA key.',
  },
};
