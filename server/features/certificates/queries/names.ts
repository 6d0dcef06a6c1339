// How lists, confirmations and findings name a certificate.
// Invariant: it shows every name by which a search finds the certificate. Commands load this file, so
// it imports no query.

import { splitPrefix } from '../../../../core/lib/names/name-types.ts';

export interface Named {
  readonly names: readonly string[];
  readonly commonNames?: readonly string[] | undefined;
  readonly matchedName?: string | null | undefined;
  readonly isCa?: boolean | undefined;
}

/** Drops the type from a name that was copied from a command or a list, such as `UPN:…` or `CN="…"`. */
export function withoutType(text: string): string {
  const { type, rest } = splitPrefix(text);
  if (type !== undefined) return /^./.test(rest) ? rest : text;
  return /^CN="(.+)"$/i.exec(text)?.[1] ?? text.replace(/^CN=(?=.)/i, '');
}

/** The common names that are not among the names come first, the holder's before its containers'. */
export function shownNames({
  names,
  commonNames = [],
  matchedName,
  isCa,
}: Named): readonly string[] {
  const known = names.map((name) => name.toLowerCase());
  const others = commonNames.filter((name) => !known.includes(name.toLowerCase())).reverse();
  const labeled = others.map((name) => (name.includes(',') ? `CN="${name}"` : `CN=${name}`));
  const all = [...labeled, ...names.map((name) => (name.includes(', ') ? `"${name}"` : name))];
  const isShown = [...names, ...commonNames].some(
    (name) => name.toLowerCase() === matchedName?.toLowerCase(),
  );
  if (matchedName && !isShown) all.push(matchedName);
  return isCa ? [`${all[0] ?? ''} (CA)`.trimStart(), ...all.slice(1)] : all;
}
