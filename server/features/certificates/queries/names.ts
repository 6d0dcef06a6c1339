// How lists, confirmations, findings and filters name a certificate.
// Invariant: it shows every name by which a search finds the certificate. Commands load this file, so
// it imports no query.

import { splitPrefix } from '../../../../core/lib/names/name-types.ts';
import { isBlank, printable, shellOption } from '../../../../io/printable.ts';
import { badField } from '../../../api/shape.ts';

export interface Named {
  readonly names: readonly string[];
  readonly commonNames?: readonly string[] | undefined;
  readonly matchedName?: string | null | undefined;
  readonly isCa?: boolean | undefined;
}

/** How a subject can have a name that is not its holder's. */
export const AS_SHARED_NAME =
  "as an LDAP container (such as CN=Users) or a server's or CA's contact email";

/** Drops the type from a name that was copied from a command or a list, such as `UPN:…` or `CN="…"`. */
export function withoutType(text: string): string {
  const { type, rest } = splitPrefix(text);
  if (type !== undefined) return /^./.test(rest) ? rest : text;
  return /^CN="(.+)"$/i.exec(text)?.[1] ?? text.replace(/^CN=(?=.)/i, '');
}

/** `readQuery` refuses a blank filter, but cannot tell that `dns:` or `CN=" "` is one. */
export function refuseBareTypes(query: { readonly name?: string; readonly exactName?: string }) {
  for (const filter of ['name', 'exactName'] as const) {
    if (isBareType(query[filter])) throw badField(filter, 'has a type but no name', 'add the name');
  }
}

export function isBareType(text: string | undefined): boolean {
  return text !== undefined && [splitPrefix(text).rest, withoutType(text)].some(isBlank);
}

/** The option with its value, to paste into a shell. */
export function exactNameOption(name: string): string {
  return shellOption('exact-name', printable(name));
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
