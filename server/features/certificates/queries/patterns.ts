// Matches search terms against a substring, or against a pattern with the wildcard `*`.

import { foldTerm } from '../../../../core/features/acme/records/search-terms.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { findDistinctTerms, type TermPattern } from '../../../../io/store/sql/distinct-terms.ts';
import { all, LONG_LIST, oneOf, paddedChunks, type Sql, withULabels } from '../../../api/find.ts';

/** Domains are stored in A-labels (RFC 5890), which a part of a Unicode name cannot be converted to. */
const ANY_IDN = '*xn--*';

/** The search strings that find every candidate for this one. `isLike` decides among them. */
export function spellingsOf(text: string): readonly string[] {
  return /\P{ASCII}/u.test(text) ? [text, ANY_IDN] : [text];
}

/**
 * Converts a search string to a LIKE pattern: a substring match, or a whole match if it contains
 * the wildcard `*`. `*.example.com` finds the wildcard name and all subdomains.
 */
export function patternOf(field: string, text: string): string {
  const escaped = foldTerm(field, text).replace(/[!%_]/g, (sign) => `!${sign}`);
  return text.includes('*') ? escaped.replaceAll('*', '%') : `%${escaped}%`;
}

/** Whether a search string matches this term, as it is stored or with its domain in Unicode. */
export function isLike(term: string, field: string, text: string): boolean {
  return matches(term, field, text) || matches(withULabels(term), field, text.normalize());
}

function matches(term: string, field: string, text: string): boolean {
  const folded = foldTerm(field, text);
  const [first = '', ...middle] = (text.includes('*') ? folded : `*${folded}*`).split('*');
  const last = middle.pop()!;
  if (!term.startsWith(field + first)) return false;
  let at = field.length + first.length;
  for (const part of middle) {
    at = term.indexOf(part, at);
    if (at < 0) return false;
    at += part.length;
  }
  return term.slice(at).endsWith(last);
}

/** Matches a field's terms against a search string, by reading all of their entries. */
export function termsLike(field: string, text: string): Sql {
  const { from, until, like } = termPattern(field, text);
  return {
    sql: `t.term >= ? AND t.term < ? AND t.term LIKE ? ESCAPE '!'`,
    values: [from, until, like],
  };
}

/**
 * Like `termsLike`, for terms with many entries each, in one field or several. If few terms match, the
 * condition lists them.
 */
export async function resolveTerms(
  reader: Reader,
  fields: string | readonly string[],
  text: string,
): Promise<Sql> {
  const terms: string[] = [];
  const ranges: Sql[] = [];
  const idns: string[] = [];
  for (const field of [fields].flat()) {
    const found = await findDistinctTerms(reader, termPattern(field, text), LONG_LIST + 1);
    terms.push(...found);
    if (found.length > 0) ranges.push(termsLike(field, text));
    if (!spellingsOf(text).includes(ANY_IDN)) continue;
    for (const term of await findDistinctTerms(reader, termPattern(field, ANY_IDN), 2 ** 30))
      if (isLike(term, field, text)) idns.push(term);
  }
  if (terms.length + idns.length <= LONG_LIST) return oneOf('t.term', [...terms, ...idns]);
  return all([...ranges, ...paddedChunks(idns).map((part) => oneOf('t.term', part))], 'OR');
}

/** A fixed prefix narrows the index range. */
export function termPattern(field: string, text: string): TermPattern {
  const from = field + (text.includes('*') ? foldTerm(field, text).split('*', 1)[0]! : '');
  return { from, until: beyondText(from), like: field + patternOf(field, text) };
}

/** The smallest string that sorts after all strings with this prefix, in UTF-8 order. */
function beyondText(start: string): string {
  const characters = [...start];
  const last = characters.pop()!.codePointAt(0)!;
  // Skip the surrogate range, which no term contains.
  const next = last >= 0xd7ff && last < 0xe000 ? 0xe000 : last + 1;
  return next > 0x10ffff ? `${start}\u{10ffff}` : characters.join('') + String.fromCodePoint(next);
}
