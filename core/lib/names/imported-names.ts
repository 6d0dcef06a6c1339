// Which of a certificate's names an import stores.

import type { Identifier } from './identifier-type.ts';

/** An import truncates longer names. */
export const MAX_IMPORTED_NAME = 250;

/** The SANs other than UPNs, or else the common names, or else the UPNs. */
export function primaryNames<T extends Pick<Identifier, 'type'>>(
  names: readonly T[],
): readonly T[] {
  const altNames = names.filter(({ type }) => type !== 'cn' && type !== 'upn');
  const commonNames = names.filter(({ type }) => type === 'cn');
  return [altNames, commonNames].find((each) => each.length > 0) ?? names;
}
