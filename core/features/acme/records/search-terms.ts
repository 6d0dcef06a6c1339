// Search terms, for queries that the record columns cannot answer: a certificate's names, account
// and key, an account's contacts, and why and when something failed. A term is a field and a value,
// such as `name:www.example.com`, with a time to sort by. Terms are written with their record and
// replace those of its previous version. Only `failed:` terms outlive their record, for statistics.
// Invariant: the terms are a pure function of the record's fields. The SQL is in the shell.

import { MAX_TERM_LENGTH, type SearchTerm } from '../../../crdt/columns.ts';
import { registerValue } from '../../../crdt/lattice.ts';
import type { Fields } from '../../../crdt/record.ts';
import { count, list, object, type Shape, string, time } from '../../../crdt/shape.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../lib/json.ts';
import type { IdentifierType } from '../../../lib/names/identifier.ts';
import { isIdentifierType, NAME_TYPES } from '../../../lib/names/name-types.ts';
import { shortHash } from '../../../lib/short-hash.ts';
import { DAY_MS } from '../../../lib/time.ts';
import { IMPORTED } from '../../ca/imported.ts';
import { certificateGroups } from './certificate-group.ts';
import { type Holder, holderOf } from './certificate-holder.ts';
import {
  identifyHolder,
  offeredKeys,
  predecessorsOf,
  serialKey,
  withoutSource,
} from './same-holder.ts';
import { nameKey, wholeNames } from './whole-names.ts';

/** The fields of terms. Those without a colon take no value. */
export const TERMS = {
  /** Certificates, sorted by notAfter. */
  name: 'name:',
  /** Common names and UPNs, in any script. Separate from `name`, which decides what counts as renewed. */
  commonName: 'cn:',
  /** Whole names that neither of the above has. Only a search by exact name reads them. */
  alias: 'alias:',
  /** Imported and manual certificates, by a hash of each key that they offer (same-holder.ts). */
  successor: 'renews:',
  /** Marks the imported and manual certificates that have all their `holderTerms`. */
  holder: 'holder-2',
  /** The marker of 0.6, which derived fewer. Pruning deletes only the terms that are still derived. */
  formerHolder: 'holder',
  account: 'account:',
  key: 'key:',
  address: 'from:',
  ends: 'ends',
  revoked: 'revoked',
  recall: 'recall:',
  replaced: 'replaced',
  group: 'group:',
  subgroup: 'subgroup:',
  revokedGroup: 'revoked-group:',
  /** Certificates, sorted by notBefore. */
  issued: 'issued',
  /** Accounts. */
  opened: 'opened',
  contact: 'contact:',
  accountAddress: 'opened-from:',
  thumbprint: 'thumbprint:',
  /** Failed authorizations and orders, with the problem type. */
  failed: 'failed:',
} as const;

/** Each whole name of a certificate has a term in one of these fields. */
export const NAME_FIELDS = [TERMS.name, TERMS.commonName, TERMS.alias] as const;

/** Enough for any order's names. Extra values from a peer are ignored. */
export const MAX_VALUES = 100;

const PROBLEM = /^urn:ietf:params:acme:error:(\w{1,40})$/;
/** Longer than the window in which failures are counted. Clients can fail any number of times. */
const FAILURE_RETENTION_MS = 90 * DAY_MS;

const isHolderSpec = object({
  account: string,
  identifiers: list(object({ type: string as Shape<IdentifierType>, value: string })),
  der: string,
  spkiHash: string,
  notAfterMs: time,
});

const NONE: readonly SearchTerm[] = [];

export function certificateTerms(fields: Fields): readonly SearchTerm[] {
  const { notBeforeMs, notAfterMs, identifiers, account, spkiHash, sender } = membersOf(
    registerValue(fields['made']),
  );
  return [
    ...namesIn(identifiers).flatMap((name) => at(notAfterMs, TERMS.name, name)),
    ...at(notAfterMs, TERMS.account, account),
    ...at(notAfterMs, TERMS.key, spkiHash),
    ...at(notAfterMs, TERMS.address, membersOf(sender)['from']),
    ...at(notAfterMs, TERMS.ends),
    ...at(notBeforeMs, TERMS.issued),
    ...(fields['status'] === 'revoked' ? at(notAfterMs, TERMS.revoked) : NONE),
    ...at(notAfterMs, TERMS.recall, membersOf(registerValue(fields['recall']))['id']),
    ...(fields['renewed'] === undefined ? NONE : at(notAfterMs, TERMS.replaced)),
    ...groupTerms(fields),
    ...holderTerms(fields),
  ];
}

/** The terms of an imported or manual certificate that are read from its DER. */
export function holderTerms(fields: Fields): readonly SearchTerm[] {
  const { notAfterMs, identifiers, account, operator, der } = membersOf(
    registerValue(fields['made']),
  );
  if (typeof der !== 'string' || (account !== IMPORTED && operator === undefined)) return NONE;
  const holder = holderOf(der);
  const names = namesIn(identifiers).map((name) => foldTerm(TERMS.name, name));
  // The names of Akamu's own certificates are complete.
  const unlisted = account === IMPORTED ? [...holder.commonNames, ...holder.principalNames] : [];
  const texts = [...unlisted, ...namesIn(identifiers, isText)];
  // An ASCII name that is listed needs no second term.
  const others = texts
    .map((name) => foldTerm(TERMS.commonName, name))
    .filter((name) => !/^[ -~]*$/.test(name) || !names.includes(name.replace(/\.$/, '')));
  const { own, shared } = wholeNames(namesIn(identifiers), der, holder);
  const aliases = [...own, ...shared]
    .map(nameKey)
    .filter((key) => !names.includes(foldTerm(TERMS.name, key)))
    .map((key) => foldTerm(TERMS.alias, key))
    .filter((alias) => !others.includes(alias));
  return [
    ...[...new Set(others)].flatMap((name) => at(notAfterMs, TERMS.commonName, name)),
    ...successorTerms(fields, holder),
    ...at(notAfterMs, TERMS.formerHolder),
    ...at(notAfterMs, TERMS.holder),
    ...[...new Set(aliases)].flatMap((alias) => at(notAfterMs, TERMS.alias, alias)),
  ];
}

/** The terms by which the certificates that this one can renew find it. */
function successorTerms(fields: Fields, parsed: Holder): readonly SearchTerm[] {
  const made = registerValue(fields['made']);
  if (!isHolderSpec(made)) return NONE;
  const holder = identifyHolder(made, parsed);
  const keys = [
    ...holder.names.slice(0, MAX_VALUES).flatMap((name) => offeredKeys(holder, [name])),
    ...predecessorsOf(made).map(serialKey),
  ];
  return [...new Set(keys.map(successorTerm))].map((term) => ({ term, atMs: made.notAfterMs }));
}

/** A collision is harmless, because readers compare the keys themselves. */
export function successorTerm(key: string): string {
  return TERMS.successor + shortHash(withoutSource(key));
}

/** The terms for a certificate's group and subgroup (certificate-group.ts). */
export function groupTerms(fields: Fields): readonly SearchTerm[] {
  const { notAfterMs, ca, der } = membersOf(registerValue(fields['made']));
  if (typeof ca !== 'string' || typeof der !== 'string') return NONE;
  const { group, subgroup } = certificateGroups(ca, der);
  return [
    ...at(notAfterMs, TERMS.group, group),
    ...at(notAfterMs, TERMS.subgroup, subgroup),
    ...(fields['status'] === 'revoked' ? at(notAfterMs, TERMS.revokedGroup, group) : NONE),
  ];
}

export function accountTerms(fields: Fields): readonly SearchTerm[] {
  const { createdMs, sender } = membersOf(registerValue(fields['made']));
  return [
    ...at(createdMs, TERMS.opened),
    ...at(createdMs, TERMS.accountAddress, membersOf(sender)['from']),
    ...listOf(registerValue(fields['contact'])).flatMap((each) =>
      at(createdMs, TERMS.contact, each),
    ),
    ...at(createdMs, TERMS.thumbprint, membersOf(registerValue(fields['key']))['thumbprint']),
  ];
}

/** The timestamps differ after an update, or if two nodes have created the same account. */
export function isAccountUpdated(fields: Fields): boolean {
  const stampOf = (field: string): Json | undefined => membersOf(fields[field])['at'];
  return stampOf('contact') !== stampOf('made') || stampOf('key') !== stampOf('made');
}

export function failureTerms(fields: Fields): readonly SearchTerm[] {
  if (fields['status'] !== 'invalid') return NONE;
  const { createdMs } = membersOf(registerValue(fields['made']));
  const { type } = membersOf(registerValue(fields['error']));
  const [, name = 'other'] = PROBLEM.exec(String(type)) ?? [];
  return at(createdMs, TERMS.failed, name).map((term) => ({
    ...term,
    retentionMs: FAILURE_RETENTION_MS,
  }));
}

/** Returns no term if a peer has sent an invalid time or value. */
function at(atMs: Json | undefined, field: string, value: Json = ''): readonly SearchTerm[] {
  if (!count(atMs) || typeof value !== 'string') return NONE;
  if (value === '' && field.endsWith(':')) return NONE;
  return [{ term: termOf(field, value), atMs }];
}

/** The term under which a value is stored. */
export function termOf(field: string, value: string): string {
  return `${field}${foldTerm(field, value)}`.slice(0, MAX_TERM_LENGTH);
}

/** Names and contacts are case-insensitive; hashes and ids are exact. */
export function foldTerm(field: string, value: string): string {
  if (field === TERMS.commonName || field === TERMS.alias) return foldText(value);
  return field === TERMS.name || field === TERMS.contact ? value.toLowerCase() : value;
}

/**
 * Folds case, composition and spaces in any script, much as RFC 4518 does. Upper case joins ß with ss.
 * Lower case leaves a final sigma and the dot of İ, which a part of a name would not match. What
 * cannot be printed becomes U+FFFD, as in lists.
 */
function foldText(text: string): string {
  const lower = text.normalize('NFKC').toLowerCase().toUpperCase().toLowerCase();
  const plain = lower.replaceAll('ς', 'σ').replaceAll('i\u0307', 'i').normalize('NFKC');
  return plain.replace(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '\ufffd').replace(/\s+/g, ' ');
}

function namesIn(
  identifiers: Json | undefined,
  hasType: (type: Json | undefined) => boolean = () => true,
): readonly string[] {
  return listOf(identifiers).flatMap((identifier) => {
    const { type, value } = membersOf(identifier);
    return typeof value === 'string' && hasType(type) ? value : [];
  });
}

function isText(type: Json | undefined): boolean {
  return isIdentifierType(type) && NAME_TYPES[type].search === 'text';
}

function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? value.slice(0, MAX_VALUES) : [];
}

function membersOf(value: Json | undefined): JsonObject {
  return isJsonObject(value) ? value : {};
}
