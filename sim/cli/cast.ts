// Who takes part in the runs of the command line: everybody, and the real cryptography for worlds that
// want it.

import { ACTORS, CHECKERS } from '../cast.ts';
import type { Cast } from '../run.ts';
import { realCrypto } from './real-crypto.ts';

export const CAST: Cast = { actors: ACTORS, checkers: CHECKERS, realCrypto };
