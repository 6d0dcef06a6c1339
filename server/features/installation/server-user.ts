// Finds out which user a node's server runs as, for advice about file permissions.
// Invariant: the answer does not depend on who runs the command.

import { existsSync, statSync } from 'node:fs';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { ServerUser } from '../../../io/files/permission-advice.ts';
import type { Config } from '../../config/config.ts';
import { secretDirectory } from '../ca/settings/cas.ts';
import type { InstalledService } from './systemd/installed-service.ts';
import { lookUp } from './systemd/system.ts';

/** For the server itself. Undefined on Windows. */
export function processUser(): ServerUser | undefined {
  const { getuid, getgid, getgroups } = process;
  return getuid && { uid: getuid(), group: String(getgid!()), gids: getgroups!() };
}

/** Undefined if the unit's user does not exist. */
export function serviceUser({ user, group, groups }: InstalledService): ServerUser | undefined {
  const uid = lookUp('id', '-u', user);
  if (uid === undefined) return undefined;
  // The unit's group takes the place of the user's primary one.
  const memberships = lookUp('id', '-G', user)?.split(' ').slice(1) ?? [];
  const ofUnit = [group, ...groups].map(
    (name) => lookUp('getent', 'group', name)?.split(':')[2] ?? name,
  );
  const gids = [...memberships, ...ofUnit].map(Number).filter(Number.isInteger);
  return { uid: Number(uid), name: user, group, gids };
}

/**
 * Without a service, the server is taken to own the files that it writes. Undefined if root owns them,
 * because they may be waiting for a server that has yet to be installed.
 */
export function dataOwner(config: Config): ServerUser | undefined {
  const database = parseDatabaseUrl(config.database.url);
  const path = database?.kind === 'sqlite' ? database.path : secretDirectory(config);
  const uid = existsSync(path) ? statSync(path).uid : 0;
  return uid === 0 ? undefined : { uid };
}
