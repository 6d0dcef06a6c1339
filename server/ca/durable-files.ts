// Sets of files that appear together or not at all: each is written beside its place as
// `NAME.new`, synced, and the names are then switched one after the other, the deciding one last.
// Invariant: no file is ever seen half written, and one that exists is replaced by `replaceFile` only.

import {
  chownSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { OperatorError } from '../../io/operator-error.ts';

export interface NewFile {
  readonly path: string;
  /** One character for each byte. */
  readonly content: string;
  readonly mode: number;
}

/** Where a file stands until the whole set is written. */
export function pendingPath(path: string): string {
  return `${path}.new`;
}

/**
 * What a file holds, one character for each byte, as `NewFile` has it: operators may have put DER
 * there. Undefined when there is none.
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
 * Writes one pending file; throws EEXIST when it is already there. The first pending file of a set
 * is therefore a lock: of two processes one gets it.
 */
export function writePending(file: NewFile): void {
  mkdirSync(dirname(file.path), { recursive: true });
  const handle = openSync(pendingPath(file.path), 'wx', file.mode);
  try {
    writeFileSync(handle, file.content, 'latin1');
    fsyncSync(handle);
  } catch (error) {
    // It is ours, and what a full disk left of it would stop the next start.
    dropPending(file.path);
    throw new OperatorError(`cannot write ${file.path}: ${(error as Error).message}`, {
      cause: error,
    });
  } finally {
    closeSync(handle);
  }
}

/** Gives a pending file its name, durably. Another process may have done so already. */
export function settle(path: string): void {
  try {
    renameSync(pendingPath(path), path);
  } catch (error) {
    if (errorCode(error) !== 'ENOENT' || !existsSync(path)) throw error;
  }
  const directory = openSync(dirname(path), 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** Puts another content in the place of a file, all at once. Who could read it still can. */
export function replaceFile(path: string, content: string): void {
  const { mode, uid, gid } = statSync(path);
  dropPending(path);
  writePending({ path, content, mode: mode & 0o777 });
  // Root may act for the user of the server.
  if (process.getuid?.() === 0) chownSync(pendingPath(path), uid, gid);
  settle(path);
}

/** Removes a pending file, if there is one. */
export function dropPending(path: string): void {
  rmSync(pendingPath(path), { force: true });
}
