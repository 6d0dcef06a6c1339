// The files in which a host notes the time of its last backup. `akamu backup` writes them, because the
// server may be stopped.

import { rmSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createNodeFile } from '../../../io/files/ownership.ts';
import type { Config } from '../../config/config.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';

/** The files with the time of the last backup, by what it included. Scripts may write `data`. */
const TIME_FILES = { keys: 'last-backup', data: 'last-data-backup' } as const;
type Contents = keyof typeof TIME_FILES;

export function saveBackupTime(config: Config, contents: Contents, startedMs: number): void {
  const path = timeFile(config, contents);
  rmSync(path, { force: true });
  createNodeFile({ path, content: `${new Date(startedMs).toISOString()}\n`, mode: 0o644 });
}

/** Whether this host has noted a backup since this time. The file is written after the backup. */
export function hasNotedBackup(config: Config, sinceMs: number): boolean {
  const notedMs = (contents: Contents) =>
    statSync(timeFile(config, contents), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return Math.max(notedMs('keys'), notedMs('data')) >= sinceMs;
}

export function timeFile(config: Config, contents: Contents): string {
  return join(dirname(clusterSecretFile(config)), TIME_FILES[contents]);
}

/** 0 if there is none. */
export async function readBackupTime(config: Config, contents: Contents): Promise<number> {
  const text = await readFile(timeFile(config, contents), 'utf8').catch(() => '');
  return Date.parse(text.trim()) || 0;
}
