// `akamu restore`: brings back a node's database and, on an empty host, its files and its service.
// Invariant: no file is overwritten, and an existing config file wins over the backup's. The records
// come after the files, so a node with its data never lacks its keys or its policy.

import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { dirname, resolve } from 'node:path';
import { isLoopback, isWildcard, parseListenAddress } from '../../../io/address.ts';
import type { NewFile } from '../../../io/files/durable-files.ts';
import {
  createNodeDirectory,
  createNodeFile,
  type FormerPermissions,
  withoutPublicAccess,
} from '../../../io/files/ownership.ts';
import { describeError, OperatorError } from '../../../io/operator-error.ts';
import { backupFingerprint, copyAll } from '../../../io/store/copy.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { type Context, InvalidConfig, type OptionValues, textOption } from '../../cli/command.ts';
import { withProgress } from '../../cli/progress.ts';
import { requireThisHost } from '../../cli/remote.ts';
import { requireConfig, show, warn } from '../../cli/server-command.ts';
import type { Config, Schema } from '../../config/config.ts';
import { renderErrors } from '../../config/error.ts';
import { fileSettings } from '../../config/file-settings.ts';
import { DEFAULT_CONFIG_FILE } from '../../config/load.ts';
import { readConfig } from '../../config/read.ts';
import { thisMachine } from '../../host/machine.ts';
import { databaseLocation } from '../../node/store.ts';
import { logRestoreWarnings } from '../issuance-log/files.ts';
import { passphraseOption } from './backup.ts';
import { emptyStore } from './backup-file.ts';
import {
  isCaSecret,
  missingCredentials,
  missingFiles,
  type SavedFiles,
  unsealFiles,
} from './node-files.ts';
import { resolvePermissions } from './saved-permissions.ts';
import { installOn } from './service.ts';
import { createUser } from './systemd/service.ts';
import { isCredential, type System, servicePaths, thisSystem } from './systemd/system.ts';

/** The config file that says where everything goes. */
interface Target {
  /** Undefined in trial mode. */
  readonly file: string | undefined;
  readonly text: string;
  /** It comes from the backup, and is still to be written. */
  readonly isNew: boolean;
  readonly needsService: boolean;
}

export async function restoreBackup(values: OptionValues, context: Context): Promise<void> {
  requireThisHost(values, context.env);
  const [system, schema, passphrase] = [
    thisSystem(),
    await context.schema(),
    passphraseOption(values),
  ];
  const warnings = new Set<string>();
  const { config, target, ...restored } = await withProgress(context, 'restoring', (progress) =>
    readBackup(textOption(values, 'FILE')!, async (source, sealed, total) => {
      const saved: SavedFiles =
        passphrase === undefined ? { contents: new Map() } : unsealFiles(sealed, passphrase);
      const target = chooseTarget(system, schema, saved, textOption(values, 'config'));
      const former = resolvePermissions(system, saved.permissions ?? [], (name) => {
        warnings.add(`this host has no user or group ${name}; check who owns the restored files`);
      });
      if (target.needsService) enterService(system, former);
      const { config, secrets } = loadTarget(schema, target, saved, former);
      const missing = missingFiles(config, saved);
      for (const warning of configWarnings(config, target, saved)) warnings.add(warning);
      if (target.file === undefined && sealed !== undefined && passphrase === undefined)
        warnings.add(
          "the backup also has the node's files; to restore them, repeat this with --ca-files and --force",
        );
      const mark = await backupFingerprint(source);
      const { store, before } = await emptyStore(
        config.database,
        mark,
        values.has('force'),
        former,
      );
      try {
        const files = [...secrets, ...writeFiles(config, missing, former)];
        if (target.isNew) files.push(writeConfig(config, target, saved, former));
        const records = await copyAll(source, store, (copied) => progress(copied, total));
        return { config, target, records, files, before };
      } finally {
        await store.close();
      }
    }),
  );
  show(values, context, restored, ({ records, files, before }) => {
    const lines = [`restored ${records} records to ${databaseLocation(config.database)}`];
    for (const each of files) lines.push(`restored ${each}`);
    if (before !== undefined) lines.push(`the previous database was kept as ${before}`);
    return `${lines.join('\n')}\n`;
  });
  for (const warning of [...warnings, ...logRestoreWarnings(config)]) warn(context, warning);
  if (!target.needsService) return;
  await installOn(system, new Map([['config', servicePaths(system).config]]), context).catch(
    (error) => {
      throw new OperatorError(
        `${describeError(error)}\nthe data is restored, so the command to repeat is: akamu service install`,
      );
    },
  );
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

/** Creates the service's user and its working directory, where relative paths start. */
function enterService(system: System, former: FormerPermissions): void {
  if (process.platform !== 'linux' || !thisMachine().isRoot) {
    throw new OperatorError(
      'this is the backup of a systemd service; restore it as root on Linux, or pass a config file of your own with --config',
    );
  }
  createUser(system);
  createNodeDirectory(servicePaths(system).state, former);
  process.chdir(servicePaths(system).state);
}

/** Reads the configuration, and restores the files that it takes to open the database. */
function loadTarget(
  schema: Schema,
  { file = DEFAULT_CONFIG_FILE, text, isNew }: Target,
  saved: SavedFiles,
  former: FormerPermissions,
): { readonly config: Config; readonly secrets: readonly string[] } {
  const secrets: string[] = [];
  const load = (wanted: 'none' | 'database'): Config => {
    const read = readConfig(schema, text, file, wanted);
    if (!read.ok) throw new InvalidConfig(renderErrors(read.errors));
    if (isNew) requirePasswords(read.config);
    secrets.push(...writeFiles(read.config, missingCredentials(read.config, saved), former));
    return read.config;
  };
  // The database URL may be in one of those files, and may name more of them.
  load('none');
  return { config: load('database'), secrets };
}

/** Returns their paths. */
function writeFiles(
  config: Config,
  files: readonly NewFile[],
  former: FormerPermissions,
): readonly string[] {
  for (const file of files) {
    createNodeFile(file, (path) => {
      const permissions = former(path);
      return permissions && isCaSecret(config, path)
        ? withoutPublicAccess(permissions)
        : permissions;
    });
  }
  return files.map(({ path }) => path);
}

/** Also creates the directories that the server writes logs to. Returns the file's path. */
function writeConfig(
  config: Config,
  { file = DEFAULT_CONFIG_FILE, text }: Target,
  saved: SavedFiles,
  former: FormerPermissions,
): string {
  for (const setting of fileSettings(config)) {
    if (setting.use === 'output') createNodeDirectory(dirname(setting.file), former);
  }
  const content = Buffer.from(text).toString('latin1');
  createNodeFile({ path: file, content, mode: 0o600 }, (path) =>
    former(path === file ? saved.config!.file : path),
  );
  return file;
}

function requirePasswords({ ca }: Config): void {
  for (const { keyPasswordFile: file } of ca) {
    if (file === undefined || isCredential(file) || existsSync(file)) continue;
    throw new OperatorError(
      `a backup does not contain the password of the CA keys; put it in ${resolve(file)}, then run this command again`,
    );
  }
}

function configWarnings(
  config: Config,
  { file, text, isNew }: Target,
  saved: SavedFiles,
): readonly string[] {
  if (file === undefined) {
    return [
      'there is no config file, so the node would start in trial mode, without your policy; if it had an akamu.toml, put that back first',
    ];
  }
  if (!isNew)
    return (saved.config?.text ?? text) === text
      ? []
      : [`kept ${file}, which differs from the config file in the backup`];
  const own = Object.values(networkInterfaces()).flatMap((infos = []) =>
    infos.map(({ address }) => address),
  );
  return [
    config.listenAddr,
    config.caListenAddr,
    config.admin.listenAddr,
    config.gossip?.listenAddr,
  ].flatMap((address = '') => {
    const listener = parseListenAddress(address);
    const host = listener?.kind === 'tcp' ? listener.host : '';
    if (!isIP(host) || isWildcard(host) || isLoopback(host) || own.includes(host)) return [];
    return `${host} is not an address of this host; change it in ${file} before you start the node`;
  });
}
