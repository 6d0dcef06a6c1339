// Search terms, for queries that the record columns cannot answer: a certificate's names, account
// and key, an account's contacts, and why and when something failed. A term is a field and a value,
// such as `name:www.example.com`, with a time to sort by. Terms are written with their record and
// replace those of its previous version. Only `failed:` terms outlive their record, for statistics.
// Invariant: the terms are a pure function of the record's fields. The SQL is in the shell.

import { valueOf } from '../../../crdt/lattice.ts';
import type { Record } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';

export interface SearchTerm {
  readonly term: string;
  /** Unix ms. A certificate's notAfter (notBefore for `issued`), or else the creation time. */
  readonly atMs: number;
}

/** The fields of terms. Those without a colon take no value. */
export const TERMS = {
  /** Certificates, sorted by notAfter. */
  name: 'name:',
  account: 'account:',
  key: 'key:',
  ends: 'ends',
  revoked: 'revoked',
  recall: 'recall:',
  replaced: 'replaced',
  /** Certificates, sorted by notBefore. */
  issued: 'issued',
  /** Accounts. */
  opened: 'opened',
  contact: 'contact:',
  thumbprint: 'thumbprint:',
  /** Failed authorizations and orders, with the problem type. */
  failed: 'failed:',
} as const;

/** Longer terms are truncated, and so match by prefix. */
export const MAX_TERM_LENGTH = 250;
/** Enough for any order's names. Extra values from a peer are ignored. */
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
  // The timestamps differ after an update, or if two nodes have created the same account.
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

/** Returns no term if a peer has sent an invalid time or value. */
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

/** Names and contacts are case-insensitive; hashes and ids are exact. */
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
