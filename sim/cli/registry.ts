// The setup for command-line runs: all actors and checkers, plus real cryptography for the runs
// that ask for it.

import { ACTORS, CHECKERS } from '../registry.ts';
import type { Setup } from '../run.ts';
import { realCrypto } from './real-crypto.ts';

export const CAST: Setup = { actors: ACTORS, checkers: CHECKERS, realCrypto };
