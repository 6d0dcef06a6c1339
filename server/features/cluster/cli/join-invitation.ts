// `akamu cluster join FILE`: sets up a new node from an invitation.
// Invariant: nothing is written until all checks have passed, and the config file comes last, so
// that a node never starts with only some of its keys.
// Never here: joining by URL, for a host that has the CA files already (join.ts).

import { existsSync } from 'node:fs';
import { parseDatabaseUrl } from '../../../../io/address.ts';
import { readTextFile } from '../../../../io/files/operator-file.ts';
import { readPassphrase } from '../../../../io/files/passphrase.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { trustingContext } from '../../../../io/pki/client-tls.ts';
import { printable } from '../../../../io/printable.ts';
import { parseSecret, secretBlock } from '../../../ca/files/cluster-secret-file.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { ConfigFile } from '../../../cli/config-file.ts';
import { warn } from '../../../cli/server-command.ts';
import { clientAddresses } from '../../../config/node/client-listeners.ts';
import { describeSource } from '../../../config/secret-source.ts';
import { thisMachine } from '../../../host/machine.ts';
import { LOCAL_SECRET } from '../joined-config.ts';
import { type Invitation, openBundle, readBundle } from '../setup/invitation-file.ts';
import { missingFiles, newConfig, writeFiles } from '../setup/new-node.ts';
import { routeTo } from '../setup/node-addresses.ts';
import { DEFAULT_CA, downloadHint, joinCluster, noteListeners } from './join.ts';
import { addressQuestion, requireAnswer } from './questions.ts';

/** A URL, or an attempt at one such as `node1:8081`. */
const URL_LIKE = /:\/\/|^[^/]+:\d+$/;

export async function join(values: OptionValues, context: Context): Promise<void> {
  const source = textOption(values, 'FILE')!;
  if (URL_LIKE.test(source) && !existsSync(source)) {
    const unused = ['address', 'passphrase-file'].find((name) => values.has(name));
    if (unused) throw new OperatorError(`--${unused} works only with an invitation, not a URL`);
    return joinCluster(source, values, context);
  }
  const file = new ConfigFile(values);
  const sealed = readBundle(readTextFile(source), source);
  const invitation = openBundle(sealed, await passphraseOf(values, context), Date.now());
  const files = missingFiles(invitation);
  const { addresses, program } = thisMachine();
  const address = await addressOf(invitation, values);
  const hasIpv6 = [address, ...addresses].some((each) => each.includes(':'));
  const host = { address, hasIpv6 };
  const { text, config, theirs } = newConfig(await context.schema(), invitation, host);
  const database = parseDatabaseUrl(config.database.url);
  // With the cluster's keys in place, --force only rewrites the config file of an existing node.
  const isRewrite = values.has('force') && files.length === 0;
  if (database?.kind === 'sqlite' && existsSync(database.path) && !isRewrite) {
    throw new OperatorError({
      problem: `${database.path} already exists, but a new node needs an empty database`,
      fix: 'join in an empty directory, or move data/ away',
    });
  }
  writeFiles(files);
  file.write(text);
  for (const { path } of [...files, file]) context.stderr(`wrote ${path}\n`);
  const before = clientAddresses(theirs);
  noteListeners(context, [
    ...[...clientAddresses(config)].map(([key, ours]) => [key, before.get(key), ours] as const),
    ['[admin] listen_addr', theirs.admin.listenAddr, config.admin.listenAddr],
  ]);
  context.stderr(
    `this node will serve ${config.baseUrl}\nother nodes will connect to ${address}\n`,
  );
  for (const { path, source: from } of config.externalSecrets) {
    if (!('env' in from)) continue;
    const setting = printable(path.join('.'));
    context.stderr(`${setting} comes from ${describeSource(from)}: set it on this host too\n`);
  }
  for (const password of new Set(config.ca.flatMap((ca) => ca.keyPasswordFile ?? []))) {
    warn(context, {
      problem: `${password} is the password of the keys`,
      fix: 'unless you install the service, move it out of data/, and update key_password_file',
    });
  }
  context.stderr(
    `next: delete the invitation, and run as root: ${program} service install --now${file.option}\n` +
      `or, without systemd: ${program} serve${file.option}\n`,
  );
  context.stderr(downloadHint(program, file));
}

async function passphraseOf(values: OptionValues, { prompt }: Context): Promise<string> {
  const file = textOption(values, 'passphrase-file');
  if (file !== undefined) return readPassphrase(file);
  if (prompt === undefined) {
    throw new OperatorError({
      problem: 'there is no terminal to ask for the passphrase',
      fix: 'use --passphrase-file FILE, or - for standard input',
    });
  }
  const answer = await prompt('Passphrase of the invitation: ', { isSecret: true });
  if (answer === undefined) throw new OperatorError('cancelled; no file was written');
  return answer;
}

/** Unless the operator gives the address, this calls the cluster, and so also checks the secret. */
async function addressOf({ urls, files }: Invitation, values: OptionValues): Promise<string> {
  if (values.has('address')) return requireAnswer(addressQuestion([]), 'address', values);
  const route = await routeTo(urls);
  if ('address' in route) {
    await requireCurrentSecret(route.url, files);
    return route.address;
  }
  throw new OperatorError({
    problem: `cannot connect to ${printable(route.failures.join(', '))}`,
    fix:
      'check that the node is running, was restarted if `akamu cluster invite` asked for ' +
      "it, and is not behind a firewall. To join without this check, give this host's " +
      'address with --address',
  });
}

/** Any other failure, and a secret that is encrypted, are left to the node's first start. */
async function requireCurrentSecret(url: string, files: Invitation['files']): Promise<void> {
  const textOf = (name: string) => atob(files.find(({ path }) => path === name)?.content ?? '');
  const { fetchJoinConfig, OutdatedJoinError } = await import('../fetch-settings.ts');
  const tls = () => ({ secureContext: trustingContext(textOf(DEFAULT_CA.root)) });
  try {
    const { secret } = parseSecret(LOCAL_SECRET, secretBlock(textOf(LOCAL_SECRET)), []);
    await fetchJoinConfig(url, secret.key('membership'), tls);
  } catch (error) {
    if (!(error instanceof OutdatedJoinError)) return;
    throw new OperatorError({
      problem: 'the invitation has an outdated cluster secret',
      fix: 'create a new invitation on a current node with',
      command: 'akamu cluster invite',
    });
  }
}
