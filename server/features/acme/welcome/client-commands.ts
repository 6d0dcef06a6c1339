// Shell commands and web server configurations that users copy to get certificates from this
// server. The startup greeting and the start page show them.
// Invariant: they work as printed, and every value from a file or a URL is quoted, so the shell
// does not interpret it.

import { parseListenAddress } from '../../../../io/address.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import { shellOption, shellWord } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';

/** The environment of the user who pastes the commands. */
export interface Reader {
  /** The path of the root certificate. If absent, it must be in the system trust store. */
  readonly rootFile?: string | undefined;
  /** The name to get a certificate for. */
  readonly name: string;
  /** False if the user needs sudo. */
  readonly isRoot: boolean;
  /** For a trial run: the client's state folder, instead of the system folders. */
  readonly folder?: string;
  /** An EAB key to use, whether or not the server requires one. */
  readonly eabKey?: { readonly kid: string; readonly secret: string };
}

/** Placeholders that the user must fill in, besides the name. */
export const BLANKS = { keyId: 'KEY_ID', key: 'KEY', email: 'EMAIL' } as const;

/** Leaves room for an indent of four in a terminal of 80 columns. */
const WIDTH = 76;
/** Only root may listen on lower ports. */
const FIRST_FREE_PORT = 1024;
const HTTP_PORT = 80;
const HTTPS_PORT = 443;
/** Traefik schedules renewals from this lifetime, not from the certificate's. */
const TRAEFIK_DAYS = 90;

export function directoryUrl({ baseUrl }: Config): string {
  return `${baseUrl}/acme/directory`;
}

/** Undefined if EST is off. The listener's certificate is for the host of the base URL. */
export function estUrl({ baseUrl, estListenAddr = '' }: Config): string | undefined {
  const listener = parseListenAddress(estListenAddr);
  if (listener?.kind !== 'tcp') return undefined;
  return `https://${new URL(baseUrl).hostname}:${listener.port}/.well-known/est`;
}

/** Runs certbot in standalone mode, on the port where this server validates http-01. */
export function certbotLines(config: Config, reader: Reader): readonly string[] {
  const { eabKey } = reader;
  const port = config.server.httpValidationPort;
  const folder = port < FIRST_FREE_PORT ? undefined : reader.folder;
  const options = folder === undefined ? [] : ['--config-dir', '--work-dir', '--logs-dir'];
  return commandLines([
    ...withRoot('REQUESTS_CA_BUNDLE', reader, folder === undefined),
    'certbot certonly --standalone',
    ...onPort(config, '--http-01-port '),
    `-d ${shellWord(reader.name)}`,
    `--server ${shellWord(directoryUrl(config))}`,
    ...options.map((option) => `${option} ${shellWord(folder!)}`),
    ...(eabKey
      ? [shellOption('eab-kid', eabKey.kid), shellOption('eab-hmac-key', eabKey.secret)]
      : binding(config, '--eab-kid', '--eab-hmac-key')),
    '-n --agree-tos --register-unsafely-without-email',
  ]);
}

/** The command for the first certificate, and the cron job that renews it. */
export interface Lego {
  readonly order: readonly string[];
  readonly renew: readonly string[];
}

/** For lego 5 and later, where one command both orders and renews. */
export function legoLines(config: Config, name: string): Lego {
  const command = ['run --http', ...onPort(config, '--http.address :'), ...legoParts(config, name)];
  const bound = [...command, ...binding(config, '--eab --eab.kid', '--eab.hmac')];
  return { order: commandLines(['sudo lego', ...bound]), renew: everyNight('lego', command) };
}

/** For lego 4 and earlier, which distributions ship. */
export function lego4Lines(config: Config, name: string): Lego {
  const command = [
    `--http --email ${BLANKS.email}`,
    ...onPort(config, '--http.port :'),
    ...legoParts(config, name),
  ];
  const bound = [...command, ...binding(config, '--eab --kid', '--hmac'), 'run'];
  return {
    order: commandLines(['sudo lego', ...bound]),
    renew: everyNight('lego', [...command, 'renew']),
  };
}

function legoParts(config: Config, name: string): readonly string[] {
  const server = shellWord(directoryUrl(config));
  return ['--accept-tos --path /var/lib/lego', `-d ${shellWord(name)}`, `--server ${server}`];
}

/** For a root shell, since acme.sh refuses sudo. Its installer sets up the renewal job. */
export function acmeShLines(config: Config, name: string): readonly string[] {
  const server = `--server ${shellWord(directoryUrl(config))}`;
  const account = binding(config, '--eab-kid', '--eab-hmac-key');
  const order = [`--issue --standalone -d ${shellWord(name)}`, ...onPort(config, '--httpport ')];
  return [
    ...(account.length > 0 ? commandLines(['acme.sh --register-account', server, ...account]) : []),
    ...commandLines(['acme.sh', ...order, server]),
  ];
}

/** A Caddyfile. Its site block names the CA, or Caddy would use its own for internal names. */
export function caddyLines(config: Config, name: string): readonly string[] {
  const port = httpsPort(config);
  const globalOptions = [
    '{',
    '    # This block must be the first in the file.',
    `    http_port ${config.server.httpValidationPort}`,
    `    https_port ${port}`,
    '}',
  ];
  return [
    ...(port === HTTPS_PORT ? [] : globalOptions),
    `${name} {`,
    '    tls {',
    '        issuer acme {',
    `            dir ${directoryUrl(config)}`,
    ...onPort(config, '            alt_http_port '),
    ...(config.server.externalAccountRequired
      ? [`            eab ${BLANKS.keyId} ${BLANKS.key}`]
      : []),
    '        }',
    '    }',
    '    reverse_proxy localhost:8080',
    '}',
  ];
}

/** Traefik's static configuration; routers name the resolver. */
export function traefikLines(config: Config): readonly string[] {
  const { validityDays } = config.ca.find(({ isDefault }) => isDefault)!;
  const { externalAccountRequired, httpValidationPort } = config.server;
  return [
    'entryPoints:',
    '  web:',
    `    address: ":${httpValidationPort}"`,
    '  websecure:',
    `    address: ":${httpsPort(config)}"`,
    'certificatesResolvers:',
    '  private:',
    '    acme:',
    `      caServer: ${JSON.stringify(directoryUrl(config))}`,
    `      email: ${BLANKS.email}`,
    '      storage: /var/lib/traefik/acme.json',
    ...(validityDays === TRAEFIK_DAYS ? [] : [`      certificatesDuration: ${validityDays * 24}`]),
    '      httpChallenge:',
    '        entryPoint: web',
    ...(externalAccountRequired
      ? ['      eab:', `        kid: ${BLANKS.keyId}`, `        hmacEncoded: ${BLANKS.key}`]
      : []),
  ];
}

/** The port for a web server. In a trial it is the tls-alpn-01 port, which needs no root. */
function httpsPort({ baseUrl, server }: Config): number {
  return isLoopbackHost(new URL(baseUrl).hostname) ? server.tlsAlpnValidationPort : HTTPS_PORT;
}

/** The option for this server's http-01 port, unless that is port 80. */
function onPort({ server }: Config, option: string): readonly string[] {
  const port = server.httpValidationPort;
  return port === HTTP_PORT ? [] : [`${option}${port}`];
}

/** The EAB options (RFC 8555 §7.3.4), if the server requires them. */
function binding({ server }: Config, keyId: string, key: string): readonly string[] {
  return server.externalAccountRequired ? [`${keyId} ${BLANKS.keyId}`, `${key} ${BLANKS.key}`] : [];
}

/** Turns a command into a cron job. cron's environment is minimal, so it needs the full path. */
function everyNight(program: string, parts: readonly string[]): readonly string[] {
  // cron treats a percent sign as the end of the command.
  const words = parts.map((part) => part.replaceAll('%', '\\%'));
  return commandLines([
    `echo '17 4 * * * root' "$(command -v ${program})"`,
    ...words.map((word) => (/^[\w@+:,./ -]+$/.test(word) ? word : shellWord(word))),
    `| sudo tee -a /etc/cron.d/${program}`,
  ]);
}

/** Joins `parts` into as few continued lines as possible, without splitting a part. */
export function commandLines(parts: readonly string[]): readonly string[] {
  const lines: string[] = [];
  for (const part of parts) {
    const longer = `${lines.at(-1)} ${part}`;
    if (lines.length > 0 && longer.length + 2 <= WIDTH) lines[lines.length - 1] = longer;
    else lines.push(lines.length === 0 ? part : `  ${part}`);
  }
  return lines.map((line, index) => (index < lines.length - 1 ? `${line} \\` : line));
}

/** A command prefix that sets `variable` to the root certificate, and adds sudo if needed. */
function withRoot(
  variable: string,
  { rootFile, isRoot }: Reader,
  needsRoot: boolean,
): readonly string[] {
  const trust = rootFile === undefined ? [] : [`${variable}=${shellWord(rootFile)}`];
  if (isRoot || !needsRoot) return trust;
  // sudo does not pass on the shell's variables.
  return [trust.length === 0 ? 'sudo' : `sudo env ${trust[0]}`];
}
