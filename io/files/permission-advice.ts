// Decides which chown, chgrp and chmod we advise for a file that a server uses.
// Invariant: the server can use the file afterwards. The command works in any directory, and names
// the file itself, so that a link cannot hide what root is about to change.

import { realpathSync, type Stats, statSync } from 'node:fs';
import { shellWord } from '../printable.ts';

/** The user that a server runs as. */
export interface ServerUser {
  readonly uid: number;
  readonly name?: string;
  /** Its primary group, by name or number. */
  readonly group?: string | undefined;
  /** All its groups, if they are known. */
  readonly gids?: readonly number[];
}

/** `secret`: only the server and the owner may read it. `unused secret`: only the owner may. */
export type FileUse = 'read' | 'write' | 'secret' | 'unused secret';

/** With `DynamicUser=`, systemd may choose another of these IDs at the next start: systemd.exec(5). */
const DYNAMIC_UIDS = { min: 61_184, max: 65_519 };

/**
 * The file must exist. A directory goes to the server with all its content, so it must be one that
 * only the server uses. `server` is undefined if its user is unknown.
 */
export function permissionAdvice(
  file: string,
  use: FileUse,
  server: ServerUser | undefined,
): { readonly fix: string; readonly command: string } {
  const stats = statSync(file);
  const name = shellWord(realpathSync.native(file));
  const advise = (fix: string, steps: readonly string[]) => {
    return { fix, command: steps.map((step) => `${step} ${name}`).join(' && ') };
  };
  if (use === 'unused secret') return advise('as its owner or root, run', ['chmod go=']);
  if (server?.uid === stats.uid && !stats.isDirectory())
    return advise('as its owner or root, run', [ownerMode(stats, use)]);
  if (server === undefined || isDynamic(server)) {
    const mode = { read: 'g+r', write: 'g+rwX', secret: 'o=' }[use];
    const fix = 'make sure that the user who needs it is its owner or in its group, then run';
    return advise(fix, [`chmod ${mode}`]);
  }
  return advise('as root, run', accessSteps(stats, use, server));
}

function accessSteps(stats: Stats, use: FileUse, server: ServerUser): readonly string[] {
  const owner = shellWord(server.name ?? String(server.uid));
  if (stats.isDirectory()) return [`chown -R ${owner}`, 'chmod -R u+rwX'];
  if (use === 'write' || server.group === undefined)
    return [`chown ${owner}`, ownerMode(stats, use)];
  // Through its group, the server can read the file but not change it.
  const chmod = use === 'secret' ? 'chmod g=r,o=' : 'chmod g=r';
  return server.gids?.includes(stats.gid) ? [chmod] : [`chgrp ${shellWord(server.group)}`, chmod];
}

function ownerMode({ mode }: Stats, use: FileUse): string {
  if (use !== 'secret') return use === 'write' ? 'chmod u+rw' : 'chmod u+r';
  return mode & 0o400 ? 'chmod go=' : 'chmod u+r,go=';
}

function isDynamic({ uid }: ServerUser): boolean {
  return uid >= DYNAMIC_UIDS.min && uid <= DYNAMIC_UIDS.max;
}
