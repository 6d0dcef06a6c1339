// Creates files for a node whose server may run as another user than this command.
// Invariant: what root creates in another user's directory belongs to that user. An existing
// directory keeps its owner and mode.

import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  mkdirSync,
  openSync,
  statSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { dropPending, type NewFile, pendingPath, settle, writePending } from './durable-files.ts';

export interface Permissions {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** The permissions that a path had before, such as on the host that was backed up. */
export type FormerPermissions = (path: string) => Permissions | undefined;

/** Creates a file durably, with its missing directories. */
export function createNodeFile(file: NewFile, former?: FormerPermissions): void {
  createNodeDirectory(dirname(file.path), former);
  dropPending(file.path);
  writePending(file);
  setPermissions(pendingPath(file.path), former?.(file.path));
  settle(file.path);
}

export function createNodeDirectory(path: string, former?: FormerPermissions): void {
  if (existsSync(path)) return;
  createNodeDirectory(dirname(path), former);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  setPermissions(path, former?.(path));
}

/** For a file with secrets. Its group keeps access only if that was deliberate: others had none. */
export function withoutPublicAccess({ mode, uid, gid }: Permissions): Permissions {
  return { mode: (mode & 0o007) === 0 ? mode : 0o600, uid, gid };
}

function setPermissions(path: string, former: Permissions | undefined): void {
  const directory = statSync(dirname(path));
  const owner = directory.uid === 0 || directory.uid === former?.uid ? former : directory;
  // The directory's owner could have put a link in its place.
  const handle = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  try {
    if (owner !== undefined && process.getuid?.() === 0) fchownSync(handle, owner.uid, owner.gid);
    if (former !== undefined) fchmodSync(handle, former.mode & 0o777);
  } finally {
    closeSync(handle);
  }
}
