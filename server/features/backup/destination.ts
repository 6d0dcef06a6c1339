// Decides whether a backup may be written to a path.
// Invariant: a backup replaces only an empty file or an earlier backup of the same CA.

import { randomUUID } from 'node:crypto';
import { existsSync, lstatSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Explained } from '../../../core/lib/explanation.ts';
import { followLinks, realPathOf, requireNotPlanted } from '../../../io/files/links.ts';
import { requireRenamable, writing } from '../../../io/files/replace.ts';
import { syncDirectory } from '../../../io/files/sync.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { type Backup, fileType, peekBackup } from '../../../io/store/sql/sqlite-backup.ts';
import type { Config } from '../../config/config.ts';
import { fileSettings } from '../../config/file-settings.ts';
import { databaseLocation } from '../../node/store.ts';
import { isJournalSetting } from '../ca/settings/cas.ts';
import { hasLostData, type Loss } from '../journal/loss.ts';
import { caKeyIdsIn } from './keys.ts';

/** Returns the path to write to: that of its target, if `file` is a symbolic link. */
export function resolveDestination(config: Config, file: string, isForced: boolean): string {
  return writing(file, () => {
    const path = checkPath(config, file, isForced);
    requireUsableDirectory(dirname(path));
    return path;
  });
}

/** SQLite does not say why it cannot create a file. Syncing the directory needs read access. */
function requireUsableDirectory(directory: string): void {
  const probe = join(directory, `.akamu-${randomUUID()}`);
  writeFileSync(probe, '', { flag: 'wx' });
  rmSync(probe);
  syncDirectory(directory);
}

function checkPath(config: Config, file: string, isForced: boolean): string {
  if (statSync(dirname(file), { throwIfNoEntry: false }) === undefined) {
    throw new OperatorError({
      problem: `the directory for ${file} does not exist`,
      fix: 'create it first',
    });
  }
  const unusable = (reason: string, fix = 'choose another name') =>
    new OperatorError({ problem: `${file} ${reason}`, fix });
  const path = followLinks(file);
  if (nodePaths(config).includes(path)) {
    throw unusable("is one of this node's own files");
  }
  if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return path;
  if (!existsSync(file)) {
    throw unusable(
      'is a link to a missing file',
      'check that its disk is mounted, or name the target itself',
    );
  }
  const existing = statSync(path);
  if (!existing.isFile()) {
    throw unusable('is not a regular file');
  }
  if (existing.size > 0 && fileType(path) !== 'backup') {
    throw unusable('already exists and is not a backup');
  }
  requireNotPlanted(path, existing.uid);
  requireRenamable(file, path);
  if (isForced) return path;
  throw unusable('already exists', 'choose another name, or overwrite it with --force');
}

/** After a node has lost its data, the nightly backup must not destroy the copy that still has it. */
export async function checkReplacement(
  file: string,
  next: Backup,
  loss: Loss | undefined,
  warn: (warning: Explained) => void,
): Promise<void> {
  if (!statSync(file, { throwIfNoEntry: false })?.size) return;
  const earlier = await peekBackup(file, async (backup) => ({
    hasFiles: backup.sealed !== undefined,
    keyIds: await caKeyIdsIn(backup),
    hasLostData: loss !== undefined && (await hasLostData(loss, next, backup)),
  })).catch((error: unknown) => {
    throw new OperatorError({
      problem: `cannot read the earlier backup ${file} (${errorMessage(error)})`,
      fix: 'move it away, or choose another name',
    });
  });
  const keyIds = await caKeyIdsIn(next);
  if (earlier.keyIds.length > 0 && !earlier.keyIds.some((id) => keyIds.includes(id))) {
    throw new OperatorError({
      problem: `${file} is the backup of a different CA`,
      fix: 'if this node has lost its data, restore that backup; otherwise move it away, or choose another name',
    });
  }
  if (earlier.hasLostData) {
    throw new OperatorError({
      problem: `${file} has changes that the database has lost`,
      fix: "restore it, unless those are a thief's changes, or choose another name",
    });
  }
  if (earlier.hasFiles && next.sealed === undefined) {
    warn({
      problem: 'the replaced backup had the CA keys',
      fix: 'to include them again, use --ca-files',
    });
  }
}

/** Some of them may be empty, or absent for now. */
function nodePaths(config: Config): readonly string[] {
  const database = realPathOf(databaseLocation(config.database));
  return [
    ...['', '-wal', '-shm', '-journal', '.lock'].map((suffix) => database + suffix),
    ...fileSettings(config).flatMap(({ path, file }) =>
      isJournalSetting(path) ? [] : realPathOf(file),
    ),
  ];
}
