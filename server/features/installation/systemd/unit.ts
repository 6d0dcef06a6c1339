// The systemd unit that `akamu service install` writes: deploy/akamu.service with this host's paths.
// Invariant: a path stays one word, whatever characters it contains.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MAIN, type Program } from './program.ts';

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
