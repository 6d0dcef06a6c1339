// Remembers when the data and the CA keys were backed up. The server turns the time that the command
// has noted on this host into a record, because one backup serves all nodes.
// Invariant: only a backup that has succeeded counts, and only for the keys that it could have read.

import { hash } from 'node:crypto';
import { existsSync, utimesSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { NOTICE } from '../../../core/features/acme/records/kinds.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import type { Config } from '../../config/config.ts';
import type { CheckContext } from '../../health/check.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { readBackupTime, saveBackupTime, timeFile } from '../installation/backup-time.ts';
import type { SavedFiles } from './node-files.ts';

/** The records of the last backups on three different days. A new day replaces the oldest. */
const RECENT_IDS = ['backup/recent/0', 'backup/recent/1', 'backup/recent/2'];

/** The result of the last check: null if no node has made a backup, and undefined until it is known. */
export class LastBackup {
  atMs: number | null | undefined;
}

/**
 * A backup cannot contain the record of itself, so a restore supplies its time. The keys that it has
 * written are no newer than the backup. A key that was already in place keeps its own time.
 */
export async function noteRestoredBackup(
  { config, backup: { createdMs }, saved }: { config: Config; backup: Backup; saved: SavedFiles },
  written: readonly string[],
): Promise<void> {
  if (createdMs === undefined) return;
  const time = new Date(createdMs);
  for (const file of keyFiles(config)) if (written.includes(file)) utimesSync(file, time, time);
  const contents = saved.contents.size > 0 ? 'keys' : 'data';
  const isNewest = createdMs > (await readBackupTime(config, contents));
  if (isNewest && existsSync(dirname(timeFile(config, contents)))) {
    saveBackupTime(config, contents, createdMs);
  }
}

/** Also lets the other nodes know, if the backup was made on this one. */
export async function areKeysBackedUp(node: OperatorSide, context: CheckContext): Promise<boolean> {
  const id = `backup/${keyFingerprint(context)}`;
  const [record] = await node.records.load([{ kind: 'notice', id }]);
  if (record !== undefined) return true;
  const atMs = await readBackupTime(context.config, 'keys');
  if (atMs === 0 || atMs < (await keysChangedMs(context))) return false;
  await node.command({ kind: 'note-notices', ids: [id], what: 'told', atMs });
  return true;
}

/**
 * When the cluster was last backed up, on up to three different days, newest first. Also lets the
 * other nodes know of a backup that was made on this one.
 */
export async function recentBackups(
  node: OperatorSide,
  { config, nowMs }: CheckContext,
): Promise<readonly number[]> {
  const records = await node.records.load(RECENT_IDS.map((id) => ({ kind: NOTICE.name, id })));
  const times = records.map((record) => (record && NOTICE.read(record, 'told')) ?? 0);
  for (const atMs of await ownBackups(config, nowMs)) {
    const sameDay = times.findIndex((each) => dayOf(each) === dayOf(atMs));
    const index = sameDay >= 0 ? sameDay : times.indexOf(Math.min(...times));
    if (atMs <= times[index]!) continue;
    times[index] = atMs;
    await node.command({ kind: 'note-notices', ids: [RECENT_IDS[index]!], what: 'told', atMs });
  }
  return times.filter((atMs) => isPlausible(atMs, nowMs)).sort((a, b) => b - a);
}

/** When this host last made a backup with the keys, and one without them. */
export async function ownBackups(config: Config, nowMs: number): Promise<readonly number[]> {
  const times = [await readBackupTime(config, 'keys'), await readBackupTime(config, 'data')];
  return times.filter((atMs) => isPlausible(atMs, nowMs));
}

/** A recorded time never decreases, so one from a wrong clock would hide every later gap. */
function isPlausible(atMs: number, nowMs: number): boolean {
  return atMs > 0 && atMs <= nowMs + DAY_MS;
}

function dayOf(atMs: number): number {
  return Math.floor(atMs / DAY_MS);
}

/** The same on all nodes that have the same keys and cluster secret. */
function keyFingerprint({ config, authorities, secret }: CheckContext): string {
  const cas = config.ca.flatMap(({ id }) => authorities.get(id) ?? []);
  const issuers = cas.flatMap(withSuccessors);
  const keys = issuers.map(({ issuer }) => issuer.key.publicKey.spkiHash).sort();
  return hash('sha256', JSON.stringify([keys, secret.generation]), 'base64url');
}

function keyFiles(config: Config): readonly string[] {
  const keys = config.ca.flatMap(({ keyFile, nextKeyFiles }) => [keyFile, ...nextKeyFiles]);
  return [clusterSecretFile(config), ...keys];
}

async function keysChangedMs({ config, authorities }: CheckContext): Promise<number> {
  const modified = keyFiles(config).map(async (file) => {
    // A key in a token has no file.
    return Math.floor((await stat(file).catch(() => undefined))?.mtimeMs ?? 0);
  });
  const added = [...authorities.values()].flatMap(({ history }) => history?.successors ?? []);
  return Math.max(...(await Promise.all(modified)), ...added.map(({ atMs }) => atMs));
}
