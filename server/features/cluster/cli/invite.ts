// `akamu cluster invite`: writes an encrypted invitation, and first makes a single node a cluster
// of one. Invariant: nothing is written until all checks have passed.
// Never here: what an invitation carries (../setup/invitation.ts), or the settings (cluster-settings.ts).

import { hostname } from 'node:os';
import { basename } from 'node:path';
import { isLoopback, parseListenAddress } from '../../../../io/address.ts';
import { MAX_FILE_BYTES } from '../../../../io/files/operator-file.ts';
import { readPassphrase, requireLength } from '../../../../io/files/passphrase.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { formatMinute, shellWord } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, operatorPath, textOption } from '../../../cli/command.ts';
import { ConfigFile } from '../../../cli/config-file.ts';
import {
  localServer,
  note,
  requireConfig,
  show,
  warnIfGiven,
} from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { addSettings } from '../../../config/rewrite.ts';
import { machineName, thisMachine } from '../../../host/machine.ts';
import { auditKeyExport } from '../../ca/cli/key-export.ts';
import { advertisedUrl } from '../options.ts';
import { invitationContent } from '../setup/invitation.ts';
import { sealBundle } from '../setup/invitation-file.ts';
import { clusterSettings, withChanges } from './cluster-settings.ts';

const UNIT_MS = new Map([
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
]);
const MAX_VALID_MS = 7 * 86_400_000;

export async function invite(values: OptionValues, context: Context): Promise<void> {
  const expiresMs = Date.now() + validityMs(textOption(values, 'valid-for') ?? '24h');
  // An invitation holds secrets, so it is written as carefully as a config file.
  const output = new ConfigFile(
    values,
    textOption(values, 'output') ?? operatorPath(context, 'akamu.invite'),
  );
  const before = requireConfig(await context.schema(), textOption(values, 'config'), 'none');
  if (before.file === undefined) {
    throw new OperatorError({
      problem: 'there is no akamu.toml here',
      fix: "run this in the server's directory, or create one with",
      command: 'akamu init --cluster',
    });
  }
  const changes = await clusterSettings(before, values, context);
  const loaded = changes.length === 0 ? before : withChanges(before, changes);
  if (loaded.config.gossip?.listenAddr === before.config.gossip?.listenAddr)
    warnIfGiven(values, context, ['address'], `${before.file} already sets this node's address`);
  const content = invitationContent(loaded);
  const passphraseFile = textOption(values, 'passphrase-file');
  const passphrase = passphraseFile ? readPassphrase(passphraseFile) : newPassphrase();
  requireLength(passphrase, passphraseFile);
  const urls = await urlsOf(localServer(loaded, context));
  const bundle = sealBundle({ expiresMs, urls, ...content }, passphrase);
  if (bundle.length > MAX_FILE_BYTES) {
    throw new OperatorError('the files that the config refers to are too large for an invitation');
  }
  if (loaded !== before) {
    const report = (line: string): void => note(context, line);
    addSettings({ file: before.file, text: before.text, changes, report });
    note(
      context,
      `other nodes will connect to ${urls[0]}\n` +
        'if that address is wrong or floating, change it in [gossip] and invite again\n' +
        'restart this node before others join, for example with: systemctl restart akamu',
    );
  }
  await auditKeyExport(loaded, context, 'invitation', output.path);
  output.write(bundle);
  context.stderr(`wrote ${output.path}, valid until ${formatMinute(expiresMs)} UTC\n`);
  const result = {
    file: output.path,
    expiresMs,
    passphrase: passphraseFile ? null : passphrase,
    needsRestart: loaded !== before,
  };
  if (!passphraseFile && !values.has('json'))
    context.stderr('its passphrase is shown only once:\n');
  show(values, context, result, () => (passphraseFile ? '' : `${passphrase}\n`));
  note(
    context,
    hostnameNote(loaded.config) +
      (loaded === before ? '' : readinessNote(before.config, loaded.config)) +
      'next: copy the file to each new host, and run there:\n' +
      `  akamu cluster join ${shellWord(basename(output.path))}`,
  );
}

/** This node's URL, then the others: from the server if it runs, otherwise from the file. */
async function urlsOf(server: AdminServer): Promise<readonly string[]> {
  const known = await callRoute(server, 'GET /admin/gossip/status', {}, 'members').then(
    ({ url, members }) => [url, ...members.map((member) => member.url)],
    (error) => (error instanceof AdminFailure ? server.gossip!.peers : Promise.reject(error)),
  );
  return [...new Set([advertisedUrl(server, hostname()), ...known])];
}

/** A cluster is highly available only under a name that outlives each of its hosts. */
function hostnameNote({ baseUrl, gossip }: Config): string {
  const host = new URL(baseUrl).hostname.replace(/^\[|\]$/g, '');
  const listener = parseListenAddress(gossip?.listenAddr ?? '');
  if (listener?.kind === 'tcp' && isLoopback(listener.host)) return '';
  const own = [machineName(), hostname().toLowerCase(), ...thisMachine().addresses];
  if (!isLoopbackHost(host) && !own.includes(host)) return '';
  return (
    `note: base_url names this host (${host}), so clients will not reach the other nodes; ` +
    'change it to a name that all nodes can share, and create a new invitation\n'
  );
}

function readinessNote(before: Config, { server }: Config): string {
  if (before.server.listenOnlyWhenReady) return '';
  if (server.listenOnlyWhenReady)
    return 'note: behind a floating address, set listen_only_when_ready = false, and invite again\n';
  const advice = 'set [server] listen_only_when_ready = true on every node';
  return `note: without a load balancer, ${advice}; leave it off behind a floating address\n`;
}

function validityMs(text: string): number {
  const [, count, unit = ''] = /^(\d{1,5})([mhd])$/.exec(text) ?? [];
  const ms = Number(count) * (UNIT_MS.get(unit) ?? 0);
  if (ms > 0 && ms <= MAX_VALID_MS) return ms;
  throw new OperatorError('--valid-for must be between 1m and 7d, such as 30m, 2h or 1d');
}
