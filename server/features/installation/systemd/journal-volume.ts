// What the unit says about `journal_dir`. systemd looks up each of ReadWritePaths before it runs the
// service: it fails if one is missing, unless that starts with "-", and waits forever if one hangs.
// Invariant: the unit never requires the volume.

import { dirname, join } from 'node:path';
import { isWithin, type System } from './system.ts';

/**
 * The path for ReadWritePaths. If it is above the mount point, systemd does not touch the volume. Any
 * other parent than /mnt would expose system files, or the removable medium with the root key.
 */
export function writablePathFor({ root }: System, directory: string): string {
  const parent = join(root, 'mnt');
  return isWithin(parent, directory) ? parent : directory;
}

/** The units that could mount the directory, named as in systemd.unit(5). They need not exist. */
export function mountUnitsFor(directory: string): readonly string[] {
  if (directory === dirname(directory)) return [];
  const name = directory
    .slice(1)
    .replace(/^\.|[^\w:./]/gu, (text) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&'))
    .replaceAll('/', '-');
  return [...mountUnitsFor(dirname(directory)), `${name}.mount`];
}
