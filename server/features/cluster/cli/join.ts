// `akamu cluster join URL`: fetches the settings that a cluster shares from a running node, and writes
// the configuration for a new machine. Invariant: it does not register this machine with any node
// or transfer CA keys; for missing files it prints a copy command. Never here: which settings are
// shared (server/features/cluster/shared-settings.ts).

import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname } from 'node:path';
import { withDetails } from '../../../../core/lib/explanation.ts';
import { isLoopback, isWildcard, parseListenAddress } from '../../../../io/address.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { trustingContext } from '../../../../io/pki/client-tls.ts';
import { readAnyPrivateKey } from '../../../../io/pki/credentials.ts';
import { readTlsTrust } from '../../../../io/pki/trust-anchors.ts';
import { printable, shellWord } from '../../../../io/printable.ts';
import { firstSecret, readSecretFile } from '../../../ca/files/cluster-secret-file.ts';
import { keyIdsOf } from '../../../ca/files/database-match.ts';
import { loadIfPresent } from '../../../ca/files/open.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { ConfigFile } from '../../../cli/config-file.ts';
import { note } from '../../../cli/server-command.ts';
import { renderErrors } from '../../../config/error.ts';
import { clientAddresses } from '../../../config/node/client-listeners.ts';
import { readConfig } from '../../../config/read.ts';
import { describeSource } from '../../../config/secret-source.ts';
import { checkFormat } from '../../../config/setting/format.ts';
import { thisMachine } from '../../../host/machine.ts';
import {
  attestationRootPaths,
  type JoinSettings,
  joinedConfig,
  jwksPaths,
  LOCAL_LOG_KEY,
  LOCAL_SECRET,
  localCaPaths,
  type PathMapping,
} from '../joined-config.ts';
import { advertisedUrl } from '../options.ts';

/** The data directory of Akamu's packaged service. */
const USUAL_FOLDER = '/var/lib/akamu';
/** Host names that neither ssh nor a shell can misinterpret. */
const HOST = /^(?:[a-z0-9_][a-z0-9._-]*|\[[0-9a-f:.]+\])$/;
export const DEFAULT_CA = localCaPaths({ id: '', isDefault: true });

export async function joinCluster(
  url: string,
  values: OptionValues,
  context: Context,
): Promise<void> {
  const problem = checkFormat('peer-url', url);
  if (problem) throw new OperatorError({ problem: `the URL ${problem.message}`, fix: problem.fix });
  if (!HOST.test(new URL(url).hostname)) throw new OperatorError('the URL has an invalid hostname');
  const file = new ConfigFile(values);
  // Imported lazily: its HTTP client takes longer to load than other commands take to run.
  const { fetchJoinConfig } = await import('../fetch-settings.ts');
  const ownCas = existsSync(DEFAULT_CA.root) ? readTlsTrust(DEFAULT_CA.root) : '';
  const tls = () => ({ secureContext: trustingContext(ownCas) });
  const { settings, ...route } = await fetchJoinConfig(url, clusterSecret(url), tls);
  requireFiles(url, settings);
  const text = joinedConfig(settings, route);
  const read = readConfig(await context.schema(), text, file.path, 'none');
  if (!read.ok) {
    const reason = {
      problem: `${url} uses settings that this version rejects`,
      fix: 'install the same version as that node',
    };
    throw new OperatorError(withDetails(reason, renderErrors(read.errors)));
  }
  file.write(text);
  context.stderr(`wrote ${file.path}\n`);
  noteListeners(
    context,
    [...clientAddresses(read.config)].map(([key, ours]) => [key, settings.settings[key], ours]),
  );
  if (settings.hasOwnTls) {
    context.stderr(
      'that node uses its own TLS certificate: set [tls] cert_file and key_file here too\n',
    );
  }
  for (const { path, source } of read.config.externalSecrets) {
    const setting = printable(path.join('.'));
    context.stderr(
      `${setting} comes from ${describeSource(source)}: provide it on this host too\n`,
    );
  }
  const { program } = thisMachine();
  context.stderr(`next: ${program} serve${file.option}\n${downloadHint(program, file)}`);
  if (read.config.gossip?.discovery) return;
  context.stderr(
    `then: add "${advertisedUrl(read.config, hostname())}" to [gossip] peers on the other nodes, and run ` +
      'akamu reload there\n',
  );
}

/** Lists the listen addresses that differ from those of the other node. */
export function noteListeners(
  context: Context,
  listeners: readonly (readonly [setting: string, theirs: unknown, ours: string | undefined])[],
): void {
  const changed = listeners.filter(([, theirs, ours]) => theirs !== undefined && theirs !== ours);
  for (const [setting, theirs, ours] of changed)
    note(context, printable(`changed ${setting} from ${theirs} to ${ours}`));
  if (changed.some(([, theirs]) => mayFloat(`${theirs}`)))
    note(context, 'note: behind a floating address, every node should listen on 0.0.0.0');
}

export function downloadHint(program: string, file: ConfigFile): string {
  return `to watch it download the data: ${program} ready --wait${file.option}\n`;
}

function mayFloat(listenAddr: string): boolean {
  const listener = parseListenAddress(listenAddr);
  return listener?.kind === 'tcp' && !isWildcard(listener.host) && !isLoopback(listener.host);
}

/** The secret with which the nodes of a cluster authenticate each other. */
function clusterSecret(url: string): Uint8Array {
  const { key, cert, root } = DEFAULT_CA;
  const exists = existsSync(key) && existsSync(cert);
  if (exists && readAnyPrivateKey(key).isEncrypted) {
    throw new OperatorError({
      problem: `${key} is encrypted`,
      fix: 'join with an invitation instead (akamu cluster invite)',
    });
  }
  const files = exists && loadIfPresent({ key, cert, rootCert: root, rootKey: '' }, Date.now());
  if (files) {
    const saved = readSecretFile(LOCAL_SECRET);
    const isOfThisCa = saved?.caKeyIds.some((id) =>
      keyIdsOf([files.issuer.certificate, ...files.parents]).has(id),
    );
    return (saved && isOfThisCa ? saved.secret : firstSecret(files.issuer.key)).key('membership');
  }
  const mappings = Object.values(DEFAULT_CA).map((here) => ({
    here,
    there: `${USUAL_FOLDER}/${here}`,
  }));
  return lacking(url, mappings, `Adjust the paths if that node does not run in ${USUAL_FOLDER}.`);
}

function requireFiles(url: string, settings: JoinSettings): void {
  const { cas, logKey } = settings;
  const mappings = cas.flatMap((ca) => {
    const here = localCaPaths(ca);
    return (['key', 'cert', 'root'] as const).flatMap((name) => {
      const there = ca[name];
      return there === null ? [] : [{ here: here[name], there }];
    });
  });
  if (logKey !== undefined) mappings.push({ here: LOCAL_LOG_KEY, there: logKey });
  mappings.push(...attestationRootPaths(settings).flatMap(([, files]) => files));
  mappings.push(...jwksPaths(settings).values());
  if (mappings.some(({ here }) => !existsSync(here))) lacking(url, mappings);
}

function lacking(url: string, mappings: readonly PathMapping[], ...note: readonly string[]): never {
  const missing = mappings.filter(({ here }) => !existsSync(here));
  const { hostname: host } = new URL(url);
  const folders = [...new Set(missing.map(({ here }) => dirname(here)))];
  const copies = folders.flatMap((folder) => {
    const files = missing.filter(({ here }) => dirname(here) === folder);
    const source = ({ there }: PathMapping): string => shellWord(`${host}:${there}`);
    const keepNames = files.every(({ here, there }) => basename(here) === basename(there));
    if (keepNames) return [`  scp ${files.map(source).join(' ')} ${shellWord(folder)}/`];
    return files.map((file) => `  scp ${source(file)} ${shellWord(file.here)}`);
  });
  const lines = [
    `missing on this host: ${missing.map(({ here }) => here).join(', ')}`,
    'Nodes never send CA keys. Copy the files, then run this command again:',
    `  mkdir -p ${folders.map(shellWord).join(' ')}`,
    ...copies,
    ...note,
  ];
  throw new OperatorError(lines.join('\n'));
}
