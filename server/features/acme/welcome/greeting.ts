// Instructions for getting a first certificate, printed once the server is listening.
// Invariant: the commands work as printed, and lines fit in 80 columns unless a path or URL is
// longer. Nothing is printed if the log format is JSON.
// Never here: log events, or the commands themselves (client-commands.ts).

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readDnsName } from '../../../../core/lib/names/identifier.ts';
import { parseListenAddress } from '../../../../io/address.ts';
import { allowedBy, checkAddress } from '../../../../io/http/address-policy.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { readCertFile } from '../../../ca/files/read.ts';
import type { Config } from '../../../config/config.ts';
import { DEFAULT_CONFIG_FILE } from '../../../config/load.ts';
import type { Machine } from '../../../host/machine.ts';
import { BLANKS, certbotLines, directoryUrl, estUrl } from './client-commands.ts';

/** The text to print; empty if no person would read it. `rootPem` is the current root, if known. */
export function greeting(config: Config, machine: Machine, rootPem?: string): string {
  if (config.log.format === 'json') return '';
  const root = resolve(config.ca.find(({ isDefault }) => isDefault)!.rootCertFile);
  const rootFile = holdsRoot(root, rootPem) ? root : undefined;
  const location = rootFile ?? (rootPem && `${config.baseUrl}/ca/root`);
  const est = estUrl(config);
  const lines = [
    `ACME directory    ${directoryUrl(config)}`,
    ...(est === undefined ? [] : [`EST               ${est}`]),
    ...(location === undefined ? [] : [`root certificate  ${location}`]),
    `setup guide       ${config.baseUrl}/`,
    '',
    ...firstCertificate(config, machine, rootFile),
    ...(isLocal(config) && !existsSync(DEFAULT_CONFIG_FILE) ? ['', ...forOthers(machine)] : []),
  ];
  return `\n${lines.map((line) => (line === '' ? '' : `  ${line}`)).join('\n')}\n\n`;
}

/** After a move to a new root, `root_cert_file` still holds the first one. */
function holdsRoot(file: string, rootPem: string | undefined): boolean {
  if (rootPem === undefined) return existsSync(file);
  const certificates = readCertFile('root certificate file', file)?.certificates ?? [];
  return certificates.some(({ der }) => toPem('CERTIFICATE', der) === rootPem);
}

function firstCertificate(
  config: Config,
  machine: Machine,
  rootFile: string | undefined,
): readonly string[] {
  const { hostname } = new URL(config.baseUrl);
  const own = isLocal(config)
    ? { addresses: ['127.0.0.1'], privateNetworks: ['127.0.0.0/8', '::1'] }
    : machine;
  const allowed = allowedBy(config.server);
  const { addresses, privateNetworks } = own;
  if (
    privateNetworks.length > 0 &&
    addresses.every((address) => checkAddress(address, allowed) !== undefined)
  ) {
    return [
      'Hosts with private addresses, including this one, cannot get certificates yet.',
      'To let the CA validate them, add their networks under [server] in the config',
      'file and restart:',
      '',
      `  validation_networks = ${JSON.stringify(privateNetworks).replaceAll(',', ', ')}`,
    ];
  }
  const plain = parseListenAddress(config.caListenAddr ?? '');
  if (plain?.kind === 'tcp' && plain.port === config.server.httpValidationPort) {
    return [
      'To get a certificate, follow the setup guide on another host. Here, CRLs use',
      `port ${plain.port}, which a client would need for http-01.`,
    ];
  }
  // In a cluster, the name in base_url may lead to another host.
  if (config.gossip !== undefined && !isLocal(config)) {
    return ['To get a certificate, follow the setup guide on the host that needs it.'];
  }
  const name = readDnsName(hostname).ok ? hostname : 'NAME';
  // Under data/, so that deleting it to start over also removes the client's stale state.
  const folder = resolve('data/certbot');
  const blanks = [
    ...(name === 'NAME' ? ["NAME with this server's hostname"] : []),
    ...(config.server.externalAccountRequired
      ? [`${BLANKS.keyId} and ${BLANKS.key} with the output of "${machine.program} eab create"`]
      : []),
  ];
  return [
    'To get a certificate, paste this into another terminal:',
    ...(needsBalancer(config)
      ? ['(start the load balancer first: see "akamu cluster balancer --help")']
      : []),
    ...(rootFile === undefined ? ['(make certbot trust this CA first: see the setup guide)'] : []),
    ...blanks.map((blank) => `(replace ${blank})`),
    '',
    ...certbotLines(config, { rootFile, name, isRoot: machine.isRoot, folder }).map(
      (line) => `  ${line}`,
    ),
  ];
}

function needsBalancer({ gossip, baseUrl, listenAddr }: Config): boolean {
  return gossip !== undefined && !listenAddr.endsWith(`:${new URL(baseUrl).port}`);
}

function forOthers({ program }: Machine): readonly string[] {
  return [
    'The server accepts only local connections. To serve other hosts, run:',
    '',
    `  ${program} init`,
  ];
}

/** Whether clients on other machines can neither reach the listener nor know its name. */
function isLocal({ baseUrl, listenAddr }: Config): boolean {
  const address = parseListenAddress(listenAddr);
  const hosts = [new URL(baseUrl).hostname, address?.kind === 'tcp' ? address.host : ''];
  return hosts.every(isLoopbackHost);
}
