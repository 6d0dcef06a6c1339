// Replaces an operator's files, or creates them. Every command that overwrites one does so here.
// Invariant: a file is never seen half written, and keeps its owner, group, mode, ACL, symbolic links
// and line endings, except as `Replacement` says. If that is impossible for one file, none changes.

import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  accessSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { equalBytes } from '../../core/lib/bytes.ts';
import { errorCode } from '../../core/lib/errors.ts';
import { readIfPresent } from './durable-files.ts';
import { followLinks, requireNotPlanted } from './links.ts';
import { type OpenFile, openFile } from './open-file.ts';
import { decodeText, FileError, readFileBytes, readOpenFile } from './operator-file.ts';
import { isPublic } from './ownership.ts';
import { syncDirectory } from './sync.ts';

export interface Replacement {
  readonly path: string;
  /** Text is written as UTF-8, with the old file's line endings. */
  readonly content: string | Uint8Array;
  /** The file gains a secret, so its mode becomes 0600. Other new files get 0644. */
  readonly becomesPrivate?: boolean;
  /** The bytes that `content` is based on. The file must still have them. */
  readonly expected?: Uint8Array;
  /** If the caller cannot keep the owner or the ACL, it takes the file over instead of failing. */
  readonly mayTakeOver?: boolean;
  /** For a new file: the one whose owner, mode and ACL it gets. That must not be a link. */
  readonly copyOf?: string;
}

/** The new content, in a temporary file next to the target. */
interface Staged extends Replacement {
  readonly target: string;
  readonly temporary: string;
  /** Undefined if the file is new. */
  readonly before: Uint8Array | undefined;
}

const PROGRAM_TIMEOUT_MS = 10_000;
/** How file systems with fixed modes, such as network shares, refuse chmod. */
const FIXED_MODE_ERRORS: readonly string[] = ['EPERM', 'EACCES', 'ENOTSUP', 'ENOSYS', 'EINVAL'];

/** Throws FileError. */
export function replaceFiles(...files: readonly Replacement[]): void {
  const staged: Staged[] = [];
  try {
    for (const file of files) staged.push(writing(file.path, () => stage(file)));
    for (const file of staged) writing(file.path, () => requireUnchanged(file));
    // Dangling links hide this until now.
    if (new Set(staged.map(({ target }) => target)).size < staged.length)
      throw new FileError(files[0]!.path, 'would be written twice', 'check its links');
    commit(staged);
  } finally {
    for (const { temporary } of staged) rmSync(temporary, { force: true });
  }
}

/** Throws the FileError that `replaceFiles` would, and changes nothing. */
export function requireReplaceable(path: string): void {
  writing(path, () => {
    // An empty file would fit on a full disk.
    const { target, temporary } = stage({ path, content: '\n' });
    rmSync(temporary);
    requireRenamable(path, target);
  });
}

/** Throws FileError if nothing can be renamed to `target`, which is `path` without links. */
export function requireRenamable(path: string, target: string): void {
  if (isImmutable(target)) throw new FileError(path, 'is immutable', 'clear that with chattr -i');
  if (isMountPoint(target))
    throw new FileError(path, 'is a mount point', 'mount its directory instead');
}

/**
 * For a secret that is too large for memory, which the caller writes and then renames to `path`.
 * Throws FileError if it would give any user more access than the file that it replaces.
 */
export function inheritPermissions(temporary: string, path: string): void {
  using old = openExisting(path, path);
  if (old === undefined) return;
  using next = openFile(temporary, constants.O_RDWR | constants.O_NOFOLLOW);
  const before = fstatSync(old.fd);
  const file = { path, becomesPrivate: isPublic(before), mayTakeOver: true };
  const mode = copyAttributes(old.fd, next.fd, path, file);
  // A different group gets only the access that everyone had.
  const group = fstatSync(next.fd).gid === before.gid ? before.mode : before.mode << 3;
  const allowed = 0o700 | (group & 0o070) | (before.mode & 0o007);
  try {
    setMode(next.fd, mode & allowed);
  } catch (error) {
    if (!FIXED_MODE_ERRORS.includes(errorCode(error) ?? '')) throw error;
  }
  if ((fstatSync(next.fd).mode & 0o777 & ~allowed) === 0) return;
  const problem =
    'would be open to more users than before, because its file system has fixed modes';
  throw new FileError(path, problem, 'mount it with a stricter mode, or choose another path');
}

function stage(file: Replacement): Staged {
  const { path, content, becomesPrivate, copyOf } = file;
  const target = followLinks(path);
  // NAME.new could be the operator's draft. Servers that load a whole directory skip hidden files.
  const temporary = join(dirname(target), `.akamu-${randomUUID()}`);
  using old = openExisting(path, copyOf ?? target);
  using next = openFile(temporary, 'wx', old === undefined && !becomesPrivate ? 0o644 : 0o600);
  try {
    if (old) setMode(next.fd, copyAttributes(old.fd, next.fd, copyOf ?? target, file));
    const before = old && copyOf === undefined ? readOpenFile(path, old.fd) : undefined;
    const isCrlf = typeof content === 'string' && before !== undefined && isCrlfText(before);
    writeFileSync(next.fd, isCrlf ? content.replace(/\r?\n/g, '\r\n') : content);
    fsyncSync(next.fd);
    return { ...file, target, temporary, before };
  } catch (error) {
    rmSync(temporary);
    throw error;
  }
}

function isCrlfText(bytes: Uint8Array): boolean {
  const text = decodeText(bytes);
  return text.includes('\r\n') && !/(?<!\r)\n|\uFFFD/.test(text);
}

function openExisting(path: string, target: string): OpenFile | undefined {
  const stats = lstatSync(target, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (!stats.isFile()) throw new FileError(path, 'is not a regular file', 'specify a file name');
  // The directory's owner could have put a link or a pipe in its place.
  return openFile(target, constants.O_NOFOLLOW | constants.O_NONBLOCK);
}

/** Copies the owner and the ACL, and returns the mode that goes with them. */
function copyAttributes(
  from: number,
  to: number,
  target: string,
  file: Omit<Replacement, 'content'>,
): number {
  const { mode, uid, gid } = fstatSync(from);
  requireNotPlanted(target, uid);
  try {
    fchownSync(to, uid, gid);
  } catch {
    const now = fstatSync(to);
    const groupMatters = ((mode >> 3) & 0o7) !== (mode & 0o7);
    if (!file.mayTakeOver && (now.uid !== uid || (now.gid !== gid && groupMatters))) {
      const problem = `would lose its owner or group (${uid}:${gid})`;
      throw new FileError(file.path, problem, 'run this as root');
    }
  }
  const losesAcl = !file.becomesPrivate && !copyExtendedAttributes(from, to) && hasAcl(target);
  if (losesAcl && !file.mayTakeOver) {
    const fix = 'install GNU cp as /bin/cp, or remove the ACL and set it again afterwards';
    throw new FileError(file.path, 'has an ACL that cannot be copied', fix);
  }
  // With an ACL, the group's bits are its mask, which may allow more than the group had.
  return file.becomesPrivate || losesAcl ? 0o600 : mode & 0o777;
}

/** Some file systems, such as FAT, have one mode for all files, and reject a change. */
function setMode(handle: number, mode: number): void {
  if ((fstatSync(handle).mode & 0o7777) !== mode) fchmodSync(handle, mode);
}

/** Node.js cannot read an ACL or a SELinux label. GNU cp can, and any other rejects these options. */
function copyExtendedAttributes(from: number, to: number): boolean {
  const options = ['--attributes-only', '--preserve=all', '--no-preserve=timestamps'];
  const { status } = spawnSync('/bin/cp', [...options, '/dev/fd/3', '/dev/fd/4'], {
    stdio: ['ignore', 'ignore', 'ignore', from, to],
    timeout: PROGRAM_TIMEOUT_MS,
  });
  return status === 0;
}

/** Most versions of `ls` put a plus sign after the mode, but BusyBox's does not. */
export function hasAcl(path: string): boolean {
  const outputOf = (program: string, option: string): string =>
    String(spawnSync(program, [option, '--', path], { timeout: PROGRAM_TIMEOUT_MS }).stdout);
  return /^\S{10}\+/.test(outputOf('/bin/ls', '-ln')) || /^mask::/m.test(outputOf('getfacl', '-n'));
}

function requireUnchanged({ path, target, expected }: Staged): void {
  if (expected === undefined || equalBytes(readFileBytes(target), expected)) return;
  throw new FileError(path, 'is being edited', 'try again');
}

function commit(staged: readonly Staged[]): void {
  for (const [index, { path, temporary, target }] of staged.entries()) {
    try {
      writing(path, () => renameSync(temporary, target));
    } catch (error) {
      for (const replaced of staged.slice(0, index)) undo(replaced);
      throw error;
    }
  }
  for (const { path, target } of staged) writing(path, () => syncDirectory(dirname(target)));
}

function undo({ target, before }: Staged): void {
  if (before === undefined) rmSync(target);
  else replaceFiles({ path: target, content: before });
}

function isImmutable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return false;
  } catch (error) {
    return errorCode(error) === 'EPERM';
  }
}

/** Containers often mount single files, which cannot be renamed over. See proc_pid_mountinfo(5). */
function isMountPoint(path: string): boolean {
  const octal = (character: string) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  const escaped = Buffer.from(path.replace(/[ \t\n\\]/g, octal)).toString('latin1');
  const mounts = readIfPresent('/proc/self/mountinfo')?.split('\n') ?? [];
  return mounts.some((line) => line.split(' ')[4] === escaped);
}

/** Turns a system error into a FileError. */
export function writing<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const code = errorCode(error);
    if (error instanceof FileError || code === undefined) throw error;
    throw new FileError(path, `cannot be written (${code})`, fixFor(code), code);
  }
}

function fixFor(code: string): string {
  if (code === 'ENOENT') return 'its directory is missing, so create it or choose another path';
  if (code === 'ENOSPC' || code === 'EDQUOT') return 'free some disk space';
  if (code === 'EACCES' || code === 'EPERM')
    return 'run this as a user who may read it and write to its directory';
  return 'choose another path';
}
