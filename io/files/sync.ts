// Flushes files and directories to disk, so that they survive a power cut.

import { hash } from 'node:crypto';
import { fsyncSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { openFile } from './open-file.ts';
import { FileError } from './operator-file.ts';

/** Makes the renames in a directory durable, and the directory itself, which may be new. */
export function syncDirectory(path: string): void {
  try {
    syncInode(path);
  } catch (error) {
    ignoreUnsyncableDirectory(error);
  }
  ifSupported(path, () => syncParents(realpathSync.native(path)));
}

/** Throws the error, unless it is from a file system that cannot sync directories, as on some shares. */
export function ignoreUnsyncableDirectory(error: unknown): void {
  if (errorCode(error) !== 'EINVAL') throw error;
}

/**
 * Syncs a file or directory, and the directories that lead to it. Skips those that cannot be synced,
 * such as a missing file, a pipe or an unreadable directory. Throws FileError if the disk fails.
 */
export function makeDurable(path: string): void {
  ifSupported(path, () => {
    const target = realpathSync.native(path === '-' ? '/dev/stdin' : path);
    const stats = statSync(target);
    if (!stats.isFile() && !stats.isDirectory()) return;
    ifSupported(target, syncInode);
    syncParents(target);
  });
}

const syncedSecrets = new Map<string, string>();

/** The operator may have just written it. Syncs once, because a PIN is read for every signature. */
export function syncSecret(path: string, content: string): void {
  const digest = hash('sha256', content);
  if (syncedSecrets.get(path) !== digest) makeDurable(path);
  syncedSecrets.set(path, digest);
}

/** Syncs the content, owner and mode, but not the name. */
export function syncInode(path: string): void {
  using file = openFile(path, 'r');
  fsyncSync(file.fd);
}

/** Syncs the name, unless its directory cannot be synced. Throws FileError if the disk fails. */
export function syncName(path: string): void {
  ifSupported(dirname(path), syncInode);
}

/** Stops at the mount point, so that it never waits for another disk. */
function syncParents(path: string): void {
  const parent = dirname(path);
  // On overlayfs, a file can have another device number than its directory.
  const stats = statSync(path);
  if (parent === path || (stats.isDirectory() && statSync(parent).dev !== stats.dev)) return;
  syncName(path);
  syncParents(parent);
}

function ifSupported(path: string, sync: (path: string) => void): void {
  try {
    sync(path);
  } catch (error) {
    ignoreUnlessDiskFailed(path, error);
  }
}

/** For an error from a path that may not support syncing. Throws FileError if the disk has failed. */
export function ignoreUnlessDiskFailed(path: string, error: unknown): void {
  const code = errorCode(error);
  if (code === undefined) throw error;
  if (code === 'EIO' || code === 'ENOSPC' || code === 'EDQUOT')
    throw new FileError(path, `cannot be synced (${code})`, 'check its disk', code);
}
