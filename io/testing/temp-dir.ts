// Temporary directories for tests.
// Invariant: each is removed when the process exits, even after a failed test or Ctrl-C.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { atExit } from '../../tools/rig/scope.ts';

/** Creates an empty directory that only this user can access. The caller need not remove it. */
export function tempDir(parent: string = tmpdir()): string {
  // The name is short, because macOS limits the path of a Unix socket to 103 bytes.
  const directory = mkdtempSync(join(parent, 'akamu-'));
  // A child process that was just killed may still be writing here.
  atExit(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  return directory;
}
