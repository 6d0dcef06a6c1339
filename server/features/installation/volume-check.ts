// What commands say about the journal's directory. A node starts without it, so these are warnings.
// Invariant: nothing touches the directory synchronously until it has responded.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { errorCode, errorMessage } from '../../../core/lib/errors.ts';
import { volumeOf } from '../../../io/files/volume.ts';
import type { Config } from '../../config/config.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import type { Violation } from '../../config/violation.ts';
import { readHeader } from '../../node/journal/reader.ts';
import { journalFilesIn, type Location, ownFile } from '../../node/journal/sources.ts';
import { journalLocation } from '../ca/journal.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { accessError } from './access-check.ts';
import type { InstalledService } from './systemd/installed-service.ts';

/** For `akamu config check`. */
export async function journalWarnings(
  config: Config,
  service: InstalledService | undefined,
): Promise<readonly Violation[]> {
  const location = journalLocation(config);
  if (location === undefined) return [];
  const found = [
    await directoryWarning(config, location, service),
    ...unitWarnings(config, service),
  ];
  return found.flatMap((each) => (each ? { ...each, paths: [['server', 'journal_dir']] } : []));
}

export function unitWarnings(
  { server }: Config,
  service: InstalledService | undefined,
): readonly FileWarning[] {
  if (server.journalDir === undefined || !service?.requires(resolve(server.journalDir))) return [];
  const message = "systemd will not start the service while the journal's volume is missing";
  const fix =
    'run akamu service install; in a unit or drop-in of your own, put "-" before the path in ReadWritePaths, and remove it from RequiresMountsFor';
  return [{ message, fix }];
}

/** Why the journal's directory hangs or fails, if it does. It may be missing, or closed to this user. */
export async function volumeFailure(config: Config): Promise<string | undefined> {
  const location = journalLocation(config);
  if (location === undefined) return undefined;
  const [directory] = location.directories;
  try {
    await volumeOf(directory).realpath(directory);
    await journalFilesIn(directory);
    await readHeader(ownFile(location));
    return undefined;
  } catch (error) {
    return ['ENOENT', 'EACCES'].includes(errorCode(error) ?? '') ? undefined : errorMessage(error);
  }
}

async function directoryWarning(
  config: Config,
  location: Location,
  service: InstalledService | undefined,
): Promise<FileWarning | undefined> {
  const failure = await volumeFailure(config);
  if (failure !== undefined) {
    return {
      message: `cannot read the journal: ${failure}`,
      fix: 'repair its volume; until then, the node runs without its journal',
    };
  }
  const own = ownFile(location);
  const denied = existsSync(own) ? accessError(own, 'read', service) : undefined;
  if (denied || config.server.journalDir === undefined) return denied;
  const [directory] = location.directories;
  const files = await Promise.all(location.directories.map(journalFilesIn)).catch(() => undefined);
  if (files?.flat().length === 0 && existsSync(clusterSecretFile(config))) {
    return {
      message: `there is no journal in ${directory}`,
      fix: 'if this node has run before, mount its volume',
    };
  }
  return accessError(directory, 'create', service);
}
