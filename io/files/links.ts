// Resolves the symbolic links in a path that is about to be written.
// Invariant: a link is followed only if root, the caller or its target's owner owns it. Otherwise any
// user could have root write to a file of their choice.

import { existsSync, lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, sep } from 'node:path';
import { shellWord } from '../printable.ts';
import { FileError } from './operator-file.ts';

/** Linux has the same limit. */
const MAX_LINKS = 40;

/** The absolute path without links. Its end need not exist. Throws FileError or a system error. */
export function followLinks(path: string): string {
  let links = 0;
  const walk = (start: string, rest: string): string => {
    let current = isAbsolute(rest) ? sep : start;
    for (const name of rest.split(sep)) {
      current = join(current, name);
      const stats = lstatSync(current, { throwIfNoEntry: false });
      if (!stats?.isSymbolicLink()) continue;
      if (++links > MAX_LINKS) throw new FileError(path, 'is a loop of links', 'check the path');
      requireNotPlanted(current, stats.uid);
      const target = walk(dirname(current), readlinkSync(current));
      if (![0, process.geteuid?.(), ownerOf(target)].includes(stats.uid)) {
        const fix = {
          fix: 'if that is intended, run',
          command: `chown -h root ${shellWord(current)}`,
        };
        throw new FileError(current, `is a link to ${target}, which has another owner`, fix);
      }
      current = target;
    }
    return current;
  };
  return walk(isAbsolute(path) ? sep : process.cwd(), path);
}

/**
 * In a directory such as /tmp, any user could have created the file or link, and would then own what
 * is written to it. Linux has the same rule: see `protected_regular` in proc_sys_fs(5).
 */
export function requireNotPlanted(path: string, owner: number): void {
  const directory = statSync(dirname(path));
  const isShared = (directory.mode & 0o1002) === 0o1002;
  if (!isShared || [0, process.geteuid?.(), directory.uid].includes(owner)) return;
  const problem = 'belongs to another user, in a directory that anyone can write to';
  throw new FileError(path, problem, 'use a private directory, or run this as its owner');
}

/** Like `followLinks`, but only to compare paths: it follows any link that has a target. */
export function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  return path === dirname(path) ? path : join(realPathOf(dirname(path)), basename(path));
}

export function isSamePath(a: string, b: string): boolean {
  const [first, second] = [realPathOf(a), realPathOf(b)];
  return first === second || isSameEntry(first, second);
}

/** Sees through links and bind mounts. False if either is missing. */
export function isSameInode(a: string, b: string): boolean {
  if (!existsSync(a) || !existsSync(b)) return false;
  const [first, second] = [statSync(a, { bigint: true }), statSync(b, { bigint: true })];
  return first.dev === second.dev && first.ino === second.ino;
}

/** Whether writing or deleting one path would do the same to the other. They need not exist. */
export function isSameEntry(a: string, b: string): boolean {
  return basename(a) === basename(b) && isSameInode(dirname(a), dirname(b));
}

export function hasHardLinks(path: string): boolean {
  return existsSync(path) && statSync(path).nlink > 1;
}

/** A missing file counts as belonging to the owner of its directory. */
function ownerOf(path: string): number {
  return lstatSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));
}
