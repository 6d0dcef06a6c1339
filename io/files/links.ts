// Resolves the symbolic links in a path that is about to be written.
// Invariant: a link is followed only if root, the caller or its target's owner owns it. Otherwise any
// user could have root write to a file of their choice.

import { existsSync, lstatSync, readlinkSync, realpathSync } from 'node:fs';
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
      const target = walk(dirname(current), readlinkSync(current));
      if (![0, process.geteuid?.(), ownerOf(target)].includes(stats.uid)) {
        const fix = `if that is intended, run: chown -h root ${shellWord(current)}`;
        throw new FileError(current, `is a link to ${target}, which has another owner`, fix);
      }
      current = target;
    }
    return current;
  };
  return walk(isAbsolute(path) ? sep : process.cwd(), path);
}

/** Like `followLinks`, but only to compare paths: it follows any link that has a target. */
export function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  return path === dirname(path) ? path : join(realPathOf(dirname(path)), basename(path));
}

export function isSamePath(a: string, b: string): boolean {
  return realPathOf(a) === realPathOf(b);
}

/** A missing file counts as belonging to the owner of its directory. */
function ownerOf(path: string): number {
  return lstatSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));
}
