// Lists the files that a server must read or write, and the directories that it creates files in.
// Invariant: a file that the server does not use, such as an offline root key, is not listed. Nor is
// the journal, without which it still starts.

import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorCode } from '../../../core/lib/errors.ts';
import { isServer, parseDatabaseUrl, parseListenAddress } from '../../../io/address.ts';
import { isTokenUri, parseTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { SYSTEM_ROOTS } from '../../../io/store/database-url.ts';
import type { Config } from '../../config/config.ts';
import { type FileSetting, fileSettings, isDirectorySetting } from '../../config/file-settings.ts';
import type { Path } from '../../config/locate.ts';
import { clusterSecretFile, isJournalSetting, isNextKeySetting } from '../ca/settings/cas.ts';
import { logKeyFile } from '../issuance-log/settings.ts';
import { votesFile } from '../issuance-log/vote-file.ts';

export interface Access {
  /** The setting that requires it. */
  readonly path: Path;
  readonly file: string;
  /** `create`: write to a directory, which the server makes if it is missing. */
  readonly mode: 'read' | 'write' | 'create';
}

export function requiredAccess(config: Config): readonly Access[] {
  return [
    ...fileSettings(config).flatMap((setting) => settingAccess(config, setting)),
    ...ifPresent(['server', 'cluster_secret_file'], clusterSecretFile(config), 'read'),
    ...logAccess(config),
    ...tokenAccess(config),
    ...databaseTlsAccess(config),
    ...socketAccess(config),
  ];
}

/** False for a file in a directory that this user cannot enter. */
export function isMissing(file: string): boolean {
  try {
    statSync(file);
    return false;
  } catch (error) {
    return errorCode(error) === 'ENOENT';
  }
}

function ifPresent(path: Path, file: string | undefined, mode: Access['mode']): readonly Access[] {
  return file === undefined || isMissing(file) ? [] : [{ path, file, mode }];
}

function settingAccess(config: Config, { path, file, use }: FileSetting): readonly Access[] {
  const [section, index] = path;
  const key = path.at(-1);
  const read: Access = { path, file, mode: 'read' };
  const create: Access = { path, file: dirname(file), mode: 'create' };
  if (section === 'mtc' && !config.mtc.enabled) return [];
  if (isNextKeySetting(path) || section === 'tokens') return ifPresent(path, file, 'read');
  if (use === 'input') return [read];
  if (isJournalSetting(path)) return [];
  if (isDirectorySetting(path)) return [{ ...create, file }];
  if (use === 'output')
    return [{ path, file: isMissing(file) ? dirname(file) : file, mode: 'write' }];
  if (section === 'database') {
    const ends = ['', '-wal', '-shm', '.lock'];
    return [create, ...ends.flatMap((end) => ifPresent(path, file + end, 'write'))];
  }
  const ca = section === 'ca' ? config.ca[Number(index)] : undefined;
  // Whether the CA has yet to be created, or else the node to start.
  const isNew = isMissing(ca?.certFile ?? clusterSecretFile(config));
  // The root key and the first operator's files may be taken away later.
  if (!isNew && (key === 'root_key_file' || section === 'admin')) return [];
  if (!isMissing(file)) return [read];
  return isNew || section !== 'ca' ? [create] : [];
}

function logAccess(config: Config): readonly Access[] {
  if (!config.mtc.enabled) return [];
  const path = ['mtc', 'enabled'];
  const key = logKeyFile(config);
  return [
    { path, file: dirname(key), mode: 'create' },
    ...[key, votesFile(dirname(key))].flatMap((file) => ifPresent(path, file, 'read')),
  ];
}

function tokenAccess({ ca }: Config): readonly Access[] {
  return ca.flatMap(({ keyFile, nextKeyFiles }, index) => {
    return [keyFile, ...nextKeyFiles].filter(isTokenUri).flatMap((location) => {
      const uri = parseTokenUri(location);
      const path = ['ca', index, location === keyFile ? 'key_file' : 'next_key_files'];
      return 'message' in uri ? [] : readAll(path, [uri.modulePath, uri.pinFile]);
    });
  });
}

function databaseTlsAccess({ database }: Config): readonly Access[] {
  const target = parseDatabaseUrl(database.url);
  if (!isServer(target)) return [];
  const files = [target.caFile, target.certFile, target.keyFile];
  return readAll(
    ['database', 'url'],
    files.filter((file) => file !== SYSTEM_ROOTS),
  );
}

function readAll(path: Path, files: readonly (string | undefined)[]): readonly Access[] {
  return files.flatMap((file) => (file === undefined ? [] : [{ path, file, mode: 'read' }]));
}

function socketAccess({ listenAddr, caListenAddr, admin, gossip }: Config): readonly Access[] {
  const listeners = [
    [['listen_addr'], listenAddr],
    [['ca_listen_addr'], caListenAddr],
    [['admin', 'listen_addr'], admin.listenAddr],
    [['gossip', 'listen_addr'], gossip?.listenAddr],
  ] as const;
  return listeners.flatMap(([path, text = '']) => {
    const address = parseListenAddress(text);
    return address?.kind === 'unix' ? [{ path, file: dirname(address.path), mode: 'write' }] : [];
  });
}
