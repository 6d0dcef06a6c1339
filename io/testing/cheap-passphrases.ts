// Makes key derivation cheap while a suite runs. A real one takes some tenths of a second.
// Invariant: the key still depends on the passphrase and the salt, but no other process derives it.

import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { Test } from 'uvu';
import * as assert from 'uvu/assert';

const { scryptSync, pbkdf2Sync } = crypto;

/** Fewer iterations are left alone, so that the keys that OpenSSL encrypts still open. */
const COSTLY_ITERATIONS = 100_000;

const CHEAP: Pick<typeof crypto, 'scryptSync' | 'pbkdf2Sync'> = {
  scryptSync: (password, salt, length, { N = 0, r = 8 } = {}) => {
    assert.ok(128 * N * r >= 2 ** 27, 'each guess of a passphrase must cost 128 MiB');
    return pbkdf2Sync(password, salt, 1, length, 'sha256');
  },
  pbkdf2Sync: (password, salt, iterations, length, digest) =>
    pbkdf2Sync(password, salt, iterations < COSTLY_ITERATIONS ? iterations : 1, length, digest),
};

/** Call it before adding other hooks. */
export function useCheapPassphrases(test: Test): void {
  const use = (functions: typeof CHEAP) => () => {
    Object.assign(crypto, functions);
    syncBuiltinESMExports();
  };
  test.before(use(CHEAP));
  test.after(use({ scryptSync, pbkdf2Sync }));
}
