// Web servers that get their own certificates: they run until they have one, answer the challenges
// themselves, and are then stopped. Invariant: none outlives its visit.

import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freeStablePorts } from '../../rig/ports.ts';
import { runUntil } from '../program.ts';
import type { Client, Visit } from './visit.ts';

export const SERVER_CLIENTS: readonly Client[] = [
  { title: 'Caddy', programs: ['caddy'], obtain: caddy },
  { title: 'Apache with mod_md', programs: ['apache2'], obtain: apache },
];

export const TRAEFIK: Client = { title: 'Traefik', programs: ['traefik'], obtain: traefik };

/** `more`: further settings of its ACME issuer. */
export async function caddy(visit: Visit, more: object = {}): Promise<string> {
  const { home, name, directoryUrl, trustFile, httpPort, tlsAlpnPort } = visit;
  const [port = 0] = await freeStablePorts(1);
  const challenges = {
    http: { alternate_port: httpPort },
    'tls-alpn': { alternate_port: tlsAlpnPort },
  };
  const issuer = {
    module: 'acme',
    ca: directoryUrl,
    trusted_roots_pem_files: [trustFile],
    challenges,
    ...more,
  };
  const site = { listen: [`127.0.0.1:${port}`], routes: [{ match: [{ host: [name] }] }] };
  const configFile = join(home, 'caddy.json');
  writeFileSync(
    configFile,
    JSON.stringify({
      admin: { disabled: true, config: { persist: false } },
      storage: { module: 'file_system', root: home },
      apps: {
        http: { http_port: httpPort, https_port: port, servers: { site } },
        tls: { automation: { policies: [{ subjects: [name], issuers: [issuer] }] } },
      },
    }),
  );
  const chain = caddyChainFile(visit);
  const args = ['run', '--config', configFile];
  await runUntil(() => isWritten(chain), 'caddy', args, { HOME: home });
  return chain;
}

/** Where Caddy saves a certificate, if its storage is in `home`. */
export function caddyChainFile(visit: Pick<Visit, 'home' | 'name' | 'directoryUrl'>): string {
  const { home, name, directoryUrl } = visit;
  const { host, pathname } = new URL(directoryUrl);
  const ca = `${host.replace(':', '-')}${pathname.replaceAll('/', '-')}`;
  return join(home, 'certificates', ca, name, `${name}.crt`);
}

async function apache(visit: Visit): Promise<string> {
  const { home, name, directoryUrl, trustFile, httpPort } = visit;
  const [port = 0] = await freeStablePorts(1);
  // It switches to its own user, which needs access to the directory.
  for (let path = home; path.startsWith(`${tmpdir()}/`); path = dirname(path)) {
    chmodSync(path, 0o755);
  }
  mkdirSync(join(home, 'md'), { mode: 0o755 });
  // That user cannot enter the CA's directory.
  copyFileSync(trustFile, join(home, 'akamu.crt'));
  const modules = ['mpm_event', 'authz_core', 'ssl', 'md'].map(
    (module) => `LoadModule ${module}_module /usr/lib/apache2/modules/mod_${module}.so`,
  );
  const configFile = join(home, 'apache.conf');
  const lines = [
    ...modules,
    `ServerRoot ${home}`,
    `PidFile ${home}/pid`,
    'Mutex sem',
    `ErrorLog ${home}/error.log`,
    'LogLevel warn md:info',
    'User www-data',
    'Group www-data',
    `ServerName ${name}`,
    `Listen 127.0.0.1:${httpPort}`,
    `Listen 127.0.0.1:${port}`,
    `MDStoreDir ${home}/md`,
    `MDCertificateAuthority ${directoryUrl}`,
    `MDCACertificateFile ${home}/akamu.crt`,
    'MDCertificateAgreement accepted',
    'MDContactEmail admin@example.test',
    `MDPortMap http:${httpPort} https:-`,
    `MDomain ${name}`,
    `<VirtualHost 127.0.0.1:${port}>`,
    `ServerName ${name}`,
    'SSLEngine on',
    '</VirtualHost>',
  ];
  writeFileSync(configFile, `${lines.join('\n')}\n`);
  // The certificate is staged there until Apache next starts.
  const chain = join(home, 'md', 'staging', name, 'pubcert.pem');
  await runUntil(() => isWritten(chain), 'apache2', ['-f', configFile, '-D', 'FOREGROUND']);
  return chain;
}

/** Configured as in docs/guide/clients.md. */
async function traefik(visit: Visit): Promise<string> {
  const { home, name, directoryUrl, trustFile, httpPort } = visit;
  const [port = 0] = await freeStablePorts(1);
  // JSON is valid YAML.
  const write = (file: string, content: object): string => {
    writeFileSync(join(home, file), JSON.stringify(content));
    return join(home, file);
  };
  const site = {
    rule: `Host(\`${name}\`)`,
    entryPoints: ['websecure'],
    service: 'noop@internal',
    tls: { certResolver: 'private' },
  };
  const storage = join(home, 'acme.json');
  const acme = {
    caServer: directoryUrl,
    email: 'ops@example.test',
    storage,
    httpChallenge: { entryPoint: 'web' },
  };
  const configFile = write('traefik.yml', {
    global: { checkNewVersion: false, sendAnonymousUsage: false },
    entryPoints: {
      web: { address: `127.0.0.1:${httpPort}` },
      websecure: { address: `127.0.0.1:${port}` },
    },
    providers: { file: { filename: write('routers.yml', { http: { routers: { site } } }) } },
    certificatesResolvers: { private: { acme } },
  });
  // Traefik rewrites its storage in place, so the file is not always valid JSON.
  const stored = (): string | undefined => {
    const text = existsSync(storage) ? readFileSync(storage, 'utf8') : '';
    return /"certificate": *"([^"]+)"/.exec(text)?.[1];
  };
  const environment = { HOME: home, LEGO_CA_CERTIFICATES: trustFile };
  const args = ['--configFile', configFile];
  await runUntil(() => stored() !== undefined, 'traefik', args, environment);
  const chain = join(home, 'chain.pem');
  writeFileSync(chain, Buffer.from(stored()!, 'base64'));
  return chain;
}

/** Apache creates the file before writing it, and leaves it empty if stopped in between. */
export function isWritten(chain: string): boolean {
  return existsSync(chain) && /END CERTIFICATE-+\s*$/.test(readFileSync(chain, 'utf8'));
}
