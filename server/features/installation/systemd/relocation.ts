// Plans where a node's files live once it is a service. Files with relative paths, and files that
// the service cannot see, go to its state directory; the others stay where the operator put them.
// A key's password goes to /etc instead, to keep it out of copies of the data.
// Invariant: planning changes nothing, and fails if a file would be overwritten.

import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  copyFileSync,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { readIfPresent } from '../../../../io/files/durable-files.ts';
import { isSameEntry, realPathOf } from '../../../../io/files/links.ts';
import { syncDirectory, syncInode } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { certificatesOnly } from '../../../../io/pki/credentials.ts';
import { type Change, withSettings } from '../../../config/edit.ts';
import {
  type FileSetting,
  fileSettings,
  isCertificateFile,
  isDirectorySetting,
} from '../../../config/file-settings.ts';
import type { LoadedConfig } from '../../../config/load.ts';
import { indexToml } from '../../../config/locate.ts';
import { JOURNAL_FILE_NAME, LOSS_FILE_NAME } from '../../../node/journal/sources.ts';
import { PENDING_EXPORTS_NAME } from '../../ca/key-export.ts';
import { MARKER_FILE_NAME } from '../../ca/marker.ts';
import { isNextKeySetting, SECRET_FILE_NAME } from '../../ca/settings/cas.ts';
import { logFilesIn } from '../../issuance-log/files.ts';
import { isHidden, isWithin, makeDirectory, type System, servicePaths } from './system.ts';

export interface Move {
  readonly from: string;
  readonly to: string;
  /** Other programs may need an input, such as a TLS certificate, so its original stays. */
  readonly keepsOriginal: boolean;
  /** What to write instead, if a certificate file also holds a key. That key stays in the original. */
  readonly certificates: string | undefined;
  readonly isPassword: boolean;
}

export interface Relocation {
  /** The config file with absolute paths, so that commands work in any directory. */
  readonly text: string;
  readonly changes: readonly Change[];
  readonly moves: readonly Move[];
  /** The settings whose files stay outside the state directory, with absolute paths. */
  readonly outside: readonly FileSetting[];
  /** Passwords that were in the state directory already. A running node may need them there. */
  readonly exposedPasswords: ReadonlySet<string>;
}

/** `directory` is the one in which the node has run so far. */
export function planRelocation(
  system: System,
  loaded: LoadedConfig,
  directory: string,
): Relocation {
  const { state, config } = servicePaths(system);
  const written = indexToml(loaded.text);
  const changes: Change[] = [];
  const moves = new Map<string, Move>();
  const outside: FileSetting[] = [];
  const exposedPasswords = new Set<string>();
  for (const setting of fileSettings(loaded.config)) {
    const { path, file, use } = setting;
    const from = resolve(directory, file);
    const stays = isWithin(state, from) || (isAbsolute(file) && !isHidden(system, from));
    const below = isWithin(directory, from) ? relative(directory, from) : join('imported', from);
    const isPassword = path.at(-1) === 'key_password_file';
    const moved = () =>
      isPassword ? passwordPath(system, from, below, moves.values()) : join(state, below);
    const to = stays ? from : moved();
    if (isPassword && isWithin(realPathOf(state), realPathOf(from)))
      exposedPasswords.add(realPathOf(from));
    if (to === from && !isWithin(state, to)) outside.push({ ...setting, file: to });
    // The root's files follow the other two unless they are set.
    const isDerived = String(path.at(-1)).startsWith('root_') && written.find(path) === undefined;
    const isDatabase = path.join('.') === 'database.url';
    if (to !== file && !isDerived) changes.push([path, isDatabase ? `sqlite://${to}` : to]);
    if (to === from || isOfflineRootKey(setting, from)) continue;
    const isInput = use === 'input' && !isNextKeySetting(path);
    if (isInput && !existsSync(from)) {
      throw new OperatorError(`${path.join('.')} refers to ${from}, which does not exist`);
    }
    const journals = journalsIn(setting, from);
    const targets = withCompanions(setting, to, journals);
    // SQLite keeps its write-ahead log next to a link's target.
    const sources = withCompanions(setting, isDatabase ? realPathOf(from) : from, journals);
    for (const [index, source] of sources.entries()) {
      if (isSameEntry(source, targets[index]!)) continue;
      const isFile = statSync(source, { throwIfNoEntry: false })?.isFile();
      const isCertificate = isFile && isCertificateFile(loaded.config, source, directory);
      const certificates = isCertificate ? withoutKeys(source) : undefined;
      const keepsOriginal = isInput || certificates !== undefined;
      const move = { from: source, to: targets[index]!, keepsOriginal, certificates, isPassword };
      requireFreeDestination(move, config);
      if (isFile) moves.set(source, move);
    }
  }
  requireDistinctDestinations(moves.values());
  return {
    text: withSettings(loaded.text, changes),
    changes,
    moves: [...moves.values()],
    outside,
    exposedPasswords,
  };
}

/** The path that the manual gives, unless another password has it. Then one next to the config file. */
function passwordPath(system: System, from: string, below: string, moves: Iterable<Move>): string {
  const { password, config } = servicePaths(system);
  const holder = [...moves].find(({ to }) => to === password)?.from ?? password;
  const isFree = lstatSync(holder, { throwIfNoEntry: false }) === undefined;
  if (isFree || readIfPresent(holder) === readIfPresent(from)) return password;
  return join(dirname(config), below.replaceAll('/', '-'));
}

/** For a config file that was put in place by hand, whose relative paths now lead elsewhere. */
export function requireNothingLeftBehind(system: System, { config }: LoadedConfig): void {
  const { state } = servicePaths(system);
  const files = fileSettings(config).flatMap(({ file, use }) =>
    use === 'state' && !isAbsolute(file) ? file : [],
  );
  const left = files.find((file) => existsSync(file));
  if (left === undefined || files.some((file) => existsSync(join(state, file)))) return;
  throw new OperatorError({
    problem: `the service would start without ${resolve(left)}`,
    fix: `move the node's data to ${state}, or run this in another directory to start an empty node`,
  });
}

/** Durably copies the files to their new places. The originals stay until the service is whole. */
export function copyFiles(moves: readonly Move[]): void {
  for (const { from, to, certificates } of moves) {
    makeDirectory(dirname(to), 0o700);
    // NAME.new could be the operator's draft.
    const temporary = join(dirname(to), '.akamu-copy');
    rmSync(temporary, { force: true });
    if (certificates === undefined) copyFileSync(from, temporary);
    else writeFileSync(temporary, certificates);
    chmodSync(temporary, 0o600);
    syncInode(temporary);
    renameSync(temporary, to);
    syncDirectory(dirname(to));
  }
}

/** The file, and those that the server keeps next to it without a setting. */
function withCompanions(
  { path, use }: FileSetting,
  file: string,
  journals: readonly string[],
): readonly string[] {
  if (use !== 'state') return [file];
  // After a crash, the write-ahead log holds the latest commits.
  if (path[0] === 'database') return [file, `${file}-wal`];
  if (isDirectorySetting(path)) return journals.map((name) => join(file, name));
  const folder = dirname(file);
  const besideSecret = [PENDING_EXPORTS_NAME, ...journals].map((name) => join(folder, name));
  if (path.at(-1) === 'cluster_secret_file') return [file, ...besideSecret];
  // With a key in a token, they are next to the certificate.
  if (path.at(-1) !== 'key_file' && path.at(-1) !== 'cert_file') return [file];
  return [file, join(folder, SECRET_FILE_NAME), ...besideSecret, ...logFilesIn(folder)];
}

/** The names of the journals, and of an earlier release's marker, in a directory or next to a file. */
function journalsIn({ path, use }: FileSetting, file: string): readonly string[] {
  const folder = isDirectorySetting(path) ? file : dirname(file);
  const names = use === 'state' && existsSync(folder) ? readdirSync(folder) : [];
  return names.filter(
    (name) =>
      JOURNAL_FILE_NAME.test(name) || LOSS_FILE_NAME.test(name) || MARKER_FILE_NAME.test(name),
  );
}

/** A link may lead to removable media, from which the root key must not be copied. */
function isOfflineRootKey({ path }: FileSetting, file: string): boolean {
  return path.at(-1) === 'root_key_file' && existsSync(file) && lstatSync(file).isSymbolicLink();
}

/** The certificates in a file; undefined if it holds nothing else. */
function withoutKeys(file: string): string | undefined {
  const content = readIfPresent(file)!;
  const certificates = certificatesOnly(file, content);
  return certificates === content ? undefined : certificates;
}

function requireFreeDestination({ from, to, certificates }: Move, config: string): void {
  if (!statSync(to, { throwIfNoEntry: false })?.isFile()) return;
  // An interrupted installation can be repeated.
  if (certificates !== undefined && certificates === readIfPresent(to)) return;
  if (!existsSync(from)) {
    throw new OperatorError({
      problem: `${to} already exists`,
      fix:
        `if you moved this node's data there, move the config file to ${config} too; if the ` +
        'data belongs to another installation, move that data away',
    });
  }
  if (digestOf(from) === digestOf(to)) return;
  throw new OperatorError({
    problem: `${to} already exists and belongs to another installation`,
    fix: 'a host has only one akamu service; if the other installation is no longer in use, move its files away',
  });
}

function requireDistinctDestinations(moves: Iterable<Move>): void {
  const sources = new Map<string, string>();
  for (const { from, to, isPassword } of moves) {
    const other = sources.get(to);
    // An invitation has a copy of the password for each CA.
    if (other !== undefined && !(isPassword && digestOf(other) === digestOf(from)))
      throw new OperatorError({
        problem: `${other} and ${from} would both become ${to}`,
        fix: 'rename one of them',
      });
    sources.set(to, from);
  }
}

function digestOf(file: string): string {
  const digest = createHash('sha256');
  const buffer = Buffer.alloc(1 << 20);
  const handle = openSync(file, 'r');
  try {
    for (let length = readSync(handle, buffer); length > 0; length = readSync(handle, buffer)) {
      digest.update(buffer.subarray(0, length));
    }
    return digest.digest('hex');
  } finally {
    closeSync(handle);
  }
}
