// What operators find records by that a database cannot select by its columns: each name of a
// certificate, its account, its key; the contacts of an account; why something failed, and when.
// A term is a field and its value, `name:www.example.com`, and stands beside a time by which what is
// found is sorted. Terms are written with their record, and a new version replaces the old one's terms.
// Only `failed:` terms are history: they outlive their record, for the statistics.
// Invariant: a pure function of the record's fields. Never here: SQL.

import { valueOf } from '../crdt/lattice.ts';
import type { Record } from '../crdt/record.ts';
import type { Json } from '../lib/json.ts';

export interface SearchTerm {
  readonly term: string;
  /** Unix ms. Of a certificate its end, but for `issued`; of all others when they were made. */
  readonly atMs: number;
}

/** Fields of terms, and what their time is. Those without a value stand alone. */
export const TERMS = {
  /** Of certificates, sorted by their end. */
  name: 'name:',
  account: 'account:',
  key: 'key:',
  ends: 'ends',
  revoked: 'revoked',
  recall: 'recall:',
  replaced: 'replaced',
  /** Of certificates, sorted by their beginning. */
  issued: 'issued',
  /** Of accounts. */
  opened: 'opened',
  contact: 'contact:',
  thumbprint: 'thumbprint:',
  /** Of authorizations and orders that came to nothing, with the type of the problem. */
  failed: 'failed:',
} as const;

/** Longer ones are found by their beginning. */
export const MAX_TERM_LENGTH = 250;
/** More names than any order may have; a peer that sends more is not listened to for so long. */
export const MAX_VALUES = 100;

const PROBLEM = /^urn:ietf:params:acme:error:(\w{1,40})$/;

type Members = { readonly [name: string]: Json };

export function searchTermsOf({ kind, fields }: Omit<Record, 'dot'>): readonly SearchTerm[] {
  const made = membersOf(valueOf(fields['made']));
  switch (kind) {
    case 'certificate':
      return ofCertificate(made, fields);
    case 'account':
      return ofAccount(made, fields);
    case 'authorization':
    case 'order':
      return fields['status'] === 'invalid' ? ofFailure(made, fields) : NONE;
    default:
      return NONE;
  }
}

/**
 * Whether an earlier version of the record may have had terms that this one lacks. This is false for
 * ordinary writes, so the store does not have to read the version that they replace.
 */
export function mayDropTerms({ kind, fields }: Omit<Record, 'dot'>): boolean {
  if (kind === 'certificate') return fields['recall'] !== undefined;
  if (kind !== 'account') return false;
  // The stamps differ after an update, and after two nodes have created the same account.
  const stampOf = (field: string): Json | undefined => membersOf(fields[field])['at'];
  return stampOf('contact') !== stampOf('made') || stampOf('key') !== stampOf('made');
}

const NONE: readonly SearchTerm[] = [];

function ofCertificate(made: Members, fields: Record['fields']): readonly SearchTerm[] {
  const { notBeforeMs, notAfterMs, identifiers, account, spkiHash } = made;
  const names = listOf(identifiers).map((identifier) => membersOf(identifier)['value']);
  return [
    ...names.flatMap((name) => at(notAfterMs, TERMS.name, name)),
    ...at(notAfterMs, TERMS.account, account),
    ...at(notAfterMs, TERMS.key, spkiHash),
    ...at(notAfterMs, TERMS.ends),
    ...at(notBeforeMs, TERMS.issued),
    ...(fields['status'] === 'revoked' ? at(notAfterMs, TERMS.revoked) : NONE),
    ...at(notAfterMs, TERMS.recall, membersOf(valueOf(fields['recall']))['id']),
    ...(fields['renewed'] === undefined ? NONE : at(notAfterMs, TERMS.replaced)),
  ];
}

function ofAccount({ createdMs }: Members, fields: Record['fields']): readonly SearchTerm[] {
  return [
    ...at(createdMs, TERMS.opened),
    ...listOf(valueOf(fields['contact'])).flatMap((each) => at(createdMs, TERMS.contact, each)),
    ...at(createdMs, TERMS.thumbprint, membersOf(valueOf(fields['key']))['thumbprint']),
  ];
}

function ofFailure({ createdMs }: Members, fields: Record['fields']): readonly SearchTerm[] {
  const { type } = membersOf(valueOf(fields['error']));
  const [, name = 'other'] = PROBLEM.exec(String(type)) ?? [];
  return at(createdMs, TERMS.failed, name);
}

/** Nothing where a peer has sent something else than a time or a text. */
function at(atMs: Json | undefined, field: string, value: Json = ''): readonly SearchTerm[] {
  if (!isTime(atMs) || typeof value !== 'string') return NONE;
  if (value === '' && field.endsWith(':')) return NONE;
  return [{ term: termOf(field, value), atMs }];
}

/** The term under which a value is stored. */
export function termOf(field: string, value: string): string {
  return `${field}${foldTerm(field, value)}`.slice(0, MAX_TERM_LENGTH);
}

function isTime(atMs: Json | undefined): atMs is number {
  return Number.isSafeInteger(atMs) && (atMs as number) >= 0;
}

/** Names and contacts are found in whatever case they are typed; hashes and ids are exact. */
export function foldTerm(field: string, value: string): string {
  return field === TERMS.name || field === TERMS.contact ? value.toLowerCase() : value;
}

function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? value.slice(0, MAX_VALUES) : [];
}

function membersOf(value: Json | undefined): Members {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isObject ? (value as Members) : {};
}
