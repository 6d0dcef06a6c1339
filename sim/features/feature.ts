// What a feature adds to Akamu's workload. sim/features.ts lists the features.

import type { CheckerFactory } from '../check/checker.ts';
import type { Mutant } from '../check/mutant.ts';
import type { Tracer } from '../trace/tracer.ts';
import type { OperatorActions } from './operator.ts';
import type { CommandModels } from './results.ts';

export interface Feature extends OperatorActions {
  readonly checkers: readonly CheckerFactory[];
  readonly models?: CommandModels;
  readonly tracer?: Tracer;
  readonly mutants?: readonly Mutant[];
}
