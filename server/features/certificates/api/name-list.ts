// Splits text in which an operator may have listed several names, for the CLI, the API and the console.
// Commas separate names, but "Doe, Jane A." and some URIs contain them.
// Invariant: splitting a name that this returns changes nothing, so the server can repeat what the CLI did.

import { isBareUri, splitPrefix } from '../../../../core/lib/names/name-types.ts';

/** Such as `Inc.`, `J.R.`, `Ph.D` or `s.r.o.`, which would also be valid hostnames. */
const ABBREVIATION = /^(?:(?:\p{Lu}\p{Ll}{0,3}\.)+\p{Lu}?|(?:\p{L}\.){2,})$/u;
const CAPITALIZED = /^\p{Lu}\p{Ll}/u;

/**
 * `allowsCommonName`: whether the first name can be a common name. `isHost`: whether the profile also
 * allows a word as a hostname, which tells `Web1,Web2` from `Doe,Jane`.
 */
export function splitNames(
  texts: readonly string[],
  allowsCommonName: boolean,
  isHost: (word: string) => boolean = () => false,
): readonly string[] {
  return texts.flatMap((text, index) => {
    const parts = text.split(',');
    const count = partsInFirstName(parts, allowsCommonName && index === 0, isHost);
    return [parts.slice(0, count).join(','), ...splitAltNames(parts.slice(count))]
      .map((name) => name.trim())
      .filter((name) => name !== '');
  });
}

/** How many of the leading parts belong together as the name of a person or an organization. */
function partsInFirstName(
  parts: readonly string[],
  mayBeCommonName: boolean,
  isHost: (word: string) => boolean,
): number {
  const trimmed = parts.map((part) => part.trim());
  const [first = '', second = ''] = trimmed;
  if (/^(?:URI|urn):/i.test(first)) return 0;
  // As in "Example.com, Inc.".
  const hasSuffix = ABBREVIATION.test(second);
  const end = trimmed.findIndex((part, index) => {
    return (index > 0 || !hasSuffix) && part.split(/\s+/).every((word) => !word || isAltName(word));
  });
  const leading = end < 0 ? trimmed : trimmed.slice(0, end);
  const cannotBeHosts = hasSuffix || leading.slice(1).some((part) => /[\s=]|^\d+$/.test(part));
  const isProse = parts[1]?.startsWith(' ')
    ? end < 0 || leading.some((part) => CAPITALIZED.test(part))
    : leading.every((part) => CAPITALIZED.test(part)) && !leading.slice(1).some(isHost);
  return cannotBeHosts || (mayBeCommonName && isProse) ? leading.length : 0;
}

function splitAltNames(parts: readonly string[]): readonly string[] {
  const names: string[] = [];
  for (const part of parts) {
    if (continuesUri(names, part)) names[names.length - 1] += `,${part}`;
    else names.push(part.trim());
  }
  // Spaces separate only unmistakable names, so that "Jane Doe" never becomes two hosts.
  return names.flatMap((name) => {
    const words = name.trim().split(/\s+/);
    return words.every(isAltName) ? words : name;
  });
}

/** Text that begins with `URI:` is one URI up to a space. Any other URI ends where a new name begins. */
function continuesUri(names: readonly string[], part: string): boolean {
  const last = names.at(-1) ?? '';
  if (!/(?:^|\s)(?:URI|urn):\S*$/i.test(last) || /^\s/.test(part)) return false;
  if (names.length === 1 && splitPrefix(last).type === 'uri') return true;
  return !splitPrefix(part).type && !isBareUri(part) && !/^[^.@:/=]*[.@][^:/=]*$/.test(part);
}

/** Whether a word is clearly meant as a hostname, an address or a URI, even if it is invalid. */
function isAltName(word: string): boolean {
  return /[@:.]./.test(word) && !ABBREVIATION.test(word);
}
