// Writes an edited config file back, for edits that the operator did not type.
// Invariant: the file is replaced atomically, and keeps its encoding, owner, mode and links. If that
// is impossible, it stays as it was.

import { randomUUID } from 'node:crypto';
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { syncDirectory } from '../../io/files/durable-files.ts';
import { encodeLike, readFileBytes, readTextFile } from '../../io/files/operator-file.ts';
import { OperatorError } from '../../io/operator-error.ts';

/** `before` is the text that was edited. Throws an OperatorError. */
export function rewriteConfig(file: string, before: string, after: string): void {
  try {
    replace(realpathSync(file), before, after);
  } catch (error) {
    if (error instanceof OperatorError) throw error;
    throw new OperatorError(`cannot replace ${file} (${errorCode(error)})`, { cause: error });
  }
}

function replace(path: string, before: string, after: string): void {
  const { mode, uid, gid, nlink } = statSync(path);
  if ((mode & 0o200) === 0) throw new OperatorError(`${path} is read-only`);
  if (nlink > 1) throw new OperatorError(`${path} has hard links`);
  // The usual NAME.new could be the operator's draft.
  const pending = `${path}.${randomUUID()}`;
  const handle = openSync(pending, 'wx', 0o600);
  try {
    const created = fstatSync(handle);
    if (created.uid !== uid || created.gid !== gid) fchownSync(handle, uid, gid);
    fchmodSync(handle, mode & 0o777);
    writeFileSync(handle, encodeLike(readFileBytes(path), after));
    fsyncSync(handle);
    if (readTextFile(path) !== before) throw new OperatorError(`${path} is being edited`);
    renameSync(pending, path);
    syncDirectory(dirname(path));
  } finally {
    closeSync(handle);
    rmSync(pending, { force: true });
  }
}
