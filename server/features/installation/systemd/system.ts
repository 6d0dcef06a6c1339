// The parts of the host that `akamu service install` touches, behind an interface so that tests
// can use a scratch directory. Invariant: programs run without a shell, and with a timeout.

import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, lstatSync, mkdirSync, type Stats, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  dropPending,
  pendingPath,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { syncInode } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';

export interface System {
  /** The directory that holds /etc, /usr and /var. */
  readonly root: string;
  /** The running Node.js binary, and the directory of the running Akamu package. */
  readonly node: string;
  readonly package: string;
  /** Runs a program. Returns its error output if it fails, otherwise undefined. */
  readonly run: (program: string, ...args: readonly string[]) => string | undefined;
}

export const SERVICE_USER = 'akamu';

const TIMEOUT_MS = 60_000;
/** `su` without a dash leaves these out of PATH. */
const ADMIN_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
/** The directories that these settings of the unit hide from the service. */
export const HIDDEN: { readonly [setting: string]: readonly string[] } = {
  ProtectHome: ['home', 'root', 'run/user'],
  PrivateTmp: ['tmp', 'var/tmp'],
};

export function thisSystem(): System {
  const env = { ...process.env, PATH: `${ADMIN_PATH}:${process.env['PATH']}` };
  return {
    root: '/',
    node: process.execPath,
    package: resolve(fileURLToPath(new URL('../../../..', import.meta.url))),
    run: (program, ...args) => {
      // A busy disk may need longer to flush, and a job has the timeout of its unit.
      const isSlow = program === 'sync' || (program === 'systemctl' && args[0] === 'start');
      const timeout = isSlow ? undefined : TIMEOUT_MS;
      const how = { cwd: '/', env, encoding: 'utf8', timeout } as const;
      const { status, stderr, error } = spawnSync(program, args, how);
      return status === 0 ? undefined : (error?.message ?? stderr.trim());
    },
  };
}

export function servicePaths({ root }: System) {
  return {
    config: join(root, 'etc/akamu/akamu.toml'),
    password: join(root, 'etc/akamu-key-password'),
    state: join(root, 'var/lib/akamu'),
    unit: join(root, 'etc/systemd/system/akamu.service'),
    program: join(root, 'usr/local/lib/akamu'),
    command: join(root, 'usr/local/bin/akamu'),
  };
}

/** As sd_booted(3) detects it. */
export function hasSystemd({ root }: System): boolean {
  return existsSync(join(root, 'run/systemd/system'));
}

export function isHidden({ root }: System, path: string): boolean {
  return Object.values(HIDDEN)
    .flat()
    .some((directory) => isWithin(join(root, directory), path));
}

/** systemd provides such a file, and only while the service runs. */
export function isCredential(file: string): boolean {
  return isWithin('/run/credentials', file);
}

export function isWithin(directory: string, path: string): boolean {
  return path === directory || path.startsWith(`${directory}/`);
}

/** A link counts even if its target is missing. */
export function isPresent(path: string): boolean {
  return statIfVisible(path, lstatSync) !== undefined;
}

/** Undefined if the file is missing, or in a directory that this user cannot enter. */
export function statIfVisible(file: string, stat = statSync): Stats | undefined {
  try {
    return stat(file);
  } catch {
    return undefined;
  }
}

/** The output of a query, or undefined if it fails. */
export function lookUp(
  program: 'id' | 'getent' | 'journalctl',
  ...args: readonly string[]
): string | undefined {
  const result = spawnSync(program, args, { encoding: 'utf8', timeout: TIMEOUT_MS });
  return result.status === 0 ? result.stdout.trim() : undefined;
}

/** Like `System.run`, but throws an OperatorError on failure. */
export function mustRun(system: System, program: string, ...args: readonly string[]): void {
  const failure = system.run(program, ...args);
  if (failure !== undefined) throw new OperatorError(`${program} failed: ${failure}`);
}

/** Creates a directory and its missing parents with this mode, whatever the umask. */
export function makeDirectory(path: string, mode: number = 0o755): void {
  if (existsSync(path)) return;
  makeDirectory(dirname(path), mode);
  mkdirSync(path);
  chmodSync(path, mode);
}

/** Writes a file durably with this mode, whatever the umask. */
export function installFile(path: string, text: string, mode: number): void {
  makeDirectory(dirname(path));
  dropPending(path);
  writePending({ path, content: bytesOf(text), mode });
  chmodSync(pendingPath(path), mode);
  syncInode(pendingPath(path));
  settle(path);
}

/** UTF-8, as one character for each byte. */
export function bytesOf(text: string): string {
  return Buffer.from(text).toString('latin1');
}
