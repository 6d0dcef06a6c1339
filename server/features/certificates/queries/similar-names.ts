// Suggests stored names for an exact name that matches nothing.
// Invariant: each suggestion works as an exact name, and is from a certificate that the caller may see.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { wholeNamesOf } from '../../../../core/features/acme/records/records.ts';
import {
  foldTerm,
  NAME_FIELDS,
  TERMS,
} from '../../../../core/features/acme/records/search-terms.ts';
import { closest, nearest } from '../../../../core/lib/suggest.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { findDistinctTerms } from '../../../../io/store/sql/distinct-terms.ts';
import { loadRecords } from '../../../api/find.ts';
import { findPositions } from './certificates.ts';
import { findName, keysOf } from './exact-name.ts';
import { termPattern } from './patterns.ts';

const MAX_SUGGESTIONS = 5;
/** The terms that are compared, for each field and pattern. */
const MAX_TERMS = 2_000;
/** The closest terms, whose certificates are read. */
const MAX_LOOKUPS = 50;

/** The most similar name comes first. */
export async function similarNames(
  reader: Reader,
  text: string,
  cas: readonly string[] | undefined,
  nowMs: number,
): Promise<readonly string[]> {
  const names = new Set<string>();
  for (const term of await similarTerms(reader, fold(keysOf(text)[0]!))) {
    const positions = await findPositions(reader, { exactName: term, cas, limit: 0 }, nowMs);
    const serials = positions.slice(0, MAX_SUGGESTIONS).map(({ id }) => id);
    const records = await loadRecords(reader, 'certificate', serials);
    for (const record of records.values()) {
      const name = nameFor(record, term);
      if (name !== undefined && findName([name], text) === undefined) names.add(name);
    }
    if (names.size >= MAX_SUGGESTIONS) break;
  }
  return [...names].slice(0, MAX_SUGGESTIONS);
}

/** The values of the terms that differ from the text by a typo, and then of those that contain it. */
async function similarTerms(reader: Reader, text: string): Promise<readonly string[]> {
  const patterns = new Set([text, ...typoPatterns(text, 2), ...typoPatterns(text, 8)]);
  const found = new Set<string>();
  for (const field of NAME_FIELDS) {
    for (const pattern of patterns) {
      const terms = await findDistinctTerms(reader, termPattern(field, pattern), MAX_TERMS);
      for (const term of terms) found.add(term.slice(field.length));
    }
  }
  const values = [...found].sort();
  const containing = values.filter((value) => value.includes(text));
  // Colleagues share a domain, which must not make their addresses similar.
  const mailbox = (name: string) => name.replace(/@.*/, '');
  const typos = closest(text, values).filter((value) => nearest(mailbox(text), [mailbox(value)]));
  return [...new Set([...typos, ...containing])].slice(0, MAX_LOOKUPS);
}

/** Each pattern leaves out one part. Smaller parts tell apart the many names of one domain. */
function typoPatterns(text: string, parts: number): readonly string[] {
  const characters = [...text];
  const size = characters.length / parts;
  return Array.from({ length: parts }, (_, part) => {
    // The parts overlap, because a typo can swap two characters.
    const start = characters.slice(0, Math.floor(part * size));
    const end = characters.slice(Math.floor((part + 1) * size) + 1);
    return `${start.join('')}*${end.join('')}`;
  });
}

/** A term that is none of the certificate's names is its garbled common name, which comes first. */
function nameFor(record: StoredRecord, term: string): string | undefined {
  const { own, shared } = wholeNamesOf(record);
  const isTerm = (name: string): boolean => fold(name) === fold(term);
  return own.find(isTerm) ?? (shared.some(isTerm) ? undefined : own[0]);
}

function fold(name: string): string {
  return foldTerm(TERMS.alias, name);
}
