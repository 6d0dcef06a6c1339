// How a reloadable setting restricts clients or operators, so that a reload can tell whether deleting
// its line would permit more. Never here: finding the deleted lines (../lifted-restrictions.ts).

import type { Path } from '../locate.ts';

/** A setting whose value changes because its line, or every line within its list, was deleted. */
export interface Deletion<T> {
  readonly before: T;
  /** Undefined only for an optional setting. */
  readonly after: T | undefined;
  readonly path: Path;
  readonly isWritten: (path: Path) => boolean;
}

export interface Restriction<T = unknown> {
  isLiftedBy(deletion: Deletion<T>): boolean;
  /** The error message, if it can say more than which setting is missing. */
  readonly consequence?: string;
}

/** The default permits something that no other value does. */
export const UNLESS_DEFAULT: Restriction = { isLiftedBy: () => true };

export const UPPER_LIMIT: Restriction<number> = {
  isLiftedBy: ({ before, after = Infinity }) => after > before,
};

export const LOWER_LIMIT: Restriction<number> = {
  isLiftedBy: ({ before, after = 0 }) => after < before,
};

/** Only the listed values are allowed, or all if there are none. */
export const ALLOWLIST: Restriction<readonly string[]> = {
  isLiftedBy: ({ before, after = [] }) =>
    before.length > 0 && (after.length === 0 || after.some((each) => !before.includes(each))),
};
