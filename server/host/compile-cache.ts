// Turns on Node.js's compile cache, which shortens every start after the first.
// Invariant: only a user who can replace the program can write its cache, because Node.js runs what
// it finds there. So the cache is inside the installation, and only the owner uses it.

import { lstatSync, mkdirSync, statSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { join } from 'node:path';

export function useCompileCache(programDirectory: string): void {
  if ('NODE_DISABLE_COMPILE_CACHE' in process.env) return;
  const directory = privateCacheDirectory(programDirectory, process.geteuid?.());
  if (directory !== undefined) enableCompileCache(directory);
}

/** Creates the directory if needed. Undefined unless it is known to be private to this user. */
export function privateCacheDirectory(
  programDirectory: string,
  uid: number | undefined,
): string | undefined {
  const directory = join(programDirectory, '.compile-cache');
  try {
    if (statSync(programDirectory).uid !== uid) return undefined;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const stats = lstatSync(directory);
    const isPrivate = stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0;
    return isPrivate ? directory : undefined;
  } catch {
    return undefined;
  }
}
