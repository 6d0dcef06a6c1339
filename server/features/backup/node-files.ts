// The encrypted part of a backup: the CA files, the config file and the other files that it names.
// Invariant: it never holds the key password, an operator's key or the issuance log's votes. Names
// start with a CA's ID, `.log/` or `.cluster/`.

import { randomBytes, scryptSync } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Explained, explainError, withContext } from '../../../core/lib/explanation.ts';
import { isServer, parseDatabaseUrl } from '../../../io/address.ts';
import { type NewFile, readIfPresent } from '../../../io/files/durable-files.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { certificatesOnly } from '../../../io/pki/credentials.ts';
import { seal, unseal } from '../../../io/pki/crypto/sealing.ts';
import { encryptedKeyText } from '../../../io/pki/signer/key-file.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import { encryptedSecretText, portableSecretFile } from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import { fileSettings, isCertificateFile } from '../../config/file-settings.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { pendingExportsFile } from '../ca/key-export.ts';
import { clusterSecretFile, isJournalSetting } from '../ca/settings/cas.ts';
import { isCredential, type System, servicePaths } from '../installation/systemd/system.ts';
import { logKeyFile } from '../issuance-log/settings.ts';
import { type SavedPermissions, savePermissions } from './saved-permissions.ts';

/** RFC 7914: 128 MiB and some tenths of a second for each guess. */
const SCRYPT = { N: 131_072, r: 8, p: 1, maxmem: 268_435_456 } as const;
const SALT_BYTES = 16;
const CONTEXT = 'files of certificate authorities';
const PRIVATE = 0o600;
const PUBLIC = 0o644;

/** No CA can have these ids. */
const LOG_KEY = '.log/key';
const SECRET = '.cluster/secret';
const INSTALLATION = '.cluster/installation';

/** How the node was set up. Backups of earlier releases have none of it. */
interface Installation {
  /** Absent in trial mode. */
  readonly config?: { readonly file: string; readonly text: string };
  readonly isService?: boolean;
  readonly permissions?: SavedPermissions;
}

export interface SavedFiles extends Installation {
  /** By name, with one character for each byte. */
  readonly contents: ReadonlyMap<string, string>;
}

export type Passphrase = { readonly text: string; readonly file: string };

interface NodeFile {
  /** Its name in the backup. Unless that contains the path, the file can be restored elsewhere. */
  readonly name: string;
  readonly path: string;
  readonly mode: number;
  /** Applies the configured password, which the backup may predate. */
  readonly encrypt?: (content: string) => string;
  /** It may have been rotated or renewed since the backup, so an existing file is kept. */
  readonly mayDiffer?: true;
}

export function sealFiles(
  system: System,
  { config, file, text }: LoadedConfig,
  passphrase: string,
  warn: (warning: Explained) => void,
): Uint8Array {
  const read = (path: string): string | undefined => {
    const content = readIfPresent(path);
    const copy = content && contentToCopy(config, path, content);
    if (copy !== content)
      warn({
        problem: `the backup has only the certificates in ${path}`,
        fix: 'keep a separate copy of any key in it',
      });
    return copy;
  };
  const entries = caFiles(config).map(({ name, path }) => {
    return [name, name === SECRET ? portableSecretFile(path, config.ca) : read(path)];
  });
  for (const { name, path } of otherFiles(config)) {
    try {
      if (statSync(path).isFile()) entries.push([name, read(path)]);
    } catch (error) {
      warn(withContext(`${path} is not in the backup`, explainError(error)));
    }
  }
  if (config.mtc.enabled && !existsSync(logKeyFile(config))) {
    warn(`${logKeyFile(config)} is missing, so this backup cannot restore the issuance log`);
  }
  const service = servicePaths(system);
  const installation: Installation = {
    ...(file !== undefined && { config: { file, text } }),
    isService: file !== undefined && resolve(file) === service.config && existsSync(service.unit),
    permissions: savePermissions(system, [
      ...allFiles(config).map(({ path }) => path),
      ...fileSettings(config).flatMap((each) => (isJournalSetting(each.path) ? [] : each.file)),
      ...(file === undefined ? [] : [file]),
    ]),
  };
  entries.push([INSTALLATION, JSON.stringify(installation)]);
  const present = entries.filter(([, content]) => content !== undefined);
  const salt = randomBytes(SALT_BYTES);
  const box = seal(keyOf(passphrase, salt), CONTEXT, Buffer.from(JSON.stringify(present)));
  return Buffer.concat([salt, box]);
}

export function unsealFiles({ file, sealed }: Backup, passphrase: Passphrase): SavedFiles {
  if (sealed === undefined) throw new OperatorError(`${file} contains no CA files`);
  const key = keyOf(passphrase.text, sealed.subarray(0, SALT_BYTES));
  const content = unseal(key, CONTEXT, sealed.subarray(SALT_BYTES));
  if (content === undefined)
    throw new OperatorError({
      problem: `the passphrase in ${passphrase.file} is wrong for ${file}`,
      fix: 'use the one given to akamu backup --ca-files',
    });
  const contents = new Map<string, string>(JSON.parse(Buffer.from(content).toString()));
  return { ...JSON.parse(contents.get(INSTALLATION) ?? '{}'), contents };
}

function keyOf(passphrase: string, salt: Uint8Array): Uint8Array {
  return scryptSync(passphrase.normalize('NFC'), salt, 32, SCRYPT);
}

/** The files to write. Throws if a different CA's files are in the way. */
export function missingFiles(config: Config, { contents }: SavedFiles): readonly NewFile[] {
  const wanted = allFiles(config);
  const unknown = [...contents.keys()].find((name) => {
    // A key that has moved into a token since the backup is not restored.
    return !wanted.some((file) => file.name.split('/')[0] === name.split('/')[0]);
  });
  if (unknown !== undefined) {
    const id = unknown.split('/')[0];
    throw new OperatorError(`the backup contains CA "${id}", which is not in the config file`);
  }
  return findMissing(config, wanted, contents);
}

/** The part of `missingFiles` that a database server's connection needs. */
export function missingCredentials(config: Config, { contents }: SavedFiles): readonly NewFile[] {
  const paths = databaseFiles(config);
  return findMissing(
    config,
    allFiles(config).filter(({ path }) => paths.includes(path)),
    contents,
  );
}

/** A certificate file is copied without any private key that it holds. */
function contentToCopy(config: Config, file: string, content: string): string {
  const isCertificate = isCertificateFile(config, file) && !databaseFiles(config).includes(file);
  return isCertificate ? certificatesOnly(file, content) : content;
}

function findMissing(
  config: Config,
  wanted: readonly NodeFile[],
  contents: SavedFiles['contents'],
): readonly NewFile[] {
  return wanted.flatMap(({ name, path, mode, encrypt, mayDiffer }) => {
    const saved = contents.get(name);
    if (saved === undefined) return [];
    const content = contentToCopy(config, path, saved);
    if (!existsSync(path)) return [{ path, content: encrypt?.(content) ?? content, mode }];
    if (mayDiffer || contentToCopy(config, path, readIfPresent(path)!) === content) return [];
    throw new OperatorError({
      problem: `${path} already exists with different contents`,
      fix: 'move it away',
    });
  });
}

/** Whether this is a key or the cluster secret, which must not be restored with a public mode. */
export function isCaSecret(config: Config, file: string): boolean {
  return caFiles(config).some(({ path, mode }) => path === file && mode === PRIVATE);
}

export function allFiles(config: Config): readonly NodeFile[] {
  return [...caFiles(config), ...otherFiles(config)];
}

function caFiles(config: Config): readonly NodeFile[] {
  const files = config.ca.flatMap((ca): readonly NodeFile[] => {
    const { id, keyFile, certFile, rootKeyFile, rootCertFile } = ca;
    const key = { mode: PRIVATE, encrypt: (content: string) => encryptedKeyText(content, ca) };
    const access = (file: string) =>
      [keyFile, rootKeyFile].includes(file) ? key : { mode: PUBLIC };
    return [
      { name: `${id}/key`, path: keyFile, ...key },
      { name: `${id}/cert`, path: certFile, ...access(certFile) },
      { name: `${id}/root-key`, path: rootKeyFile, ...key },
      { name: `${id}/root-cert`, path: rootCertFile, ...access(rootCertFile) },
      ...ca.nextKeyFiles.map((path) => ({ name: `${id}/next-key/${path}`, path, ...key })),
    ];
  });
  const encrypt = (content: string) => encryptedSecretText(content, config.ca);
  return [
    ...files.filter(({ path }) => !isTokenUri(path)),
    { name: LOG_KEY, path: logKeyFile(config), mode: PRIVATE },
    { name: SECRET, path: clusterSecretFile(config), mode: PRIVATE, encrypt, mayDiffer: true },
    {
      name: '.cluster/key-exports',
      path: pendingExportsFile(config),
      mode: PRIVATE,
      mayDiffer: true,
    },
  ];
}

/** Such as TLS certificates and secrets. They are restored only if the config has the same path. */
function otherFiles(config: Config): readonly NodeFile[] {
  const settings = fileSettings(config).filter(({ path, use }) => {
    return use === 'input' && path.at(-1) !== 'key_password_file';
  });
  const paths = new Set([...settings.map(({ file }) => file), ...databaseFiles(config)]);
  for (const { path } of caFiles(config)) paths.delete(path);
  return [...paths].flatMap((path) => {
    if (isCredential(path)) return [];
    return { name: `.cluster/file/${path}`, path, mode: PRIVATE, mayDiffer: true };
  });
}

/** The secrets of [database], and the TLS files in its URL. */
function databaseFiles(config: Config): readonly string[] {
  const secrets = fileSettings(config).filter(
    ({ path, use }) => path[0] === 'database' && use === 'input',
  );
  const target = parseDatabaseUrl(config.database.url);
  const inUrl = isServer(target) ? [target.caFile, target.certFile, target.keyFile] : [];
  return [...secrets.map(({ file }) => file), ...inUrl.filter((file) => file !== undefined)];
}
