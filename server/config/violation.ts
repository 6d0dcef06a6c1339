// A conflict between settings that are each valid on their own.

import type { Path } from './locate.ts';

export interface Violation {
  /** Every setting involved. The error points at the first one that appears in the file. */
  readonly paths: readonly Path[];
  readonly message: string;
  readonly fix: string;
}
