// `akamu ca encrypt` and `akamu ca token`: protect the keys of an existing CA on this host.
// Invariant: everything is opened before anything is changed, and a key file is never deleted.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { replaceFiles, requireReplaceable } from '../../../io/files/replace.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { readCertificates } from '../../../io/pki/credentials.ts';
import { keyFileText, loadKeyFile, PasswordError } from '../../../io/pki/signer/key-file.ts';
import { keyName, withKeyName } from '../../../io/pki/signer/key-name.ts';
import { type KeyAccess, passwordFileOf, SET_PASSWORD } from '../../../io/pki/signer/password.ts';
import {
  importTokenKey,
  openTokenKey,
  type TokenKey,
  tokenAt,
} from '../../../io/pki/signer/token-key.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { CaKey } from '../../../io/pki/x509/keys.ts';
import { shellWord } from '../../../io/printable.ts';
import { caPaths } from '../../ca/config.ts';
import {
  firstSecret,
  readSecretFile,
  writeSecretFile,
} from '../../ca/files/cluster-secret-file.ts';
import { createCa } from '../../ca/files/create.ts';
import {
  parseCertificates as certificatesInPem,
  matchIssuer,
  readCertFile,
} from '../../ca/files/read.ts';
import { readChainRecords } from '../../ca/history/chain-record.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../cli/command.ts';
import { requireConfig, show } from '../../cli/server-command.ts';
import { fetchDatabase } from '../ca/cli/inputs.ts';
import { withKeyPassword } from '../ca/cli/key-password.ts';
import { type CaCommand, selectCa } from '../ca/cli/session.ts';
import { refuseMarkedCa } from '../ca/existing.ts';
import { identify } from '../ca/former-ids.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { filesUnder, peekCaDatabase } from '../ca/stored.ts';
import { decodeMetadata } from '../ca/stored-format.ts';
import { requireNewCa } from './create-ca.ts';
import { approveWithAccess, tryAsService } from './service-access.ts';

export async function encryptKeys(values: OptionValues, context: Context): Promise<void> {
  const command = await selectCa(values, context);
  const { config, ca } = command;
  if (passwordFileOf(ca) === undefined) {
    throw new OperatorError({ problem: `CA ${ca.id} has no password`, fix: SET_PASSWORD });
  }
  // The new password is tried too, so that an interrupted run can be repeated.
  const oldFile = textOption(values, 'old-password-file');
  const old = oldFile === undefined ? [] : [{ ...ca, keyPasswordFile: oldFile }];
  // A CA that is left out would keep a plain key, or the old password.
  const cas = values.has('ca')
    ? [ca]
    : config.ca.filter((each) => passwordFileOf(each) === passwordFileOf(ca));
  const keys = cas.flatMap((each) => [
    each.keyFile,
    ...(each.nextKeyFiles ?? []),
    caPaths(each).rootKey,
  ]);
  const files = [...new Set(keys)].filter((file) => !isTokenUri(file) && existsSync(file));
  if (files.length === 0) {
    throw new OperatorError(
      `CA ${ca.id} has no key file here; a new one is encrypted when it is created`,
    );
  }
  const texts: string[] = [];
  for (const file of files) {
    texts.push(keyFileText(await loadToEncrypt(command, file), ca) + certificatesIn(file));
  }
  const secretFile = clusterSecretFile(config);
  const secret = readSecretFile(secretFile, [...old, ...config.ca]);
  const encrypted = [...files, ...(secret ? [secretFile] : [])];
  const printStep = (file: string): void => {
    if (!values.has('json')) context.print(`encrypted ${file}\n`);
  };
  for (const file of encrypted) requireReplaceable(file);
  const steps = encrypted.map((file) => `encrypt ${file}`);
  if (!(await approveWithAccess(command, steps))) return;
  for (const [index, file] of files.entries()) {
    replaceFiles({ path: file, content: texts[index]! });
    // Confirms that the server will be able to open it.
    loadKeyFile(file, { ...ca, requireEncryptedKey: true });
    printStep(file);
  }
  if (secret !== undefined) {
    writeSecretFile(secretFile, secret, config.ca);
    printStep(secretFile);
  }
  show(values, context, { encrypted }, () => '');
  context.stderr('next: restart this node, and delete older copies of these files\n');
}

export async function prepareToken(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'import');
  if ((file === undefined) !== (values.has('adopt') || values.has('new-ca'))) {
    throw new UsageError('use one of --import FILE, --adopt and --new-ca');
  }
  if (values.has('new-ca') && values.has('root')) {
    throw new UsageError({
      problem: '--new-ca uses the key in root_key_file if there is one',
      fix: 'remove --root',
    });
  }
  const command = await selectCa(values, context);
  const { ca } = command;
  const paths = caPaths(ca);
  const isRoot = values.has('root');
  const next = isRoot || values.has('new-ca') ? undefined : ca.nextKeyFiles?.at(-1);
  const isNext = values.has('next');
  if (isNext && next === undefined) {
    throw new UsageError(
      '--next needs an entry in next_key_files, and excludes --root and --new-ca',
    );
  }
  const [setting, uri, certFile] = isRoot
    ? ['root_key_file', paths.rootKey, paths.rootCert]
    : isNext
      ? ['the last of next_key_files', next!]
      : ['key_file', paths.key, paths.cert];
  if (!isTokenUri(uri)) {
    throw new OperatorError({
      problem: `${setting} of CA ${ca.id} is a file`,
      fix: 'set it to a pkcs11: URI first',
    });
  }
  if (values.has('new-ca')) return createWithTokenKey(command);
  if (file === undefined) {
    if ((await adopt(command, uri)) === undefined) return;
    context.print(`prepared ${keyName(uri)}\n`);
    return;
  }
  const key = await withKeyPassword(command, 'password-file', (access) => load(file, access));
  const certificates = certFile
    ? readCertFile('certificate file', certFile)?.certificates
    : undefined;
  const issuer = certificates && matchIssuer(key, certificates, file, certFile!);
  if (issuer !== undefined && !isRoot) {
    await refuseReplaced(command, issuer.certificate, file);
    withKeyName(uri, () => refuseLostSeed(command, key, file));
  }
  withKeyName(uri, () => refuseOtherKey(uri, key));
  if (!(await approveWithAccess(command, [`copy ${file} to ${keyName(uri)}`]))) return;
  withKeyName(uri, () => copyInto(uri, key));
  context.print(`copied ${file} to ${keyName(uri)}\n`);
  if (!isRoot) requireServiceCanUse(command, file);
  context.stderr(
    `next: ${isRoot ? '' : 'restart this node, then '}copy ${shellWord(file)} to another host;\n` +
      '  run sync on both hosts before you delete the original\n',
  );
}

/** A token may keep the key in files that are private to the user who imported it. */
function requireServiceCanUse({ config, ca, values }: CaCommand, file: string): void {
  const loaded = requireConfig(config.schema, textOption(values, 'config'), 'none');
  const key = ['--ca', ca.id, ...(values.has('next') ? ['--next'] : [])];
  const failure = tryAsService(loaded, ['ca', 'token', '--adopt', '--dry-run', ...key]);
  if (failure === undefined) return;
  throw new OperatorError(
    `the service cannot use the key yet, so keep ${file}. Give its user access to the token ` +
      "(for SoftHSM, chown -R the token's directory), and run this command again. " +
      `That user gets:\n${failure}`,
  );
}

/** A later key signs from the database, whatever `key_file` says. */
async function refuseReplaced(command: CaCommand, own: Certificate, file: string): Promise<void> {
  const { config, ca } = command;
  const database =
    (await fetchDatabase(command))?.database ?? (await peekCaDatabase(config.database));
  const local = decodeMetadata(database.metadata);
  const { formerIds } = identify(config, ca.id, own, database.files, local);
  const later = filesUnder([ca.id, ...formerIds], database.files);
  const plain = later.map((each) => ({ ...each, certificates: certificatesInPem(each.pem) }));
  const newest = [...plain, ...readChainRecords(later)]
    .filter((each) => each.key !== undefined)
    .sort((a, b) => a.atMs - b.atMs)
    .flatMap(({ certificates }) => certificates.slice(0, 1))
    .at(-1);
  if (newest === undefined || equalBytes(newest.spki, own.spki)) return;
  throw new OperatorError(
    `CA ${ca.id} has replaced the key in ${file}, and the new key would keep signing from the ` +
      'database, outside the token. Nothing was copied. Set key_file back to that file, add a ' +
      'pkcs11: URI to next_key_files, and run akamu ca renew --new-key',
  );
}

/** If the token cannot store the key's seed, the cluster secret has to take its place. */
function refuseLostSeed({ config, ca }: CaCommand, key: CaKey, file: string): void {
  if (tokenAt(ca.keyFile).callSync('storesSecrets')) return;
  const secretFile = clusterSecretFile(config);
  const saved = readSecretFile(secretFile, config.ca);
  if (saved === undefined) {
    throw new OperatorError({
      problem: `this token only signs, so the node needs ${secretFile}`,
      fix: `copy it from another node, or start this one once with key_file set to ${file}`,
    });
  }
  if (config.gossip === undefined || saved.secret.includes(firstSecret(key).fingerprint)) return;
  throw new OperatorError({
    problem:
      'this token only signs, so this node would choose different serial numbers than the ' +
      `nodes that use ${file}`,
    fix: 'set key_file back, and list a new key in the token in next_key_files',
  });
}

async function createWithTokenKey(command: CaCommand): Promise<void> {
  const { config, ca, caContext, values, context } = command;
  if (existsSync(ca.certFile)) {
    throw new OperatorError({
      problem: `CA ${ca.id} already has ${ca.certFile}`,
      fix: 'use --adopt to keep it',
    });
  }
  refuseMarkedCa(ca);
  const loaded = requireConfig(config.schema, textOption(values, 'config'), 'database');
  await requireNewCa(loaded.config, ca);
  const key = await adopt(command, ca.keyFile, `create a CA in ${ca.certFile}`);
  if (key === undefined) return;
  createCa(ca, caContext, key);
  context.print(`created a CA in ${ca.certFile}\n`);
  context.stderr('next: start the server\n');
}

/** Undefined in a dry run. `more`: the command's further steps. */
async function adopt(
  command: CaCommand,
  uri: string,
  ...more: string[]
): Promise<TokenKey | undefined> {
  const key = withKeyName(uri, () => requireTokenKey(uri));
  if (!(await approveWithAccess(command, [`prepare ${keyName(uri)}`, ...more]))) return undefined;
  withKeyName(uri, () => key.keepSeed(randomBytes(32)));
  return key;
}

function requireTokenKey(uri: string): TokenKey {
  const key = openTokenKey(uri);
  if (key === undefined)
    throw new OperatorError({ problem: 'the token has no such key', fix: 'check object= and id=' });
  return key;
}

function refuseOtherKey(uri: string, key: CaKey): void {
  const copy = openTokenKey(uri);
  if (copy !== undefined && !equalBytes(copy.publicKey.spki, key.publicKey.spki)) {
    throw new OperatorError({
      problem: 'the token has a different key with this name',
      fix: 'change object= in the URI',
    });
  }
}

function copyInto(uri: string, key: CaKey): void {
  const copy = openTokenKey(uri) ?? importTokenKey(uri, key);
  // Confirms that the token has stored the key as it was given.
  refuseOtherKey(uri, key);
  const stored = copy.keepSeed(key.seed());
  if (stored === undefined || equalBytes(stored, key.seed())) return;
  throw new OperatorError({
    problem: 'this key was prepared with --adopt, which does not fit its key file',
    fix: 'delete its data object "akamu seed ..." from the token, and try again',
  });
}

/** The key may be plain, or have the new password already, or an old one. */
async function loadToEncrypt(command: CaCommand, file: string): Promise<CaKey> {
  try {
    return load(file, command.ca);
  } catch (error) {
    if (!(error instanceof PasswordError)) throw error;
    return withKeyPassword(command, 'old-password-file', (access) => load(file, access));
  }
}

/** Reads a key file, plain or encrypted. */
function load(file: string, access: KeyAccess): CaKey {
  return loadKeyFile(file, { ...access, requireEncryptedKey: false });
}

/** A key may share its file with certificates. */
function certificatesIn(file: string): string {
  try {
    return readCertificates(file);
  } catch (error) {
    if (error instanceof FileError && error.code === undefined) return '';
    throw error;
  }
}
