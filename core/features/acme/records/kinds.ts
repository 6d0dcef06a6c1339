// The record kinds of ACME. A member can write any JSON into a register, and a merged record is read
// again at every start, so each kind says what its registers must hold.
// Invariant: handlers can read any record that passes, and any join of such records.

import type { Columns } from '../../../crdt/columns.ts';
import { asString, registerObject } from '../../../crdt/fields.ts';
import { field, kind } from '../../../crdt/kind.ts';
import type { Draft, Fields } from '../../../crdt/record.ts';
import {
  count,
  dictionary,
  flag,
  hash,
  id,
  list,
  matching,
  object,
  optional,
  type Shape,
  string,
  type TypeOf,
  text,
  time,
} from '../../../crdt/shape.ts';
import {
  type Identifier,
  identifierKey,
  isWildcard,
  readIdentifier,
} from '../../../lib/names/identifier.ts';
import type { CertificateTerms } from '../../ca/issuance.ts';
import type { OfferedType } from '../contract/validation.ts';
import {
  ACCOUNT_RULE,
  AUTHORIZATION_RULE,
  CERTIFICATE_RULE,
  COMPROMISED_KEY_RULE,
  EAB_RULE,
  NOTICE_RULE,
  ORDER_RULE,
} from './journal-rules.ts';
import { accountTerms, certificateTerms, failureTerms, isAccountUpdated } from './search-terms.ts';

/** At most 20 bytes (RFC 5280 §4.1.2.2). */
export const isSerial = matching(/^(?:[0-9a-f]{2}){1,20}$/);
const base64 = matching(/^[A-Za-z0-9+/]+={0,2}$/);
const oid = matching(/^(?=.{1,128}$)[0-2](?:\.\d+)+$/);
const problem = object({ type: text, detail: string });
const event = object({ atMs: time });
const typed = object({ type: text, value: text });
const challenge = field.status('pending', 'processing', 'valid', 'invalid');
/** As text, `invalid` ranks lowest, so newer challenge types record a failure in `failed`. */
const laterChallenge = field.laterStatus(['pending', 'processing', 'valid'], 'invalid');

/** A name of an ACME type must be canonical, because it goes into validations and certificates. */
export function identifier(value: unknown): value is Identifier {
  if (!typed(value)) return false;
  const reading = readIdentifier(value);
  if (!reading.ok) return reading.problem === 'unsupportedIdentifier';
  return identifierKey(reading.value) === identifierKey(value as Identifier);
}

function plainIdentifier(value: unknown): value is Identifier {
  return identifier(value) && !isWildcard(value);
}

/** What an EAB key gives its accounts: names without a challenge, and the profile of every order. */
const EAB_POLICY = { grants: optional(list(text)), profile: optional(text) };
const eabPolicy = object(EAB_POLICY);
export type EabPolicy = TypeOf<typeof eabPolicy>;

/** Never throws, because released nodes accept any JSON as a key's `made`. */
export function eabPolicyOf(key: Pick<Draft, 'fields'> | undefined): EabPolicy {
  const created = key && EAB.read(key, 'made');
  if (!eabPolicy(created)) return {};
  const { grants, profile } = created;
  return { ...(grants && { grants }), ...(profile !== undefined && { profile }) };
}

export const ACCOUNT = kind('account', {
  fields: {
    made: field.first(object({ createdMs: optional(time), client: optional(text) })),
    status: field.status('valid', 'deactivated', 'revoked'),
    key: field.last(object({ jwk: dictionary(text), thumbprint: hash, spkiHash: hash })),
    contact: field.last(list(text)),
    terms: field.last(),
    eab: field.first(object({ kid: string, ...EAB_POLICY })),
    /** Thumbprints of its earlier keys, which dns-persist-01 records may still name. */
    keys: field.set,
  },
  required: ['made', 'status', 'key'],
  journal: ACCOUNT_RULE,
  isUrgent: true,
  isFiltered: true,
  countedAs: 'accounts',
  terms: accountTerms,
  mayDropTerms: isAccountUpdated,
  columns: (fields) => ({ name: asString(registerObject(fields['key'])['thumbprint']) }),
});

export const ORDER = kind('order', {
  fields: {
    made: field.first(
      object({
        account: id,
        identifiers: list(identifier),
        authorizations: list(id),
        createdMs: time,
        expiresMs: time,
        /** The issuer. With terms this is only a label: use `caOf`. */
        ca: text,
        notBeforeMs: optional(time),
        notAfterMs: optional(time),
        profile: optional(text),
        /** Every node issues from these. Without them, it goes by the CA's `defaultTerms`. */
        terms: optional(
          object({
            ca: text,
            validityMs: time,
            keyUsages: list(text),
            purposes: list(oid),
            keyTypes: optional(list(text)),
            subject: dictionary(text),
            hasCommonName: flag,
            isRevocable: flag,
          }) as Shape<unknown> as Shape<CertificateTerms>,
        ),
        /** A STAR order (RFC 8739). `issuer` is then the ID of its CA. */
        autoRenewal: optional(
          object({
            /** No certificate begins earlier. Absent: they begin with the order. */
            startMs: optional(time),
            endMs: time,
            lifetimeMs: (value): value is number => time(value) && value !== 0,
            /** How much earlier than necessary each certificate begins. */
            adjustMs: time,
            /** Whether the certificate can be fetched without a signature. */
            allowsGet: optional(flag),
          }),
        ),
        issuer: optional(text),
        /** The STAR order that this internal order renews. Clients never see it. */
        renewalOf: optional(id),
        /** The EAB key whose grants authorized some of its names. */
        grantedBy: optional(text),
        /** The client's address, where rate limits need it: see WebRequest. */
        client: optional(text),
        /** The certificate that it replaces (RFC 9773 §5): as the client named it, and its serial. */
        replaces: optional(text),
        replaced: optional(isSerial),
      }),
    ),
    status: field.status('pending', 'processing', 'invalid', 'valid'),
    csr: field.first(object({ csr: text, spkiHash: optional(hash), keyType: optional(text) })),
    /** The entry that must be in the issuance log before there is a certificate. */
    entry: field.first(object({ entry: base64 })),
    certificate: field.first(object({ serial: isSerial })),
    error: field.first(problem),
    /** Its auto-renewal was canceled. */
    canceled: field.first(event),
    owner: field.lease,
  },
  required: ['made', 'status'],
  journal: ORDER_RULE,
  expiresMs,
  countedAs: 'orders',
  terms: failureTerms,
  columns,
});

export const CERTIFICATE = kind('certificate', {
  fields: {
    made: field.first(
      object({
        ca: text,
        order: id,
        /** The STAR order that it belongs to. */
        renewalOf: optional(id),
        account: id,
        /** The name of the operator who issued it manually, or imported it. */
        operator: optional(text),
        profile: optional(text),
        identifiers: list(identifier),
        notBeforeMs: time,
        notAfterMs: time,
        spkiHash: hash,
        der: base64,
      }),
    ),
    status: field.status('valid', 'revoked'),
    revocation: field.first(object({ atMs: time, reason: count })),
    /** Its key was reported as compromised, at the revocation or later. */
    compromise: field.first(event),
    replaced: field.first(object({ order: id })),
    /** The last order that wants to replace it, which may never complete. */
    replacing: field.last(object({ order: id })),
    recall: field.last(
      object({
        id,
        atMs: time,
        /** The revocation reason. */
        reason: count,
        /** Clients show it (RFC 9773 §4.2). */
        explanationUrl: optional(text),
        /** When it is revoked, whether or not it was replaced. */
        revokeMs: optional(time),
        revokesReplaced: optional(flag),
        /** The operator has ended the recall. */
        isOver: optional(flag),
      }),
    ),
    /** When a recalled certificate was found to have been replaced, Unix ms. */
    renewed: field.max,
    /** When its holder was reminded of its expiry, Unix ms. */
    reminded: field.max,
  },
  // `replaced` may be written before the certificate itself arrives. CRLs rely on the rest.
  isValid: ({ id, fields: { made, status, revocation } }) => {
    if (!isSerial(id)) return false;
    if (made === undefined) return status === undefined && revocation === undefined;
    return status !== undefined && (status === 'revoked') === (revocation !== undefined);
  },
  journal: CERTIFICATE_RULE,
  isUrgent: (fields) => fields['revocation'] !== undefined,
  // A revoked certificate stays, so a revocation that races the watermark wins on every node.
  prunableMs: (fields) => (fields['status'] === 'valid' ? columns(fields).expiresMs : undefined),
  countedAs: 'certificates',
  terms: certificateTerms,
  mayDropTerms: (fields) => fields['recall'] !== undefined,
  columns,
});

export const AUTHORIZATION = kind('authorization', {
  fields: {
    made: field.first(
      object({
        account: id,
        /** Without the `*.` of a wildcard. */
        identifier: plainIdentifier,
        wildcard: flag,
        /** It also covers all subdomains (RFC 9444). */
        subdomains: optional(flag),
        /** The authorization that its order created for its wildcard, or for its domain. */
        partner: optional(id),
        /** The EAB key whose grant made it valid from the start. */
        grantedBy: optional(text),
        /** A pre-authorization (RFC 8555 §7.4.1), and the address that requested it. */
        alone: optional(object({ client: optional(text) })),
        createdMs: time,
        expiresMs: time,
        /** All of its challenges share one token. */
        token: text,
        /** A newer node may offer types that this one does not know. */
        challenges: list(text as Shape<OfferedType>),
        /** The part of an email-reply-00 token that only the email contains. */
        mailSecret: optional(text),
      }),
    ),
    status: field.status('pending', 'valid', 'invalid', 'deactivated', 'revoked'),
    'http-01': challenge,
    'dns-01': challenge,
    'tls-alpn-01': challenge,
    'dns-account-01': laterChallenge,
    'dns-persist-01': laterChallenge,
    /** The parent domain that has the dns-persist-01 record, if it is not the name itself. */
    above: field.first((value): value is string => plainIdentifier({ type: 'dns', value })),
    'device-attest-01': field.laterStatus(['pending', 'valid'], 'invalid'),
    'email-reply-00': field.laterStatus(['pending', 'valid'], 'invalid'),
    /** `processing` until a mail server has accepted the email of email-reply-00. */
    mail: field.laterStatus(['processing', 'sent']),
    /** The challenge types that have failed, of those whose own status cannot say so. */
    failed: field.set,
    validated: field.first(object({ atMs: time, untilMs: optional(time) })),
    error: field.last(problem),
    owner: field.lease,
  },
  required: ['made', 'status'],
  journal: AUTHORIZATION_RULE,
  expiresMs,
  countedAs: 'authorizations',
  terms: failureTerms,
  columns,
  state: (fields) =>
    fields['status'] === 'pending' && Object.values(fields).includes('processing')
      ? 'processing'
      : undefined,
});

/** Binds a key's thumbprint to its account, if not every release can derive the ID from the key. */
export const KEY = kind('key', {
  fields: { account: field.first(id) },
  required: ['account'],
  journal: 'never',
  isUrgent: true,
  isFiltered: true,
});

/** Bans a key permanently. The ID is its hash. */
export const COMPROMISED_KEY = kind('compromised-key', {
  fields: { made: field.first(event) },
  required: ['made'],
  journal: COMPROMISED_KEY_RULE,
  isUrgent: true,
  isFiltered: true,
});

/** Never deleted, so that a used or revoked EAB key cannot come back. */
export const EAB = kind('eab', {
  fields: {
    made: field.first(),
    secret: field.first(text),
    /** The secret after it was changed in a config file. */
    replacement: field.last(text),
    /** Which config files list the key: see eab-listing.ts. */
    listed: field.set,
    used: field.first(object({ account: id })),
    status: field.status('active', 'revoked'),
  },
  journal: EAB_RULE,
  isUrgent: true,
});

/** `shown` is the `thisUpdate` of the newest CRL that was served, Unix ms. */
export const CRL = kind('crl', {
  fields: { number: field.max, shown: field.max },
  // Numbers follow the clock, so they keep increasing after a restore.
  journal: 'never',
  isUrgent: true,
});

/**
 * When a recall last started and ended. Notifications use the same kind, for when one was last sent
 * and when its cause was last seen to be over. Never deleted.
 */
export const NOTICE = kind('notice', {
  fields: { told: field.max, over: field.max },
  journal: NOTICE_RULE,
});

/** Nothing writes these, but released nodes know them, and all nodes must merge them alike. */
export const RESERVED = [
  kind('policy', {
    fields: { value: field.last() },
    journal: 'never',
    isDeletable: true,
    isUrgent: true,
  }),
  kind('log-entry', { fields: { made: field.first() }, journal: 'never' }),
  kind('checkpoint', {
    fields: { made: field.first(), cosignatures: field.set },
    journal: 'never',
  }),
];

function expiresMs(fields: Fields): number | undefined {
  const { expiresMs } = registerObject(fields['made']);
  return Number.isSafeInteger(expiresMs) ? (expiresMs as number) : undefined;
}

function columns(fields: Fields): Columns {
  const {
    account,
    identifier,
    identifiers = identifier && [identifier],
    wildcard,
    expiresMs,
    notAfterMs,
  } = registerObject(fields['made']);
  const names = Array.isArray(identifiers)
    ? identifiers.map((each) => asString(each?.value) ?? '')
    : undefined;
  const endMs = expiresMs ?? notAfterMs;
  return {
    owner: asString(account),
    name: names && (wildcard === true ? '*.' : '') + names.join(','),
    expiresMs: typeof endMs === 'number' ? endMs : undefined,
  };
}
