// The URL and credentials that a command uses to call a node, if they are not the local defaults.
// Invariant: a token is sent only to this host or over HTTPS, never in cleartext over a network.
// Never here: the request (admin-client.ts).

import { hostname } from 'node:os';
import { readTextFile } from '../../io/files/operator-file.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { isLoopbackHost, ownAddresses } from '../../io/own-addresses.ts';
import { readTlsTrust } from '../../io/pki/trust-anchors.ts';
import { type Context, type Invocation, type OptionValues, textOption } from './command.ts';
import { SERVER_OPTIONS } from './options.ts';

export interface Remote {
  /** Absent for the local node. */
  readonly url?: URL | undefined;
  readonly token?: string | undefined;
  /** The PEM certificate to verify the node against. Default: the system trust store. */
  readonly root?: string | undefined;
}

/** Reads these settings from the options and the environment. Throws an OperatorError. */
export function readRemoteOptions(values: OptionValues, env: Context['env']): Remote {
  const server = textOption(values, 'server') ?? env['AKAMU_SERVER'];
  const file = textOption(values, 'token-file');
  const token = file === undefined ? env['AKAMU_TOKEN'] : readTextFile(file);
  const root = textOption(values, 'root-file') ?? env['AKAMU_ROOT_FILE'];
  const url = server === undefined ? undefined : urlOf(server);
  if (url !== undefined && token === undefined) {
    throw new OperatorError({
      problem: `${url.origin} requires an operator token`,
      fix: 'pass --token-file FILE or set AKAMU_TOKEN; get a token with',
      command: 'akamu operator create NAME --role ROLE',
    });
  }
  return { url, token: token?.trim(), root: root === undefined ? undefined : readTlsTrust(root) };
}

/** Whether --server or AKAMU_SERVER selects the command's node, so that no config file does. */
export function callsNodeByUrl({ command, values, context }: Invocation): boolean {
  if (!SERVER_OPTIONS.every((option) => command.options.includes(option))) return false;
  return values.has('server') || context.env['AKAMU_SERVER'] !== undefined;
}

/**
 * Rejects a remote URL for commands that use a node's database and keys, since those never leave
 * their host.
 */
export function requireThisHost(values: OptionValues, env: Context['env']): void {
  const option = textOption(values, 'server');
  const server = option ?? env['AKAMU_SERVER'];
  if (server === undefined) return;
  const { hostname: host } = urlOf(server);
  if (isThisHost(host)) return;
  const otherwise = option === undefined ? 'unset AKAMU_SERVER' : 'omit --server';
  throw new OperatorError({
    problem: "this command needs the node's database and keys",
    fix: `run it on ${host}, or ${otherwise} to use the local node`,
  });
}

function isThisHost(host: string): boolean {
  const own = hostname().toLowerCase();
  const address = host.replace(/^\[|\]$/g, '');
  const isNamed = host === own || host.startsWith(`${own}.`);
  return isLoopbackHost(host) || isNamed || ownAddresses().some((each) => each.address === address);
}

function urlOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === 'https:') return url;
  if (url?.protocol === 'http:' && isLoopbackHost(url.hostname)) return url;
  const fix = 'use the https:// URL of the admin listener, such as https://node1:8081';
  if (url?.protocol !== 'http:')
    throw new OperatorError({ problem: '--server is not a valid URL', fix });
  throw new OperatorError({ problem: '--server would send your token unencrypted', fix });
}
