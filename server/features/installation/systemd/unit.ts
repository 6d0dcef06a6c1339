// The systemd unit that `akamu service install` writes: deploy/akamu.service with this host's paths.
// Invariant: a path stays one word, whatever characters it contains. The unit never requires the
// journal's volume: systemd looks up each of ReadWritePaths before it runs the service, fails if one is
// missing, unless that starts with "-", and waits forever if one hangs.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { MAIN, type Program } from './program.ts';
import { isWithin, type System } from './system.ts';

/** Marks a file that a later installation may replace. */
export const MARKER = '# Created by: akamu service install';

/**
 * `writable`: directories outside the state directory that the service writes to.
 * `mounts`: units to wait for at boot, whether or not they succeed.
 */
export function unitText(
  program: Program,
  writable: readonly string[],
  mounts: readonly string[],
): string {
  const template = readFileSync(join(program.package, 'deploy/akamu.service'), 'utf8');
  const docs = encodeURI(program.package).replaceAll('%', '%%');
  const paths = writable.map((directory) => `ReadWritePaths=${word(directory)}\n`).join('');
  // systemd expands variables in arguments, but not in the program's own path.
  const main = word(join(program.package, MAIN)).replaceAll('$', () => '$$');
  const words = new Map([
    ['/usr/bin/node', word(program.node)],
    [`/opt/akamu/${MAIN}`, main],
    ['file:///opt/akamu', `file://${docs}`],
    ['Wants=', mounts.length > 0 ? `After=${mounts.join(' ')}\nWants=` : 'Wants='],
    ['ProtectHome=', `${paths}ProtectHome=`],
  ]);
  const body = template
    .slice(template.indexOf('[Unit]'))
    .replace(new RegExp([...words.keys()].join('|'), 'g'), (found) => words.get(found)!);
  return `${MARKER}\n# That command overwrites this file. To change it, run: systemctl edit akamu\n\n${body}`;
}

/** Quotes as in systemd.syntax(7), and escapes specifiers. */
function word(path: string): string {
  return /^[\w@+./-]+$/.test(path) ? path : JSON.stringify(path).replaceAll('%', '%%');
}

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
