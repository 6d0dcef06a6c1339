// Finds the private keys, passwords and other secret files of a node that other users can read.
// Invariant: only a file's own mode counts, as for ssh: a directory's is easily lost in a move.

import type { Stats } from 'node:fs';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { isSameInode } from '../../../io/files/links.ts';
import {
  isSystemGroup,
  permissionAdvice,
  type ServerUser,
} from '../../../io/files/permission-advice.ts';
import { isTokenUri, parseTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Config } from '../../config/config.ts';
import { fileSettings } from '../../config/file-settings.ts';
import type { Path } from '../../config/locate.ts';
import { type Check, check } from '../../health/check.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { logKeyFile } from '../issuance-log/settings.ts';
import { requiredAccess } from './required-access.ts';
import { processUser } from './server-user.ts';
import { isCredential, statIfVisible } from './systemd/system.ts';

interface SecretFile {
  /** The setting that names it. */
  readonly path: Path;
  readonly file: string;
}

export interface ReadableSecret extends SecretFile {
  readonly fix: string;
  /** Takes the access away, but not from the server. */
  readonly command: string;
}

const GROUP_READ = 0o040;
const WORLD_READ = 0o004;
/** `file` is that of `{ file = "PATH" }`, which any secret setting accepts. */
const SECRET_SETTING = /^(?:file|\w*key_files?|key_password_file)$/;

export function readableSecretCheck(): Check {
  const server = processUser();
  // Finding the files takes a walk through all settings, which only a reload makes necessary.
  let known: { readonly config: Config; readonly files: readonly SecretFile[] } | undefined;
  return check({
    finds: {
      'secret-readable': {
        severity: 'warning',
        scope: 'node',
        doc:
          'Other users of the host can read a private key, a password or the cluster secret. Run ' +
          "the command shown, which keeps the server's access. For a file in another service's " +
          'group, it uses `setfacl`, from the `acl` package.',
      },
    },
    run: ({ config, self }) => {
      if (known?.config !== config) known = { config, files: secretFiles(config) };
      return readableSecrets(config, server, known.files).map(({ file, fix, command }) => ({
        code: 'secret-readable',
        subject: file,
        message: `Other users on ${self.name} can read the secret in ${file}`,
        fix: `in a container, mount it with mode 0440. Otherwise, ${fix}`,
        command,
      }));
    },
  });
}

export function readableSecrets(
  config: Config,
  server: ServerUser | undefined,
  files: readonly SecretFile[] = secretFiles(config),
): readonly ReadableSecret[] {
  // Windows has access control lists, and reports a made-up mode.
  if (process.platform === 'win32') return [];
  return files.flatMap((secret) => {
    const stats = isCredential(secret.file) ? undefined : statIfVisible(secret.file);
    if (!stats?.isFile() || !isExposed(stats, server?.gids)) return [];
    const use = isIdleRootKey(config, secret) ? 'unused secret' : 'secret';
    if (use === 'secret' && belongsToOtherService(stats, server)) return [];
    return { ...secret, ...permissionAdvice(secret.file, use, server) };
  });
}

/** Each file once. */
function secretFiles(config: Config): readonly SecretFile[] {
  const named = fileSettings(config).filter(({ path }) => {
    return SECRET_SETTING.test(path.findLast((part) => typeof part === 'string') ?? '');
  });
  const database = parseDatabaseUrl(config.database.url);
  const clientKey = database && 'keyFile' in database ? database.keyFile : undefined;
  const all = [
    { path: ['server', 'cluster_secret_file'], file: clusterSecretFile(config) },
    { path: ['mtc', 'enabled'], file: logKeyFile(config) },
    ...(clientKey === undefined ? [] : [{ path: ['database', 'url'], file: clientKey }]),
    ...pinFiles(config),
    ...named,
  ];
  return [...new Map(all.map((each) => [each.file, each])).values()];
}

function pinFiles({ ca }: Config): readonly SecretFile[] {
  return ca.flatMap(({ keyFile, rootKeyFile, nextKeyFiles }, index) => {
    return [keyFile, rootKeyFile, ...nextKeyFiles].filter(isTokenUri).flatMap((location) => {
      const uri = parseTokenUri(location);
      const file = 'message' in uri ? undefined : uri.pinFile;
      return file === undefined ? [] : { path: ['ca', index], file };
    });
  });
}

/**
 * The server's groups may read, because that is how a service or a Kubernetes pod gets at a file that
 * root owns. If they are unknown, any group may.
 */
function isExposed(stats: Stats, gids: readonly number[] | undefined): boolean {
  const isForeignGroup = gids?.includes(stats.gid) === false;
  return (stats.mode & (isForeignGroup ? GROUP_READ | WORLD_READ : WORLD_READ)) !== 0;
}

/** Such as a key of `root:ssl-cert` with mode 0640, which the server reads through an ACL. */
function belongsToOtherService({ uid, gid, mode }: Stats, server: ServerUser | undefined): boolean {
  return uid !== server?.uid && isSystemGroup(gid) && (mode & WORLD_READ) === 0;
}

function isIdleRootKey(config: Config, { path, file }: SecretFile): boolean {
  if (path.at(-1) !== 'root_key_file') return false;
  return !requiredAccess(config).some((needed) => isSameInode(needed.file, file));
}
