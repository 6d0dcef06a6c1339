// `akamu backup` and `akamu restore`. Invariant: no existing file is overwritten without --force.
// Never here: the contents of a backup (server/node/backup.ts).

import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { readTextFile } from '../../io/files/operator-file.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { backUp, restore } from '../node/backup.ts';
import { databasePlace } from '../node/store.ts';
import { type Context, type ExitCode, type OptionValues, textOption } from './command.ts';
import { requireThisHost } from './remote.ts';
import { show, withConfig } from './server-command.ts';

const BYTES_PER_MIB = 1_048_576;
/** A stolen backup can be attacked offline. Restoring accepts any length, for older backups. */
const MIN_PASSPHRASE_LENGTH = 12;

export async function saveBackup(values: OptionValues, context: Context): Promise<ExitCode> {
  const file = textOption(values, 'FILE')!;
  return withNode('akamu backup', values, context, async (config) => {
    requirePlace(file, values.has('force'));
    const passphrase = passphraseOf(values);
    if (passphrase !== undefined) requireLength(passphrase);
    await backUp(config, file, passphrase);
    const what = passphrase === undefined ? '' : ' and the CA files';
    const saved = { file, database: databasePlace(config.database), bytes: statSync(file).size };
    show(values, context, saved, ({ bytes, database }) => {
      const size = (bytes / BYTES_PER_MIB).toFixed(1);
      return `saved ${database}${what} to ${file} (${size} MiB)\n`;
    });
  });
}

export async function restoreBackup(values: OptionValues, context: Context): Promise<ExitCode> {
  const file = textOption(values, 'FILE')!;
  return withNode('akamu restore', values, context, async (config) => {
    const restored = await restore(config, file, passphraseOf(values), values.has('force'));
    show(values, context, restored, ({ records, files, before }) => {
      const lines = [`restored ${records} records to ${databasePlace(config.database)}`];
      for (const each of files) lines.push(`restored ${each}`);
      if (before !== undefined) lines.push(`the previous database was kept as ${before}`);
      return `${lines.join('\n')}\n`;
    });
  });
}

/** Runs with the local node's configuration, without contacting a server. */
function withNode(
  ...[command, values, context, run]: Parameters<typeof withConfig>
): Promise<ExitCode> {
  requireThisHost(values, context.env);
  const local = new Map([...values].filter(([name]) => name !== 'server'));
  return withConfig(command, local, { ...context, env: {} }, run, 'database');
}

function requirePlace(file: string, isForced: boolean): void {
  const there = statSync(file, { throwIfNoEntry: false });
  if (there === undefined && !existsSync(dirname(file))) {
    throw new OperatorError(`the directory for ${file} does not exist; create it first`);
  }
  if (there === undefined) return;
  // Otherwise a device file would be replaced by a regular file.
  if (!there.isFile())
    throw new OperatorError(`${file} is not a regular file; choose another name`);
  if (isForced) return;
  throw new OperatorError(
    `${file} already exists; choose another name, or overwrite it with --force`,
  );
}

function requireLength(passphrase: string): void {
  if ([...passphrase.normalize('NFC').trim()].length >= MIN_PASSPHRASE_LENGTH) return;
  throw new OperatorError(
    `the passphrase is too short to protect CA keys; use at least ${MIN_PASSPHRASE_LENGTH} ` +
      'characters, for example from: openssl rand -base64 24',
  );
}

/** The first line of the file, without the newline that editors and `echo` add. */
function passphraseOf(values: OptionValues): string | undefined {
  const file = textOption(values, 'ca-files');
  if (file === undefined) return undefined;
  const passphrase = readTextFile(file).split(/\r?\n/, 1)[0]!;
  if (passphrase === '')
    throw new OperatorError(`the first line of ${file} is empty; put the passphrase there`);
  return passphrase;
}
