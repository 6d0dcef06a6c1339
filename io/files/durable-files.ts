// Creates sets of files atomically: each is written as `NAME.new` and synced, then all are renamed
// in turn. The last rename commits the set.
// Invariant: no file is ever seen half written. Never here: overwriting an operator's file
// (replace.ts).

import { hash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { explainError, withContext } from '../../core/lib/explanation.ts';
import { OperatorError } from '../operator-error.ts';
import { FileError } from './operator-file.ts';

export interface NewFile {
  readonly path: string;
  /** One character for each byte. */
  readonly content: string;
  readonly mode: number;
}

/** The temporary path of a file until its whole set is written. */
export function pendingPath(path: string): string {
  return `${path}.new`;
}

/**
 * Reads a file as one character per byte, like `NewFile`, since it may contain DER. Undefined if
 * the file does not exist.
 */
export function readIfPresent(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Writes one pending file; throws EEXIST if it exists. The first pending file of a set therefore
 * acts as a lock between processes.
 */
export function writePending(file: NewFile): void {
  mkdirSync(dirname(file.path), { recursive: true });
  const handle = openSync(pendingPath(file.path), 'wx', file.mode);
  try {
    writeFileSync(handle, file.content, 'latin1');
    fsyncSync(handle);
  } catch (error) {
    // We created it, and a partial file left by a full disk would block the next start.
    dropPending(file.path);
    throw new OperatorError(withContext(`cannot write ${file.path}`, explainError(error)), {
      cause: error,
    });
  } finally {
    closeSync(handle);
  }
}

/** Durably renames a pending file into place. Another process may have done so already. */
export function settle(path: string): void {
  try {
    renameSync(pendingPath(path), path);
  } catch (error) {
    if (errorCode(error) !== 'ENOENT' || !existsSync(path)) throw error;
  }
  syncDirectory(dirname(path));
}

/** Makes the renames in a directory durable, and the directory itself, which may be new. */
export function syncDirectory(path: string): void {
  syncInode(path);
  ifSupported(path, () => syncParents(realpathSync.native(path)));
}

/**
 * Syncs a file or directory, whoever wrote it, and the directories that lead to it. Skips those that
 * cannot be synced, such as a pipe or an unreadable directory. Throws FileError if the disk fails.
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
  const handle = openSync(path, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/** Stops at the mount point, so that it never waits for another disk. */
function syncParents(path: string): void {
  const parent = dirname(path);
  // On overlayfs, a file can have another device number than its directory.
  const stats = statSync(path);
  if (parent === path || (stats.isDirectory() && statSync(parent).dev !== stats.dev)) return;
  ifSupported(parent, syncInode);
  syncParents(parent);
}

function ifSupported(path: string, sync: (path: string) => void): void {
  try {
    sync(path);
  } catch (error) {
    const code = errorCode(error);
    if (code === 'EIO' || code === 'ENOSPC' || code === 'EDQUOT')
      throw new FileError(path, `cannot be synced (${code})`, 'check its disk', code);
  }
}

/** Removes a pending file, if there is one. */
export function dropPending(path: string): void {
  rmSync(pendingPath(path), { force: true });
}
