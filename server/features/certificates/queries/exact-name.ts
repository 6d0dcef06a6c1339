// Matches certificates against a whole name that an operator has typed or pasted.
// Invariant: the index only finds candidates, because its terms are folded and cut short. The
// certificate itself decides. No character is a wildcard.

import { domainToASCII, domainToUnicode } from 'node:url';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { wholeNamesOf } from '../../../../core/features/acme/records/records.ts';
import {
  foldTerm,
  NAME_FIELDS,
  TERMS,
  termOf,
} from '../../../../core/features/acme/records/search-terms.ts';
import { nameKey } from '../../../../core/features/acme/records/whole-names.ts';
import { isStorable } from '../../../../io/store/row.ts';
import { oneOf, type Sql } from '../../../api/find.ts';
import { withoutType } from './names.ts';
import { isLike } from './patterns.ts';

/** A search compares one text with thousands of certificates. */
let latest = { text: '', keys: keysOf('') };

/** The certificate's own name that the text spells, if it has one. */
export function matchedName(record: StoredRecord, text: string): string | undefined {
  return findName(wholeNamesOf(record).own, text);
}

export function findName(names: readonly string[], text: string): string | undefined {
  if (latest.text !== text) latest = { text, keys: keysOf(text) };
  return names.find((name) => latest.keys.includes(nameKey(name)));
}

/** Whether the filter `name` matches. */
export function isNameLike(name: string, text: string): boolean {
  return isLike(termOf(TERMS.name, withoutType(name)), TERMS.name, withoutType(text));
}

/** The names that a search matched come first, because a row shows only a few. */
export function matchesFirst(names: readonly string[], text: string | null): readonly string[] {
  if (text === null) return names;
  const rank = (name: string): number =>
    findName([withoutType(name)], text) ? 0 : isNameLike(name, text.trim()) ? 1 : 2;
  return names.toSorted((a, b) => rank(a) - rank(b));
}

/** The condition on `search_terms t` for the certificates that may have this name. */
export function candidatesFor(text: string): Sql {
  const spellings = [text, foldTerm(TERMS.alias, text), ...keysOf(text)];
  const terms = spellings.flatMap((each) => NAME_FIELDS.map((field) => termOf(field, each)));
  return oneOf('t.term', [...new Set(terms)].filter(isStorable));
}

/** The keys of the names that the text can mean. A name can itself look as if it had a type. */
export function keysOf(text: string): readonly string[] {
  const bare = withoutType(text.trim()).replace(/^"(.+)"$/, '$1');
  return [...new Set([bare, text].map(nameKey).flatMap(idnForms))];
}

/** The key with its domain in A-labels and in U-labels (RFC 5890). */
function idnForms(key: string): readonly string[] {
  const start = key.lastIndexOf('@') + 1;
  const domain = key.slice(start);
  const forms = [domainToASCII(domain), domainToUnicode(domain)];
  // The URL parser also maps text to other names, such as 10.1 to 10.0.0.1.
  if (domain === '' || !forms.includes(domain)) return [key];
  return forms.map((form) => key.slice(0, start) + form);
}
