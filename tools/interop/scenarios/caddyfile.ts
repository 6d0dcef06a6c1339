// Caddy with the guide's Caddyfile, also for the names that it would give to its own CA.
// The guide turns tls-alpn-01 off because Caddy 2.6 fails it for IP addresses, which costs two minutes.

import { readFileSync, writeFileSync } from 'node:fs';
import { verifyChain } from '../checks/openssl.ts';
import { caddyChainFile, isWritten } from '../clients/servers.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { runUntil } from '../program.ts';
import type { Scenario } from '../scenario.ts';

const GUIDE = new URL('../../../docs/guide/clients.md', import.meta.url);

export const CADDYFILE_SCENARIO: Scenario = {
  title: "Caddy gets a .local name and an IP address with the guide's Caddyfile",
  programs: ['caddy', 'openssl'],
  play,
};

async function play(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server();
  const directoryUrl = `${akamu.baseUrl}/acme/directory`;
  const host = fixture.host('www');
  const names = [host, `${host}.local`, '127.0.0.1'];
  fixture.dnsApi.addHost(`${host}.local`);
  const home = fixture.path('caddy');
  const options = [
    'admin off',
    'skip_install_trust',
    'default_bind 127.0.0.1',
    `storage file_system ${home}`,
    `http_port ${fixture.httpPort}`,
    `https_port ${fixture.tlsAlpnPort}`,
  ];
  const [, block] = /^### Caddy$.*?^```text\n(.*?)^```/ms.exec(readFileSync(GUIDE, 'utf8'))!;
  const sites = block!
    .replace('https://ca.example.com/acme/directory', directoryUrl)
    .replace('/etc/caddy/akamu.crt', akamu.trustFile)
    .replace('www.example.com', names.join(', '));
  const file = fixture.path('Caddyfile');
  writeFileSync(file, ['{', ...options, '}', sites].join('\n'));
  const chainOf = (name: string) => caddyChainFile({ home, directoryUrl, name });
  const isDone = () => names.map(chainOf).every(isWritten);
  await runUntil(isDone, 'caddy', ['run', '--config', file], { HOME: home });
  for (const name of names) await verifyChain({ chainFile: chainOf(name), akamu }, [name]);
}
