// Creates files for a node whose server may run as another user than this command.
// Invariant: what root creates in another user's directory belongs to that user. An existing
// directory keeps its owner and mode.

import {
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  statSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { dropPending, type NewFile, pendingPath, settle, writePending } from './durable-files.ts';
import { followLinks } from './links.ts';
import { openFile } from './open-file.ts';
import { syncName } from './sync.ts';
import { creating } from './unwritable-directory.ts';

export interface Permissions {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** The permissions that a path had before, such as on the host that was backed up. */
export type FormerPermissions = (path: string) => Permissions | undefined;

/** Creates a file durably, with its missing directories. */
export function createNodeFile(file: NewFile, former?: FormerPermissions): void {
  requireSafeLinks(dirname(file.path));
  dropPending(file.path);
  writePendingNodeFile(file, former);
  settle(file.path);
}

/** Like `writePending`, with the file's missing directories. */
export function writePendingNodeFile(file: NewFile, former?: FormerPermissions): void {
  creating(file.path, () => createNodeDirectory(dirname(file.path), former));
  requireSafeLinks(dirname(file.path));
  writePending(file);
  setPermissions(pendingPath(file.path), former?.(file.path));
}

export function createNodeDirectory(path: string, former?: FormerPermissions): void {
  if (existsSync(path)) return;
  createNodeDirectory(dirname(path), former);
  requireSafeLinks(dirname(path));
  mkdirSync(path, { recursive: true, mode: 0o700 });
  setPermissions(path, former?.(path));
  syncName(path);
}

export function isPublic({ mode }: Permissions): boolean {
  return (mode & 0o007) !== 0;
}

/** For a file with secrets. Its group keeps access only if that was deliberate: others had none. */
export function withoutPublicAccess(permissions: Permissions): Permissions {
  const { mode, uid, gid } = permissions;
  return { mode: isPublic(permissions) ? 0o600 : mode, uid, gid };
}

/** With a link, the server's user could otherwise have root create its files in any directory. */
function requireSafeLinks(directory: string): void {
  if (process.getuid?.() === 0) followLinks(directory);
}

function setPermissions(path: string, former: Permissions | undefined): void {
  const directory = statSync(dirname(path));
  const owner = directory.uid === 0 || directory.uid === former?.uid ? former : directory;
  // The directory's owner could have put a link in its place.
  using file = openFile(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  // Only a directory keeps its sticky and setgid bits.
  const mask = fstatSync(file.fd).isDirectory() ? 0o3777 : 0o777;
  if (owner !== undefined && process.getuid?.() === 0) fchownSync(file.fd, owner.uid, owner.gid);
  if (former !== undefined) fchmodSync(file.fd, former.mode & mask);
  fsyncSync(file.fd);
}
