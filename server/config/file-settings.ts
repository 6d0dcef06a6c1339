// Lists the files that a configuration refers to, for commands that move a node or copy it to
// another host. Invariant: the list follows the schema, so a new path setting is included.

import { resolve } from 'node:path';
import { parseDatabaseUrl } from '../../io/address.ts';
import { isTokenUri } from '../../io/pki/signer/token-uri.ts';
import type { Config } from './config.ts';
import type { Path } from './locate.ts';
import { type Fields, fieldName, isSection, type SettingTable } from './setting/setting.ts';
import type { Violation } from './violation.ts';

export interface FileSetting {
  readonly path: Path;
  /** As configured, so possibly relative to the working directory. */
  readonly file: string;
  /** The server creates and owns `state`, only reads `input`, and only writes `output`. */
  readonly use: 'state' | 'input' | 'output';
}

export type FileWarning = Omit<Violation, 'paths'>;

/** Reads some of those files as the server would. */
export interface FileCheck {
  readonly settings: readonly (readonly [path: Path, file: string])[];
  /** Returns warnings, and throws if a file is unusable. */
  readonly run: () => readonly FileWarning[] | undefined;
}

/** Includes defaults, secret files, and the SQLite database, whose setting is a URL. */
export function fileSettings(config: Config): readonly FileSetting[] {
  const database = parseDatabaseUrl(config.database.url);
  const secrets = config.externalSecrets.flatMap(({ path, source }): FileSetting[] => {
    return 'file' in source ? [{ path: [...path, 'file'], file: source.file, use: 'input' }] : [];
  });
  const found = [...inSection(config.schema.keys, config as unknown as Fields, []), ...secrets];
  if (database?.kind !== 'sqlite') return found;
  return [{ path: ['database', 'url'], file: database.path, use: 'state' }, ...found];
}

/** Whether a setting names a directory, in which the server creates files. */
export function isDirectorySetting(path: Path): boolean {
  return String(path.at(-1)).endsWith('_dir');
}

/** Whether a setting names files from which only certificates are read. */
export function isCertificateSetting(path: Path): boolean {
  return /(?:cert_file|cert_pem|ca_files|_roots)$/.test(
    path.findLast((part) => typeof part === 'string') ?? '',
  );
}

/** Whether only such settings name this file, so that the node needs no key from it. */
export function isCertificateFile(config: Config, file: string, directory = '.'): boolean {
  const settings = fileSettings(config).filter(
    (each) => resolve(directory, each.file) === resolve(directory, file),
  );
  return settings.length > 0 && settings.every(({ path }) => isCertificateSetting(path));
}

function inSection(keys: SettingTable, fields: Fields, parent: Path): readonly FileSetting[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    const isPath = 'format' in setting && ['path', 'key-location'].includes(setting.format);
    if (!isPath && !isSection(setting)) return [];
    return entriesOf(fields[fieldName(key)], [...parent, key]).flatMap(([path, value]) => {
      if (isSection(setting)) return inSection(setting.keys, value as Fields, path);
      if (isTokenUri(value as string)) return [];
      const use = (setting.type === 'text' && setting.use) || 'input';
      return [{ path, file: value as string, use }];
    });
  });
}

function entriesOf(value: unknown, path: Path): readonly (readonly [Path, unknown])[] {
  if (value === undefined) return [];
  if (!(value instanceof Map) && !Array.isArray(value)) return [[path, value]];
  return [...value.entries()].map(([key, each]) => [[...path, key], each]);
}
