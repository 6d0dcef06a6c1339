// Keeps mutants away from this host. One that disables a guard can make a test install a service or
// overwrite its files, which only root may do.

import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';

/** `$0` is the temporary directory, which stays writable wherever it is. */
const PROTECT = `
  mount --bind "$0" "$0"
  for path in /etc /opt /srv /usr /var; do
    [ -d $path ] || continue
    mount --rbind $path $path
    mount -o remount,bind,ro $path
  done
  for path in /run/dbus /run/systemd; do
    [ ! -d $path ] || mount -t tmpfs none $path
  done
  exec "$@"`;

/** The words that go before a command. Throws if it would run as root, unprotected. */
export function protectHost(): readonly string[] {
  if (process.geteuid?.() !== 0) return [];
  const args = ['--mount', 'sh', '-ec', PROTECT, tmpdir()];
  if (spawnSync('unshare', [...args, 'true']).status === 0) return ['unshare', ...args];
  throw new Error(
    'a mutant could change this host, and unshare --mount fails here;\nrun this as a user other than root',
  );
}
