// Replaces `randomBytes` during one synchronous call, like a generator that has been rolled back.

import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

export function withFixedRandom<T>(fill: Uint8Array, work: () => T): T {
  const { randomBytes } = crypto;
  crypto.randomBytes = (size: number) => Buffer.alloc(size, fill);
  syncBuiltinESMExports();
  try {
    return work();
  } finally {
    crypto.randomBytes = randomBytes;
    syncBuiltinESMExports();
  }
}
