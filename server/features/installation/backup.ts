// `akamu backup`. Invariant: no existing file is overwritten without --force.
// Never here: the contents of a backup (backup-file.ts, node-files.ts).

import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readPassphrase, requireLength } from '../../../io/files/passphrase.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { type Context, type OptionValues, textOption } from '../../cli/command.ts';
import { withProgress } from '../../cli/progress.ts';
import { requireThisHost } from '../../cli/remote.ts';
import { requireConfig, show, warn } from '../../cli/server-command.ts';
import { databaseLocation } from '../../node/store.ts';
import { auditKeyExport } from '../ca/cli/key-export.ts';
import { backUp } from './backup-file.ts';
import { sealFiles } from './node-files.ts';
import { thisSystem } from './systemd/system.ts';

const BYTES_PER_MIB = 1_048_576;

export async function saveBackup(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'FILE')!;
  requireThisHost(values, context.env);
  const loaded = requireConfig(await context.schema(), textOption(values, 'config'), 'database');
  const { config } = loaded;
  requireDestination(file, values.has('force'));
  const passphrase = passphraseOption(values);
  let sealed: Uint8Array | undefined;
  if (passphrase !== undefined) {
    requireLength(passphrase);
    // Audited first, so that the backup contains the entry.
    if (config.ca.some(({ keyFile, certFile }) => existsSync(keyFile) || existsSync(certFile)))
      await auditKeyExport(config, context, 'backup', file);
    sealed = sealFiles(thisSystem(), loaded, passphrase, (message) => warn(context, message));
  } else if (context.isTerminal) {
    warn(context, 'without --ca-files, this backup has neither the CA keys nor the config file');
  }
  await withProgress(context, 'backing up', (progress) => {
    // A database server has to count its records for this.
    return backUp(config.database, file, sealed, context.canRedraw ? progress : undefined);
  });
  const what =
    sealed === undefined ? '' : `${loaded.file ? ', the config file' : ''} and the CA files`;
  const saved = { file, database: databaseLocation(config.database), bytes: statSync(file).size };
  show(values, context, saved, ({ bytes, database }) => {
    const size = (bytes / BYTES_PER_MIB).toFixed(1);
    return `saved ${database}${what} to ${file} (${size} MiB)\n`;
  });
}

function requireDestination(file: string, isForced: boolean): void {
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing === undefined && !existsSync(dirname(file))) {
    throw new OperatorError(`the directory for ${file} does not exist; create it first`);
  }
  if (existing === undefined) return;
  // Otherwise a device file would be replaced by a regular file.
  if (!existing.isFile())
    throw new OperatorError(`${file} is not a regular file; choose another name`);
  if (isForced) return;
  throw new OperatorError(
    `${file} already exists; choose another name, or overwrite it with --force`,
  );
}

export function passphraseOption(values: OptionValues): string | undefined {
  const file = textOption(values, 'ca-files');
  return file === undefined ? undefined : readPassphrase(file);
}
