// Works out what a restore would write and lose, and checks that the node could start afterwards.
// Invariant: planning changes nothing, and an existing config file wins over the backup's.

import { existsSync, mkdtempSync, rmdirSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { SERVER } from '../../../core/features/acme/records/server-account.ts';
import type { Explained, Explanation } from '../../../core/lib/explanation.ts';
import { isWildcard, parseListenAddress } from '../../../io/address.ts';
import { type NewFile, readIfPresent } from '../../../io/files/durable-files.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { isLocalAddress } from '../../../io/own-addresses.ts';
import { PasswordError } from '../../../io/pki/signer/key-file.ts';
import { SET_PASSWORD } from '../../../io/pki/signer/password.ts';
import { COUNT_RECORDS, UNFINISHED } from '../../../io/store/copy.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import { InvalidConfig } from '../../cli/command.ts';
import { requireConfig } from '../../cli/server-command.ts';
import type { Config, Schema } from '../../config/config.ts';
import { type Change, withSettings } from '../../config/edit.ts';
import { DEFAULT_CONFIG_FILE } from '../../config/load.ts';
import { clientAddresses } from '../../config/node/client-listeners.ts';
import { readConfig } from '../../config/read.ts';
import { peek, readMetadata } from '../ca/stored.ts';
import { isCredential, type System, servicePaths } from '../installation/systemd/system.ts';
import { logRestoreWarnings } from '../issuance-log/files.ts';
import { type JournalPreview, previewStart } from '../journal/preview.ts';
import { replacementRefusal } from './backup-file.ts';
import { checkKeys } from './keys.ts';
import { missingFiles, type SavedFiles } from './node-files.ts';
import { type BackupSource, readSource } from './source.ts';

/** The config file that says where everything goes. */
export interface Target {
  /** Undefined in trial mode. */
  readonly file: string | undefined;
  readonly text: string;
  /** It comes from the backup, and is still to be written. */
  readonly isNew: boolean;
  readonly needsService: boolean;
}

export interface RestorePlan extends JournalPreview {
  readonly backup: Backup;
  readonly source: BackupSource;
  readonly saved: SavedFiles;
  readonly target: Target;
  /** Without its secrets, whose files may still have to be restored. */
  readonly config: Config;
  readonly records: number;
  /** The paths to write. */
  readonly files: readonly string[];
  /** How many more unexpired certificates the current database has. */
  readonly newerCertificates: number;
  /** Why the current database cannot be replaced. */
  readonly refusal: Explanation | undefined;
  readonly warnings: readonly Explained[];
}

interface PlanOptions {
  readonly system: System;
  readonly schema: Schema;
  /** Undefined without --ca-files. */
  readonly saved: SavedFiles | undefined;
  readonly configFile: string | undefined;
  readonly isForced: boolean;
}

const COUNT_UNEXPIRED = `${COUNT_RECORDS} WHERE kind = 'certificate' AND owner <> ? AND expires_ms > ?`;

/** Rejects with an OperatorError if the backup does not fit this host. */
export async function planRestore(backup: Backup, options: PlanOptions): Promise<RestorePlan> {
  const { system, schema, saved = { contents: new Map() }, configFile } = options;
  const chosen = chooseTarget(system, schema, saved, configFile);
  const directory = chosen.needsService ? servicePaths(system).state : process.cwd();
  return inDirectory(directory, async () => {
    const target = options.saved ? withPasswords(chosen, options, directory) : chosen;
    const config = readTarget(schema, target, 'none');
    const files = missingFiles(config, saved);
    const warnings = [
      ...configWarnings(config, target, saved),
      ...(await keyWarnings(backup, config, files)),
      ...logRestoreWarnings(config),
    ];
    if (target.text !== chosen.text)
      warnings.push(`the restored node uses the key password in ${servicePaths(system).password}`);
    if (!backup.hasChecksum)
      warnings.push('this backup has no checksum, so damage may go unnoticed');
    const lacksFiles =
      target.file === undefined || config.ca.some((ca) => !existsSync(ca.certFile));
    if (lacksFiles && backup.sealed !== undefined && options.saved === undefined) {
      warnings.push({
        problem: "the backup also has the node's files",
        fix: 'to restore them, repeat this with --ca-files and --force',
      });
    }
    const source = await readSource(backup, config);
    return {
      backup,
      source,
      saved,
      target,
      config,
      records: backup.count(COUNT_RECORDS),
      files: [...files.map(({ path }) => path), ...(target.isNew ? [target.file!] : [])],
      ...(await previewStart(backup, source.saved, config, (message) => warnings.push(message))),
      ...(await compareWithCurrent(backup, options, target)),
      warnings,
    };
  });
}

export function readTarget(
  schema: Schema,
  { file = DEFAULT_CONFIG_FILE, text }: Target,
  secrets: 'none' | 'database',
): Config {
  const read = readConfig(schema, text, file, secrets);
  if (!read.ok) throw new InvalidConfig(read.errors);
  return read.config;
}

/** `option` is the value of --config, or the config file of an installed service. */
function chooseTarget(
  system: System,
  schema: Schema,
  { config, isService = false }: SavedFiles,
  option: string | undefined,
): Target {
  const service = servicePaths(system);
  const file =
    option ??
    (isService && !existsSync(DEFAULT_CONFIG_FILE) ? service.config : DEFAULT_CONFIG_FILE);
  const isNew = config !== undefined && !existsSync(file);
  const needsService =
    isService && resolve(file) === service.config && (isNew || !existsSync(service.unit));
  if (isNew)
    return { file: needsService ? service.config : file, text: config.text, isNew, needsService };
  return {
    ...requireConfig(schema, existsSync(file) ? file : option, 'none'),
    isNew,
    needsService,
  };
}

/** An empty directory stands in for one that the restore has yet to create. */
async function inDirectory<T>(directory: string, action: () => Promise<T>): Promise<T> {
  const previous = process.cwd();
  if (directory === previous) return action();
  const empty = existsSync(directory) ? undefined : mkdtempSync(join(tmpdir(), 'akamu-'));
  process.chdir(empty ?? directory);
  try {
    return await action();
  } finally {
    process.chdir(previous);
    if (empty !== undefined) rmdirSync(empty);
  }
}

/** A new service takes a missing password from the usual file, unless that is another CA's. */
function withPasswords(target: Target, { system, schema }: PlanOptions, directory: string): Target {
  const files = readTarget(schema, target, 'none').ca.map((ca) => ca.keyPasswordFile);
  const { password: usual } = servicePaths(system);
  const mayUseUsual = target.isNew && target.needsService && !files.includes(usual);
  const changes = files.flatMap((file, index): Change[] => {
    if (file === undefined || isCredential(file) || hasContent(file)) return [];
    if (mayUseUsual && hasContent(usual)) return [[['ca', index, 'key_password_file'], usual]];
    const paths = [...(mayUseUsual ? [usual] : []), resolve(directory, file)];
    throw new OperatorError({
      problem: 'a backup does not contain the password of the CA keys',
      fix: `put it in ${paths.join(' or ')}, then run this command again`,
    });
  });
  return { ...target, text: withSettings(target.text, changes) };
}

/** A copy that has failed may leave an empty file. */
function hasContent(file: string): boolean {
  return existsSync(file) && (!statSync(file).isFile() || statSync(file).size > 0);
}

/** A missing file is no error, because operators may keep the keys apart from the backup. */
async function keyWarnings(
  backup: Backup,
  config: Config,
  files: readonly NewFile[],
): Promise<readonly Explanation[]> {
  const planned = new Map(files.map(({ path, content }) => [path, content]));
  const read = (path: string) => planned.get(path) ?? readIfPresent(path);
  const { missing, locked } = await checkKeys(backup, config, read).catch((error) => {
    if (!(error instanceof PasswordError && planned.has(error.file))) throw error;
    const fix = "put the key password of the backup's node there, then run this command again";
    throw new OperatorError({ problem: `the backup's ${error.file} ${error.reason}`, fix });
  });
  return [
    ...missing.map((file) => ({
      problem: `the node needs ${file}`,
      fix: 'put it in place before you start the node',
    })),
    ...locked
      .filter((file) => planned.has(file))
      .map((file) => ({
        problem: `${file} is encrypted`,
        fix: `before you start the node, ${SET_PASSWORD}`,
      })),
  ];
}

async function compareWithCurrent(
  backup: Backup,
  { schema, isForced }: PlanOptions,
  target: Target,
): Promise<Pick<RestorePlan, 'newerCertificates' | 'refusal'>> {
  const empty = { newerCertificates: 0, refusal: undefined };
  // The backup's own config file may name the database of a node that is running elsewhere.
  if (target.isNew) return empty;
  // The node replaces its own certificates at every start.
  const values = [SERVER, Date.now()];
  try {
    const { database } = readTarget(schema, target, 'database');
    const current = await peek(database, async (reader) => {
      const [row] = await reader.rows(COUNT_UNEXPIRED, values);
      const newer = Number(row?.[0]) - backup.count(COUNT_UNEXPIRED, values);
      const meta = await readMetadata(reader);
      // An interrupted restore may be resumed.
      const isInUse = meta.size > 0 && !meta.has(UNFINISHED);
      const refusal = isInUse ? replacementRefusal(database, isForced) : undefined;
      return { newerCertificates: Math.max(0, newer), refusal };
    });
    return current ?? empty;
  } catch {
    // An empty or broken database is the usual reason for a restore.
    return empty;
  }
}

function configWarnings(
  config: Config,
  { file, text, isNew }: Target,
  saved: SavedFiles,
): readonly Explained[] {
  if (file === undefined) {
    return [
      {
        problem:
          'there is no config file, so the node would start in trial mode, without your policy',
        fix: 'if it had an akamu.toml, put that back first',
      },
    ];
  }
  if (!isNew)
    return (saved.config?.text ?? text) === text
      ? []
      : [`${file} stays as it is, although it differs from the config file in the backup`];
  return [
    ...clientAddresses(config).values(),
    config.admin.listenAddr,
    config.gossip?.listenAddr,
  ].flatMap((address = '') => {
    const listener = parseListenAddress(address);
    const host = listener?.kind === 'tcp' ? listener.host : '';
    if (!isIP(host) || isWildcard(host) || isLocalAddress(host)) return [];
    return {
      problem: `${host} is not an address of this host`,
      fix: `change it in ${file} before you start the node`,
    };
  });
}
