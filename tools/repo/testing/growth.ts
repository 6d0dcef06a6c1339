// What the tests of linear work share.

import { readConfigureGlobal } from 'fast-check';

/** Ten times the input may cost this many times the work. Quadratic work would cost 100 times. */
export const MAX_GROWTH = 20;

/** The test runner's `--seed`. */
export const SEED = readConfigureGlobal().seed ?? 1;
