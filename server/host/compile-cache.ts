// Turns on Node.js's compile cache, which shortens every start after the first.
// Invariant: only a user who can replace the program can write its cache, because Node.js runs what
// it finds there. So the cache is inside the installation, the owner fills it, and others only read.

import { chmodSync, lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { enableCompileCache, flushCompileCache } from 'node:module';
import { join } from 'node:path';

export function useCompileCache(programDirectory: string): void {
  if ('NODE_DISABLE_COMPILE_CACHE' in process.env) return;
  const directory = join(programDirectory, '.compile-cache');
  // The umask alone decides who can write to the subdirectory that Node.js creates.
  const umask = process.umask(0o022);
  try {
    const owner = statSync(programDirectory).uid;
    const uid = process.geteuid?.();
    const fills = uid === owner && process.env['NODE_COMPILE_CACHE_READONLY'] !== '1';
    // Only a portable cache is shared, and Node.js ignores `portable` together with `readOnly`.
    // So file permissions must keep a reader from writing, and they stop neither of these users.
    if (!fills && (uid === owner || uid === 0)) return;
    if (fills) mkdirSync(directory, { recursive: true, mode: 0o755 });
    const stats = lstatSync(directory);
    if (!stats.isDirectory() || stats.uid !== owner || (stats.mode & 0o022) !== 0) return;
    const options = { directory, portable: true, readOnly: false };
    enableCompileCache(options);
    if (fills) process.on('exit', () => share(directory));
  } catch {
    // The program runs without a cache.
  } finally {
    process.umask(umask);
  }
}

/** Node.js writes files that only their owner can read. */
function share(directory: string): void {
  flushCompileCache();
  try {
    for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
      if (entry.isFile()) chmodSync(join(entry.parentPath, entry.name), 0o644);
    }
  } catch {
    // Other users compile these modules themselves.
  }
}
