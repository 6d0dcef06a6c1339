// Installs the nightly backup: the two units in deploy/, their directory and their passphrase.
// Invariant: it creates only what is missing, and only what the job in effect uses.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isPublic } from '../../../../io/files/ownership.ts';
import { permissionAdvice } from '../../../../io/files/permission-advice.ts';
import { makeDurable } from '../../../../io/files/sync.ts';
import { writeNewPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { formatDate } from '../../../../io/printable.ts';
import type { Context } from '../../../cli/command.ts';
import { note, warn } from '../../../cli/server-command.ts';
import { BACKUP_TIMER, optionValue, readUnit } from './installed-service.ts';
import { installFile, isPresent, makeDirectory, type System } from './system.ts';

/** The job in effect. An operator's own unit may name no directory or passphrase. */
export interface BackupJob {
  readonly directory: string | undefined;
  readonly passphraseFile: string | undefined;
  readonly hasCondition: boolean;
  /** Whether it has backups from today and an earlier day, and still their passphrase. */
  readonly hasHistory: boolean;
}

/** Those of deploy/akamu-backup.service. */
const DIRECTORY = '/var/backups/akamu';
const PASSPHRASE_FILE = '/etc/akamu-backup-passphrase';
/** A unit in the first would hide one in the others (systemd.unit(5)). */
const UNIT_DIRECTORIES = ['etc', 'run', 'usr/local/lib', 'usr/lib'];

export function installBackupJob(system: System, context: Context): BackupJob {
  const text = installUnit(system, 'akamu-backup.service', context);
  installUnit(system, BACKUP_TIMER, context);
  const settings = readUnit(join(system.root, 'etc/systemd/system/akamu-backup.service'), text);
  const directory = settings.get('WorkingDirectory')?.at(-1);
  const passphraseFile = optionValue(settings.get('ExecStart') ?? [], '--ca-files');
  const days = directory === undefined ? [] : backupDays(join(system.root, directory));
  // Any other path may be on a share that is not mounted.
  if (directory === DIRECTORY) createDirectory(join(system.root, directory));
  const path = join(system.root, PASSPHRASE_FILE);
  const needsPassphrase = passphraseFile === PASSPHRASE_FILE && !isPresent(path);
  if (needsPassphrase) {
    writeNewPassphrase(path);
    note(context, `wrote a new passphrase to ${path}`);
    if (days.length > 0)
      warn(context, 'the earlier backups still need their own passphrase, so keep your copy of it');
  }
  if (passphraseFile !== undefined) warnIfPublic(join(system.root, passphraseFile), context);
  const today = formatDate(Date.now());
  return {
    directory,
    passphraseFile,
    hasCondition: [...settings.keys()].some((name) => name.includes('Condition')),
    hasHistory: !needsPassphrase && days.includes(today) && days.some((day) => day < today),
  };
}

function warnIfPublic(passphrase: string, context: Context): void {
  if (!existsSync(passphrase) || !isPublic(statSync(passphrase))) return;
  warn(context, {
    problem: `other users can read ${passphrase}, which protects the CA keys in the backups`,
    ...permissionAdvice(passphrase, 'unused secret', undefined),
  });
}

function backupDays(directory: string): readonly string[] {
  const names = existsSync(`${directory}/.`) ? readdirSync(directory) : [];
  return names.flatMap((name) => /^akamu-(.{10})T\d{6}Z\.backup$/.exec(name)?.[1] ?? []);
}

function createDirectory(path: string): void {
  if (isPresent(path)) return;
  makeDirectory(dirname(path));
  makeDirectory(path, 0o700);
  makeDurable(path);
}

/** Returns the text of the unit that is in effect. */
function installUnit(system: System, name: string, context: Context): string {
  const shipped = readFileSync(join(system.package, 'deploy', name), 'utf8');
  const paths = UNIT_DIRECTORIES.map((each) => join(system.root, each, 'systemd/system', name));
  const existing = paths.find(isPresent);
  if (existing === undefined) {
    installFile(paths[0]!, shipped, 0o644);
    note(context, `wrote ${paths[0]}`);
    return shipped;
  }
  const own = existsSync(existing) ? readFileSync(existing, 'utf8') : '';
  if (own !== shipped)
    note(context, `kept ${existing}; for this release's version, delete it and run this again`);
  return own;
}
