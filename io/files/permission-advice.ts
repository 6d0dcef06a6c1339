// Decides which chown, chgrp, chmod or setfacl we advise for a file that a server uses.
// Invariant: the server can use the file afterwards, and so can another service that it belongs to.
// The command works in any directory, and names the file itself, so that a link cannot hide what
// root is about to change.

import { realpathSync, type Stats, statSync } from 'node:fs';
import type { NextStep } from '../../core/lib/explanation.ts';
import { shellWord } from '../printable.ts';
import { hasAcl } from './replace.ts';

export interface ServerUser {
  readonly uid: number;
  readonly name?: string;
  /** Its primary group, by name or number. */
  readonly group?: string | undefined;
  /** All its groups, if they are known. */
  readonly gids?: readonly number[];
}

/**
 * `own`: a file or directory that only the server uses. `secret`: the server must be able to read it,
 * but not all users. `unused secret`: only its owner may read it.
 */
export type FileUse = 'read' | 'write' | 'own' | 'secret' | 'unused secret';

/** The usual SYS_GID_MAX of login.defs(5). */
const MAX_SYSTEM_GID = 999;
/** `staff` and `users` have system IDs, but their members are people. */
const LOGIN_GIDS = [50, 100];
/** With `DynamicUser=`, systemd may choose another of these IDs at the next start: systemd.exec(5). */
const DYNAMIC_UIDS = { min: 61_184, max: 65_519 };

/** The file must exist. `server` is undefined if its user is unknown. */
export function permissionAdvice(
  file: string,
  use: FileUse,
  server: ServerUser | undefined,
): Required<NextStep> {
  const stats = statSync(file);
  const target = realpathSync.native(file);
  const name = shellWord(target);
  const advise = (fix: string, steps: readonly string[]) => {
    return { fix, command: steps.map((step) => `${step} ${name}`).join(' && ') };
  };
  if (use === 'unused secret') return advise('run as its owner or root', ['chmod go=']);
  const caution = use === 'secret' ? 'give any other program that needs it a copy, then ' : '';
  if (server?.uid === stats.uid && !stats.isDirectory())
    return advise(`${caution}run as its owner or root`, [ownerMode(stats, use)]);
  if (server === undefined || isDynamic(server)) {
    const mode = { read: 'g+r', write: 'g+rw', own: 'g+rwX', secret: 'o=' }[use];
    const fix = 'make sure that the user who needs it is its owner or in its group, then run';
    return advise(fix, [`chmod ${mode}`]);
  }
  return advise(`${caution}run as root`, accessSteps(target, stats, use, server));
}

/** A group such as `root`, `ssl-cert` or `www-data`. */
export function isSystemGroup(gid: number): boolean {
  return gid <= MAX_SYSTEM_GID && !LOGIN_GIDS.includes(gid);
}

function accessSteps(
  file: string,
  stats: Stats,
  use: FileUse,
  server: ServerUser,
): readonly string[] {
  const user = shellWord(server.name ?? String(server.uid));
  if (stats.isDirectory()) return [`chown -R ${user}`, 'chmod -R u+rwX'];
  const takeOver = [`chown ${user}`, ownerMode(stats, use)];
  if (use === 'own') return takeOver;
  const others = use === 'secret' ? ',o::-' : '';
  const share = [`setfacl -m u:${user}:${use === 'write' ? 'rw' : 'r'}${others}`];
  const isMember = server.gids?.includes(stats.gid);
  const isReadByService = stats.gid !== 0 && isSystemGroup(stats.gid) && (stats.mode & 0o040) !== 0;
  if (isReadByService && !isMember) return share;
  if (use === 'write' || server.group === undefined)
    return stats.uid === 0 && !hasAcl(file) ? takeOver : share;
  // Through its group, the server can read the file but not change it.
  const chmod = use === 'secret' ? 'chmod g=r,o=' : 'chmod g=r';
  // With an ACL, chmod would set the mask instead of the group's permissions.
  const allow = hasAcl(file) ? `setfacl -m g::r${others}` : chmod;
  return isMember ? [allow] : [`chgrp ${shellWord(server.group)}`, allow];
}

function ownerMode({ mode }: Stats, use: FileUse): string {
  if (use !== 'secret') return use === 'read' ? 'chmod u+r' : 'chmod u+rw';
  return mode & 0o400 ? 'chmod go=' : 'chmod u+r,go=';
}

function isDynamic({ uid }: ServerUser): boolean {
  return uid >= DYNAMIC_UIDS.min && uid <= DYNAMIC_UIDS.max;
}
