// What a feature adds to Akamu's workload. sim/features.ts lists the features.

import type { CheckerFactory } from '../check/checker.ts';
import type { Mutant } from '../mutants/mutant.ts';
import type { Operating } from './operators/operator.ts';

export interface Feature extends Operating {
  readonly checkers: readonly CheckerFactory[];
  readonly mutants?: readonly Mutant[];
}
