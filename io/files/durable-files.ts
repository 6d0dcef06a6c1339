// Creates sets of files atomically: each is written as `NAME.new` and synced, then all are renamed
// in turn. The last rename commits the set.
// Invariant: no file is ever seen half written. Never here: overwriting an operator's file
// (replace.ts).

import {
  existsSync,
  fsyncSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { explainError, withContext } from '../../core/lib/explanation.ts';
import { OperatorError } from '../operator-error.ts';
import { openFile } from './open-file.ts';
import { syncDirectory } from './sync.ts';
import { creating } from './unwritable-directory.ts';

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
  using pending = creating(file.path, () => {
    mkdirSync(dirname(file.path), { recursive: true });
    return openFile(pendingPath(file.path), 'wx', file.mode);
  });
  try {
    writeFileSync(pending.fd, file.content, 'latin1');
    fsyncSync(pending.fd);
  } catch (error) {
    // We created it, and a partial file left by a full disk would block the next start.
    dropPending(file.path);
    throw new OperatorError(withContext(`cannot write ${file.path}`, explainError(error)), {
      cause: error,
    });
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

/** Removes a pending file, if there is one. */
export function dropPending(path: string): void {
  rmSync(pendingPath(path), { force: true });
}
