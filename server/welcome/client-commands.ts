// What people copy to get certificates from this server: commands for a shell, and configurations
// of web servers. The greeting of a start and the start page show them.
// Invariant: they work as they stand, and no word of theirs means anything to the shell unless it
// is meant to: what comes from a file or a URL is quoted.

import type { Config } from '../../io/config/index.ts';
import { shellWord } from '../../io/printable.ts';

/** Whoever pastes the lines. */
export interface Reader {
  /** Where the reader has the root certificate; without it, the system has to trust it. */
  readonly rootFile?: string | undefined;
  /** What the certificate is for. */
  readonly name: string;
  /** False where root is reached by sudo. */
  readonly isRoot: boolean;
  /** For a trial: where the client keeps everything, in place of the folders of the system. */
  readonly folder?: string;
}

/** What the reader has to fill in, beside the name. */
export const BLANKS = { keyId: 'KEY_ID', key: 'KEY', email: 'EMAIL' } as const;

/** Leaves room for an indent of four in a terminal of 80 columns. */
const WIDTH = 76;
/** Only root may listen below it. */
const FIRST_FREE_PORT = 1024;
const HTTP_PORT = 80;
/** Traefik renews by this figure alone. */
const TRAEFIK_DAYS = 90;

export function directoryUrl({ baseUrl }: Config): string {
  return `${baseUrl}/acme/directory`;
}

/** Has certbot answer http-01 by itself, on the port that this server asks. */
export function certbotLines(config: Config, reader: Reader): readonly string[] {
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
    ...binding(config, '--eab-kid', '--eab-hmac-key'),
    '-n --agree-tos --register-unsafely-without-email',
  ]);
}

/** The first certificate, and the job of cron that renews it. */
export interface Lego {
  readonly order: readonly string[];
  readonly renew: readonly string[];
}

/** From version 5 on, where one command orders and renews. */
export function legoLines(config: Config, name: string): Lego {
  const command = ['run --http', ...onPort(config, '--http.address :'), ...legoParts(config, name)];
  const bound = [...command, ...binding(config, '--eab --eab.kid', '--eab.hmac')];
  return { order: commandLines(['sudo lego', ...bound]), renew: everyNight('lego', command) };
}

/** Up to version 4, which distributions have. */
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

/** For a shell of root: acme.sh refuses sudo. Its installer has set up the job that renews. */
export function acmeShLines(config: Config, name: string): readonly string[] {
  const server = `--server ${shellWord(directoryUrl(config))}`;
  const account = binding(config, '--eab-kid', '--eab-hmac-key');
  const order = [`--issue --standalone -d ${shellWord(name)}`, ...onPort(config, '--httpport ')];
  return [
    ...(account.length > 0 ? commandLines(['acme.sh --register-account', server, ...account]) : []),
    ...commandLines(['acme.sh', ...order, server]),
  ];
}

/** A site of a Caddyfile. It names its CA itself: Caddy has one of its own for internal names. */
export function caddyLines(config: Config, name: string): readonly string[] {
  return [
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
    '    address: ":443"',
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

/** An option for the port that this server asks, where it is not the one of HTTP. */
function onPort({ server }: Config, option: string): readonly string[] {
  const port = server.httpValidationPort;
  return port === HTTP_PORT ? [] : [`${option}${port}`];
}

/** Options that bind a new account to a key (RFC 8555 §7.3.4), where that is required. */
function binding({ server }: Config, keyId: string, key: string): readonly string[] {
  return server.externalAccountRequired ? [`${keyId} ${BLANKS.keyId}`, `${key} ${BLANKS.key}`] : [];
}

/** Makes a job of it, which runs with hardly any variable, so that its program needs its path. */
function everyNight(program: string, parts: readonly string[]): readonly string[] {
  // cron takes a percent sign for the end of the command.
  const words = parts.map((part) => part.replaceAll('%', '\\%'));
  return commandLines([
    `echo '17 4 * * * root' "$(command -v ${program})"`,
    ...words.map((word) => (/^[\w@+:,./ -]+$/.test(word) ? word : shellWord(word))),
    `| sudo tee -a /etc/cron.d/${program}`,
  ]);
}

/** `parts` on as few lines as fit, each but the last continued; a part is never broken. */
export function commandLines(parts: readonly string[]): readonly string[] {
  const lines: string[] = [];
  for (const part of parts) {
    const longer = `${lines.at(-1)} ${part}`;
    if (lines.length > 0 && longer.length + 2 <= WIDTH) lines[lines.length - 1] = longer;
    else lines.push(lines.length === 0 ? part : `  ${part}`);
  }
  return lines.map((line, index) => (index < lines.length - 1 ? `${line} \\` : line));
}

/** Tells a client by `variable` whom to trust, and makes it root where it has to be. */
export function withRoot(
  variable: string,
  { rootFile, isRoot }: Reader,
  needsRoot: boolean,
): readonly string[] {
  const trust = rootFile === undefined ? [] : [`${variable}=${shellWord(rootFile)}`];
  if (isRoot || !needsRoot) return trust;
  // sudo hands on no variables of the shell.
  return [trust.length === 0 ? 'sudo' : `sudo env ${trust[0]}`];
}
