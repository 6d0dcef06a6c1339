// Installs a node as a systemd service: its user, program, config file, data and unit.
// Invariant: another installation is never overwritten, and the node's original files are deleted
// only after the service has durable copies and its user has passed `akamu config check`.

import {
  chmodSync,
  existsSync,
  lstatSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { errorCode } from '../../../../core/lib/errors.ts';
import { adviceText, explainError, withAdvice } from '../../../../core/lib/explanation.ts';
import { parseListenAddress } from '../../../../io/address.ts';
import { readIfPresent } from '../../../../io/files/durable-files.ts';
import { isSameInode } from '../../../../io/files/links.ts';
import { type FileUse, permissionAdvice } from '../../../../io/files/permission-advice.ts';
import { hasAcl, replaceFiles } from '../../../../io/files/replace.ts';
import { makeDurable } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { shellWord } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';
import { type FileSetting, isDirectorySetting } from '../../../config/file-settings.ts';
import type { LoadedConfig } from '../../../config/load.ts';
import { keepOriginal } from '../../../config/rewrite.ts';
import { requireFree } from '../../../http/listeners.ts';
import { isJournalSetting, isNextKeySetting } from '../../ca/settings/cas.ts';
import { isLogKey } from '../../issuance-log/files.ts';
import { serviceUser } from '../server-user.ts';
import { passwordGrants } from '../service-access.ts';
import { volumeFailure } from '../volume-check.ts';
import { InstalledService, runAsService } from './installed-service.ts';
import { earlierCopyNote, installProgram, linkMissesNode, MAIN, type Program } from './program.ts';
import {
  copyFiles,
  type Move,
  planRelocation,
  type Relocation,
  requireNothingLeftBehind,
} from './relocation.ts';
import {
  bytesOf,
  hasSystemd,
  installFile,
  isCredential,
  isHidden,
  isWithin,
  makeDirectory,
  mustRun,
  SERVICE_USER,
  type System,
  servicePaths,
} from './system.ts';
import { MARKER, mountUnitsFor, unitText, writablePathFor } from './unit.ts';

export interface Installation {
  readonly loaded: LoadedConfig & { readonly file: string };
  /** Replace a unit that this command did not write. */
  readonly isForced: boolean;
  /** Reports each step once it is done. */
  readonly report: (line: string) => void;
}

export async function installService(system: System, installation: Installation): Promise<void> {
  const { loaded, report } = installation;
  const paths = servicePaths(system);
  const isInPlace = resolve(loaded.file) === paths.config;
  if (isInPlace) requireNothingLeftBehind(system, loaded);
  const plan = planRelocation(system, loaded, isInPlace ? paths.state : process.cwd());
  requireFreeDestination(system, installation, isInPlace ? undefined : plan.text);
  if (!isInPlace || plan.moves.some((move) => !move.keepsOriginal)) {
    await requireStopped(loaded.config);
  }

  if (createUser(system)) report(`created the user ${SERVICE_USER}`);
  requireUser(system);
  // The files that are checked next may be in this directory.
  makeDirectory(dirname(paths.config));
  shareReadOnly(system, dirname(paths.config));
  for (const { step, apply } of passwordGrants(system, loaded.config, paths.state)) {
    apply();
    report(step);
  }
  const others = plan.outside.filter(({ path }) => !isJournalSetting(path));
  const writable = [...grantAccess(system, others, loaded.config)];
  const setting = plan.outside.find(({ path }) => isJournalSetting(path));
  const journal = setting && (await grantJournalAccess(system, setting, installation));
  if (journal) writable.push(`-${writablePathFor(system, journal)}`);
  const program = installProgram(system);
  for (const part of ['node', 'package'] as const) {
    if (program[part] !== system[part]) report(`copied ${system[part]} to ${program[part]}`);
  }
  makeDirectory(paths.state);
  chmodSync(paths.state, 0o700);
  const newCopies = plan.moves.filter(({ to }) => !existsSync(to));
  try {
    copyFiles(plan.moves);
    mustRun(system, 'chown', '-R', '-h', ownerOf(system), paths.state);
    mustRun(system, 'sync', '-f', paths.state);
    for (const { to, isPassword } of plan.moves) if (isPassword) shareReadOnly(system, to);
    installConfig(system, program, plan, installation);
  } catch (error) {
    // The node may keep running in its old location, and stale copies would block the next attempt.
    for (const { to } of newCopies) if (existsSync(to)) rmSync(to);
    throw error;
  }
  report(`wrote ${paths.config}`);
  installFile(
    paths.unit,
    unitText(program, writable, journal ? mountUnitsFor(journal) : []),
    0o644,
  );
  report(`wrote ${paths.unit}`);
  if (installCommand(system, program)) report(`wrote ${paths.command}`);
  const note = earlierCopyNote(system, program);
  if (note !== undefined) report(`note: ${note}`);
  retire(isSameInode(loaded.file, paths.config) ? undefined : loaded.file, plan.moves, report);
  for (const file of plan.exposedPasswords) {
    report(
      `warning: a copy of ${paths.state} would include the key's password; ` +
        `copy ${file} to ${dirname(paths.config)} with cp -p, update key_password_file, restart, and delete the original`,
    );
  }
  if (hasSystemd(system)) mustRun(system, 'systemctl', 'daemon-reload');
  else report('systemd is not running here, so the unit was not loaded');
}

/** `text`: the config file to install; undefined if it is in place already. */
function requireFreeDestination(
  system: System,
  { loaded, isForced }: Installation,
  text?: string,
): void {
  const { config, unit } = servicePaths(system);
  if (text !== undefined && existsSync(config) && readIfPresent(config) !== bytesOf(text)) {
    throw new OperatorError({
      problem: `${config} already exists, and ${loaded.file} would replace it`,
      fix: 'to update that installation, run',
      command: `akamu service install --config ${shellWord(config)}`,
    });
  }
  if (isForced || (readIfPresent(unit) ?? MARKER).startsWith(MARKER)) return;
  throw new OperatorError({
    problem: `${unit} was not written by this command`,
    fix: 'use --force to replace it',
  });
}

/** A running node would keep writing to the database that is being moved. */
async function requireStopped(config: Config): Promise<void> {
  // Only TCP listeners are tried: the directory of a socket may not exist before the service does.
  const tcp = (text: string) => (parseListenAddress(text)?.kind === 'tcp' ? text : '127.0.0.1:0');
  const admin = { ...config.admin, listenAddr: tcp(config.admin.listenAddr) };
  const caListenAddr = config.caListenAddr && tcp(config.caListenAddr);
  try {
    await requireFree({ ...config, listenAddr: tcp(config.listenAddr), caListenAddr, admin });
  } catch (error) {
    throw new OperatorError(
      withAdvice(explainError(error), {
        fix: 'if this node is running, stop it first',
      }),
    );
  }
}

/** Returns whether the user is new. */
export function createUser(system: System): boolean {
  const exists = (table: string) => system.run('getent', table, SERVICE_USER) === undefined;
  if (!exists('group')) mustRun(system, 'groupadd', '--system', SERVICE_USER);
  if (exists('passwd')) return false;
  const home = ['--home-dir', servicePaths(system).state, '--no-create-home'];
  const rest = ['--gid', SERVICE_USER, '--shell', '/usr/sbin/nologin', SERVICE_USER];
  mustRun(system, 'useradd', '--system', ...home, ...rest);
  return true;
}

/**
 * Checks the files that stay outside the state directory, and returns the directories that the
 * service writes to. Other programs may share them, so only new directories are handed over.
 */
function grantAccess(
  system: System,
  outside: readonly FileSetting[],
  { listenAddr, admin }: Config,
): readonly string[] {
  const writable = new Set<string>();
  const needs: [test: '-r' | '-w', path: string][] = [];
  for (const setting of outside) {
    const { path, file, use } = setting;
    // The root key may be offline, or out of the service's reach on purpose.
    if (path.at(-1) === 'root_key_file' || isCredential(file)) continue;
    const isWritten =
      use === 'output' || isDirectorySetting(path) || (use === 'state' && path[0] === 'database');
    const exists = existsSync(file);
    if (exists || (use === 'input' && !isNextKeySetting(path)))
      needs.push([isWritten ? '-w' : '-r', file]);
    const isCreated = use === 'state' && !exists && path.at(-1) !== 'root_cert_file';
    if (isWritten || isCreated || isLogKey(setting))
      writable.add(isDirectorySetting(path) ? file : dirname(file));
  }
  for (const socket of [listenAddr, admin.listenAddr].map(parseListenAddress)) {
    const isOutside = socket?.kind === 'unix' && !isWithin('/run/akamu', socket.path);
    if (isOutside) writable.add(dirname(socket.path));
  }
  for (const directory of writable) {
    needs.push(['-w', directory]);
    if (existsSync(directory)) continue;
    makeDirectory(directory);
    chmodSync(directory, 0o750);
    mustRun(system, 'chown', ownerOf(system), directory);
    makeDurable(directory);
  }
  const denied = needs.filter((need) => runAsService(system, 'test', ...need) !== undefined);
  if (denied.length === 0) return [...writable];
  const lines = denied.flatMap(([test, path]) => [
    `  ${test === '-r' ? 'read' : 'write to'} ${path}`,
    `    ${accessAdvice(system, path, test === '-r' ? 'read' : 'write')}`,
  ]);
  const { user } = InstalledService.planned(system);
  throw new OperatorError(
    `the service would not start, because the user ${user} cannot:\n${lines.join('\n')}`,
  );
}

/** Other programs may use a directory too, so only the operator can decide about one. */
function accessAdvice(system: System, path: string, use: FileUse): string {
  if (!isReachable(system, path) || !statSync(path).isFile())
    return `to see the permissions, run: namei -l ${shellWord(path)}`;
  const user = serviceUser(InstalledService.planned(system));
  return adviceText(permissionAdvice(path, use, user));
}

/** Returns the directory, with its links resolved unless its volume has failed. */
async function grantJournalAccess(
  system: System,
  setting: FileSetting,
  { loaded: { config }, report }: Installation,
): Promise<string> {
  const failure = await volumeFailure(config);
  if (failure !== undefined) {
    report(`did not check access to the journal: ${failure}`);
    return setting.file;
  }
  grantAccess(system, [setting], config);
  return realpathSync(setting.file);
}

/** The service can read its config file but not change it. */
function installConfig(
  system: System,
  program: Program,
  { text, changes }: Relocation,
  { loaded, report }: Installation,
): void {
  const { config: file } = servicePaths(system);
  // NAME.new could be the operator's draft.
  const trial = `${file}.${process.pid}.trial`;
  try {
    replaceFiles({ path: trial, content: text, becomesPrivate: true });
    shareReadOnly(system, trial);
    // Variables and systemd's credentials exist only while the service runs.
    const needsService = loaded.config.externalSecrets.some(({ source }) => {
      return 'env' in source || isCredential(source.file);
    });
    // A revoked or expired CA has to start before it can be repaired.
    const check = [
      join(program.package, MAIN),
      'config',
      'check',
      '--start-only',
      '--config',
      trial,
    ];
    const failure = needsService ? undefined : runAsService(system, program.node, ...check);
    if (failure !== undefined) {
      // Indented lines are never wrapped, which is right for an excerpt but not for a fix.
      const output = failure.replaceAll(trial, file).replace(/^ +(?=fix: )/gm, '');
      throw new OperatorError(`the service would not start:\n${output.replace(/^ /gm, '  ')}`);
    }
    keepOriginal({ ...loaded, changes, report }, file);
    if (isReachable(system, file)) replaceFiles({ path: file, content: text });
    else renameSync(trial, file);
    shareReadOnly(system, file);
  } finally {
    rmSync(trial, { force: true });
  }
}

/** False if the file is missing, or is a link that the service could not follow. */
function isReachable(system: System, file: string): boolean {
  if (!existsSync(file)) return false;
  const target = realpathSync(file);
  return (
    !isHidden(system, target) && runAsService(system, 'test', '-x', dirname(target)) === undefined
  );
}

function shareReadOnly(system: System, path: string): void {
  mustRun(system, 'chown', `root:${InstalledService.planned(system).group}`, path);
  chmodSync(path, statSync(path).isDirectory() ? 0o750 : 0o640);
  // With an ACL, chmod has set only the mask. If setfacl is missing, the group may have access anyway.
  if (hasAcl(realpathSync(path))) system.run('setfacl', '-n', '-m', 'g::rX', path);
  makeDurable(path);
}

function ownerOf(system: System): string {
  const { user, group } = InstalledService.planned(system);
  return `${user}:${group}`;
}

function requireUser(system: System): void {
  const { user } = InstalledService.planned(system);
  if (user === SERVICE_USER || system.run('id', user) === undefined) return;
  throw new OperatorError({
    problem: `a drop-in in ${servicePaths(system).unit}.d names the user ${user}, which does not exist`,
    fix: 'create that user, or delete the User= line',
  });
}

/** Puts `akamu` on the PATH, unless a package manager has. Returns whether it did. */
function installCommand(system: System, program: Program): boolean {
  const { command } = servicePaths(system);
  const present = lstatSync(command, { throwIfNoEntry: false });
  const isOurs = present?.isFile()
    ? readIfPresent(command)!.includes(MARKER)
    : linkMissesNode(system, program);
  if (!isOurs && (present || existsSync(join(system.root, 'usr/bin/akamu')))) return false;
  const words = [program.node, join(program.package, MAIN)].map(shellWord).join(' ');
  installFile(command, `#!/bin/sh\n${MARKER}\nexec ${words} "$@"\n`, 0o755);
  return true;
}

/** A second copy of the database could be started by mistake, with the same node identity. */
function retire(
  config: string | undefined,
  moves: readonly Move[],
  report: Installation['report'],
): void {
  if (config !== undefined) {
    renameSync(config, `${config}.installed`);
    makeDurable(dirname(config));
    report(`renamed ${config} to ${config}.installed, which you can delete`);
  }
  for (const { from, to, keepsOriginal, certificates, isPassword } of moves) {
    try {
      if (!keepsOriginal) rmSync(from);
    } catch (error) {
      report(
        `warning: copied ${from} to ${to}, but cannot delete the original (${errorCode(error)}); delete it yourself`,
      );
      continue;
    }
    if (!keepsOriginal) makeDurable(dirname(from));
    const what = certificates === undefined ? from : `only the certificates in ${from}`;
    report(`${keepsOriginal ? 'copied' : 'moved'} ${what} to ${to}`);
    if (isPassword) report('note: delete the original password file, unless you still need it');
  }
}
