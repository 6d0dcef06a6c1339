// The owners and modes of a node's files and their directories, in a form that another host can use.
// Invariant: an ID that has a name is saved by name, since the same number may be another user there.

import { dirname, join, resolve } from 'node:path';
import { readIfPresent } from '../../../io/files/durable-files.ts';
import type { FormerPermissions } from '../../../io/files/ownership.ts';
import { type System, statIfVisible } from '../installation/systemd/system.ts';

export type SavedPermissions = readonly {
  readonly path: string;
  readonly mode: number;
  readonly user: string | number;
  readonly group: string | number;
}[];

export function savePermissions(system: System, files: readonly string[]): SavedPermissions {
  const users = readAccounts(system, 'passwd');
  const groups = readAccounts(system, 'group');
  const paths = new Set(files);
  // The loop also visits what it adds, up to "/" or ".".
  for (const path of paths) paths.add(dirname(path));
  return [...paths].flatMap((path) => {
    const stats = statIfVisible(path);
    if (stats === undefined) return [];
    const { mode, uid, gid } = stats;
    const user = users.find(({ id }) => id === uid)?.name ?? uid;
    return { path, mode, user, group: groups.find(({ id }) => id === gid)?.name ?? gid };
  });
}

/** Root stands in for a user or group that this host lacks. `onMissing` gets its name. */
export function resolvePermissions(
  system: System,
  saved: SavedPermissions,
  onMissing: (name: string) => void,
): FormerPermissions {
  const findId = (table: 'passwd' | 'group', account: string | number): number => {
    if (typeof account === 'number') return account;
    const found = readAccounts(system, table).find(({ name }) => name === account);
    if (found === undefined) onMissing(account);
    return found?.id ?? 0;
  };
  return (path) => {
    // The log key's path is absolute even if its setting is not, and the directory may differ here.
    const found =
      saved.find((each) => each.path === path) ?? saved.find((each) => resolve(each.path) === path);
    return (
      found && {
        mode: found.mode,
        uid: findId('passwd', found.user),
        gid: findId('group', found.group),
      }
    );
  };
}

function readAccounts({ root }: System, table: string): readonly { name: string; id: number }[] {
  return (readIfPresent(join(root, 'etc', table)) ?? '').split('\n').map((line) => {
    const [name = '', , id] = line.split(':');
    return { name, id: Number(id) };
  });
}
