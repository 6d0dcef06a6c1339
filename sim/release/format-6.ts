// The second release, as what it added to the first: commit 06a60a9, database format 6. The sources
// are core/record/schema.ts, core/object/contents.ts and io/channel/fast-call.ts of that commit.

import { field } from '../../core/crdt/kind.ts';
import type { Fields } from '../../core/crdt/record.ts';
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
import { identifier } from '../../core/features/acme/records/kinds.ts';
import { type AkamuRelease, type FieldChanges, releasedKind, withFields } from './description.ts';
import { base64, challenge, FORMAT_2, hash, plain, SPECS } from './format-2.ts';

const { first, last, status, max, set } = field;
const event = object({ atMs: time });
const integer = Number.isSafeInteger as Shape<number>;
const lines = ((value) => Array.isArray(value) && value.every(string)) as Shape<unknown>;

const ADDED_FIELDS: FieldChanges = {
  account: {
    made: first(object({ createdMs: optional(time), client: optional(text) })),
    keys: set,
  },
  order: {
    made: first(
      object({
        ...SPECS.order,
        identifiers: list(identifier),
        profile: optional(text),
        terms: optional(
          object({
            ca: text,
            validityMs: time,
            keyUsages: list(text),
            purposes: list(matching(/^(?=.{1,128}$)[0-2](?:\.\d+)+$/)),
            keyTypes: optional(list(text)),
            subject: dictionary(text),
            hasCommonName: flag,
            isRevocable: flag,
          }),
        ),
        autoRenewal: optional(
          object({
            startMs: optional(time),
            endMs: time,
            lifetimeMs: (value): value is number => time(value) && value !== 0,
            adjustMs: time,
            allowsGet: optional(flag),
          }),
        ),
        issuer: optional(text),
        renewalOf: optional(id),
        client: optional(text),
      }),
    ),
    entry: first(object({ entry: base64 })),
    canceled: first(event),
  },
  authorization: {
    made: first(
      object({
        ...SPECS.authorization,
        identifier: plain(identifier),
        subdomains: optional(flag),
        alone: optional(object({ client: optional(text) })),
        mailSecret: optional(text),
      }),
    ),
    'dns-account-01': challenge,
    'dns-persist-01': challenge,
    above: first((value): value is string => plain(identifier)({ type: 'dns', value })),
    'device-attest-01': status('pending', 'valid', 'invalid'),
    'email-reply-00': status('pending', 'valid', 'invalid'),
    mail: status('processing', 'sent'),
    validated: first(object({ atMs: time, untilMs: optional(time) })),
  },
  certificate: {
    made: first(
      object({ ...SPECS.certificate, identifiers: list(identifier), renewalOf: optional(id) }),
    ),
    compromise: first(event),
    replacing: last(object({ order: id })),
    recall: last(
      object({
        id,
        atMs: time,
        reason: count,
        explanationUrl: optional(text),
        revokeMs: optional(time),
        revokesReplaced: optional(flag),
        isOver: optional(flag),
      }),
    ),
    renewed: max,
  },
  operator: {
    made: first(object({ name: text, atMs: time })),
    credential: last(object({ hash })),
    role: last(text),
    certificate: last(),
    ended: max,
  },
  crl: { shown: max },
};

const ADDED_KINDS = [
  releasedKind('compromised-key', {
    fields: { made: first(event) },
    required: ['made'],
    isUrgent: true,
  }),
  releasedKind('audit', {
    fields: {
      page: last(object({ page: integer, first: integer, before: string, end: string, lines })),
    },
    required: ['page'],
  }),
  releasedKind('notice', { fields: { told: max, over: max } }),
  releasedKind('ca-file', {
    fields: { made: first(object({ ca: text, atMs: time, pem: text, key: optional(text) })) },
    required: ['made'],
    isUrgent: true,
  }),
];

export const FORMAT_6: AkamuRelease = {
  ...FORMAT_2,
  commit: '06a60a9',
  kinds: [...withFields(FORMAT_2, ADDED_FIELDS), ...ADDED_KINDS],
  spell: failuresAsStatus,
  calls: ['relay', 'poll'],
  commands: [
    ...FORMAT_2.commands,
    ...['identify', 'tokenless', 'operators', 'end-sessions', 'audit'],
    ...['create-operator', 'change-operator', 'disable-operator', 'delete-operator'],
    ...['recall', 'end-recall', 'note-replaced', 'advance-recalls'],
    ...['take-duty', 'due-notices', 'note-notices'],
    ...['ca-files', 'add-ca-file', 'own-certificate'],
    ...['create-eab', 'mail-reply', 'log-status', 'leave'],
  ],
  challengeTypes: [...FORMAT_2.challengeTypes, 'dns-account-01', 'dns-persist-01'],
  settings: [
    ...FORMAT_2.settings,
    ...(['attestation', 'mail', 'allowsSubdomains', 'autoRenewal'] as const),
    ...(['sharedEabKeys', 'log', 'profiles', 'rules'] as const),
  ],
  retriesValidation: true,
  rekeys: true,
  exempt: { 'audited-actions': 'It wrote audit lines in a second transaction.' },
};

/** This release records every failed challenge in the challenge's own status. */
function failuresAsStatus(fields: Fields): Fields {
  const { failed, ...others } = fields;
  if (!Array.isArray(failed)) return fields;
  return { ...others, ...Object.fromEntries(failed.map((type) => [type, 'invalid'])) };
}
