// What the unit says about `journal_dir`. systemd looks up each of ReadWritePaths before it runs the
// service: it fails if one is missing, unless that starts with "-", and waits forever if one hangs.
// Invariant: the unit never requires the volume.

import { dirname, join } from 'node:path';
import { isWithin, type System } from './system.ts';

/** These hold only mount points. To open up the parent of any other volume would expose system files. */
const MOUNT_PARENTS = ['mnt', 'media'];

/** The path for ReadWritePaths. If it is above the mount point, systemd does not touch the volume. */
export function writablePathFor({ root }: System, directory: string): string {
  const parents = MOUNT_PARENTS.map((name) => join(root, name));
  return parents.find((parent) => isWithin(parent, directory)) ?? directory;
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
