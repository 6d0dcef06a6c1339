// CA rollover in the simulator.

import type { Feature } from '../feature.ts';
import { rollover } from './invariant.ts';
import { MUTANTS } from './mutants.ts';

export const CA: Feature = {
  checkers: [rollover],
  mutants: MUTANTS,
};
