// Who takes part in the runs of the command line: everybody, and the real cryptography for worlds that
// want it.

import { ACTORS, CHECKERS } from '../registry.ts';
import type { Setup } from '../run.ts';
import { realCrypto } from './real-crypto.ts';

export const CAST: Setup = { actors: ACTORS, checkers: CHECKERS, realCrypto };
