// `akamu init --from`: makes the CA in another program's folder this node's CA.
// Invariant: nothing in that folder changes, no CA is overwritten, and a failure leaves no file.

import { X509Certificate } from 'node:crypto';
import { existsSync, realpathSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { explainError, withSuffix } from '../../../../core/lib/explanation.ts';
import { chainConstraintError } from '../../../../core/lib/names/name-constraints.ts';
import { CRL_LABEL } from '../../../../core/lib/pem.ts';
import { parseDatabaseUrl } from '../../../../io/address.ts';
import {
  type NewFile,
  pendingPath,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { realPathOf } from '../../../../io/files/links.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { keyFileText } from '../../../../io/pki/signer/key-file.ts';
import { subjectParts } from '../../../../io/pki/subject.ts';
import { printable } from '../../../../io/printable.ts';
import { chainLimits } from '../../../ca/chain/limits.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import type { ConfigFile } from '../../../cli/config-file.ts';
import { withStatusLine } from '../../../cli/progress.ts';
import { warnIfGiven } from '../../../cli/server-command.ts';
import type { Config, Schema } from '../../../config/config.ts';
import { readConfig } from '../../../config/read.ts';
import { checkFormat } from '../../../config/setting/format.ts';
import { starterConfig } from '../../../config/starter.ts';
import { hostOf } from '../../ca/addresses.ts';
import { clusterSecretFile } from '../../ca/settings/cas.ts';
import { interview, providePassword } from '../interview.ts';
import { isPresent, isWithin } from '../systemd/system.ts';
import { readFolder } from './folder.ts';
import { hasRoot, keptCrls, type OldCa, topOf } from './old-ca.ts';
import { describeCa, describeNextSteps } from './report.ts';
import { findSigningKey, type SigningKey } from './signing-key.ts';

/** The default password file if the old key was encrypted, so that its copy is too. */
const PASSWORD_FILE = 'key-password';

/** The settings for the parts of a CA's name, with their attributes and formats. */
const NAME_SETTINGS = [
  ['common_name', 'CN', 'operator-name'],
  ['organization', 'O', 'operator-name'],
  ['organizational_unit', 'OU', 'operator-name'],
  ['country', 'C', 'country'],
  ['state', 'ST', 'operator-name'],
  ['locality', 'L', 'operator-name'],
] as const;

export async function takeOver(
  path: string,
  file: ConfigFile,
  values: OptionValues,
  context: Context,
): Promise<void> {
  if ((textOption(values, 'name-constraints') ?? 'none') !== 'none' || values.has('ca-name')) {
    throw new UsageError({
      problem: "--from takes the CA's name and name constraints from its certificate",
      fix: 'leave out --ca-name and --name-constraints',
    });
  }
  const schema = await context.schema();
  const defaults = configOf(schema, '');
  requireNoCa(defaults);
  requireOutside(path, [file.path, defaults.ca[0]!.keyFile]);
  const nowMs = Date.now();
  const folder = await withStatusLine(context, async (draw) => {
    return readFolder(path, (files) => draw(`read ${files} files`));
  });
  const found = await findSigningKey(folder, values, context, nowMs);
  context.stderr(describeCa(found, nowMs));
  if (limitsOf(found.ca).names.length > 0)
    warnIfGiven(values, context, ['name-constraints'], "the old CA's constraints still apply");

  const passwordFile = found.wasEncrypted ? pathFor(file, PASSWORD_FILE) : undefined;
  const answers = await interview(values, { kind: 'taken over', passwordFile }, context);
  const { keyPasswordFile } = answers;
  const text = starterConfig({ ...answers, takenOver: settingsOf(found, file, defaults) });
  const config = configOf(schema, text);
  requireOwnName(found.ca, config);
  const created = [keyPasswordFile || [], caPathsOf(config)]
    .flat()
    .filter((each) => !isPresent(each));
  requireOutside(path, created);
  // The questions may have taken a while.
  requireNoCa(config);
  removingOnFailure(created, () => {
    if (keyPasswordFile) providePassword(keyPasswordFile, context);
    const files = filesOf(found, config);
    for (const each of files) writePending(each);
    for (const each of files) settle(each.path);
    file.write(text);
  });
  context.stderr(describeNextSteps({ folder, found, answers, config, file, nowMs }));
}

function settingsOf({ ca, key }: SigningKey, file: ConfigFile, defaults: Config) {
  const subject = subjectParts(new X509Certificate(ca.certificate.der));
  // A value that its setting would reject is omitted. That does not change the certificate.
  const names = NAME_SETTINGS.flatMap(([setting, type, format]) => {
    const value = subject[type];
    return typeof value === 'string' && !checkFormat(format, value) ? [[setting, value]] : [];
  });
  const { keyFile, certFile } = defaults.ca[0]!;
  const paths = { key_file: pathFor(file, keyFile), cert_file: pathFor(file, certFile) };
  return {
    settings: { ...Object.fromEntries(names), key_type: key.type, ...paths },
    allowsClients: limitsOf(ca).allowsPurpose('clientAuth'),
  };
}

/** A server that is started elsewhere would not find a relative path. */
function pathFor(file: ConfigFile, path: string): string {
  return dirname(resolve(file.path)) === process.cwd() ? path : resolve(path);
}

function filesOf({ ca, key }: SigningKey, config: Config): readonly NewFile[] {
  const own = config.ca[0]!;
  const certificates = new Set([ca.certificate, ...ca.parents, ...ca.alternate]);
  const chain = [...certificates].map(({ der }) => toPem('CERTIFICATE', der)).join('');
  const crls = keptCrls(ca).map(({ der }) => toPem(CRL_LABEL, der));
  const root = {
    path: own.rootCertFile,
    content: toPem('CERTIFICATE', topOf(ca).der),
    mode: 0o644,
  };
  return [
    { path: own.keyFile, content: keyFileText(key, own), mode: 0o600 },
    ...(hasRoot(ca) ? [root] : []),
    { path: own.certFile, content: chain + crls.join(''), mode: 0o644 },
  ];
}

function limitsOf({ certificate, parents }: OldCa) {
  return chainLimits([certificate, ...parents]);
}

function caPathsOf({ ca: [ca] }: Config): readonly string[] {
  return [ca!.keyFile, ca!.certFile, ca!.rootCertFile].flatMap((path) => [path, pendingPath(path)]);
}

function configOf(schema: Schema, text: string): Config {
  const reading = readConfig(schema, text, 'the new config');
  if (reading.ok) return reading.config;
  throw new OperatorError(`cannot write a valid config: ${reading.errors[0]!.message}`);
}

/** A database or a cluster secret belongs to the CA that it was created with. */
function requireNoCa(config: Config): void {
  const database = parseDatabaseUrl(config.database.url);
  const taken = [
    ...caPathsOf(config),
    config.ca[0]!.rootKeyFile,
    clusterSecretFile(config),
    ...(database && 'path' in database ? [database.path] : []),
  ].find(isPresent);
  if (taken === undefined) return;
  throw new OperatorError({
    problem: `this directory already has a CA (${taken}), which is never overwritten`,
    fix: 'use another directory',
  });
}

function requireOutside(folder: string, paths: readonly string[]): void {
  if (!existsSync(folder)) return;
  const inside = paths.find((path) => isWithin(realpathSync(folder), realPathOf(path)));
  if (inside === undefined) return;
  throw new OperatorError({
    problem: `${inside} would be written into the old CA's directory, which must stay as it is`,
    fix: 'run this in a directory outside it',
  });
}

function requireOwnName(ca: OldCa, { baseUrl }: Config): void {
  const reason = chainConstraintError(limitsOf(ca).names, hostOf(baseUrl));
  if (reason === undefined) return;
  throw new OperatorError({
    problem: printable(`clients would reject the server's certificate: ${reason}`),
    fix: 'choose another --host',
  });
}

/** `paths` do not exist yet. Directories that were created for them are removed too. */
function removingOnFailure(paths: readonly string[], write: () => void): void {
  const created = paths.map((path) => firstMissing(resolve(path)));
  try {
    write();
  } catch (error) {
    for (const path of new Set(created.filter(isPresent))) rmSync(path, { recursive: true });
    throw new OperatorError(withSuffix(explainError(error), '; no new file was kept'), {
      cause: error,
    });
  }
}

function firstMissing(path: string): string {
  return isPresent(dirname(path)) ? path : firstMissing(dirname(path));
}
