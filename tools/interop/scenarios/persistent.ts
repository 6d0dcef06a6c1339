// Clients that never write to the DNS: the domain's administrator publishes one record for their
// account (dns-persist-01), and that record validates all their orders.
// Invariant: the published record is exactly what the client prints.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { verifyChain } from '../checks/openssl.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { isInstalled, succeed } from '../program.ts';
import type { Scenario } from '../scenario.ts';

const PROGRAM = fileURLToPath(new URL('../clients/npm/persistent.ts', import.meta.url));
const SETTINGS = {
  challenge_types: ['dns-persist-01'],
  allow_subdomain_auth: true,
  caa_identities: ['ca.example.test'],
};

export const PERSISTENT_SCENARIOS: readonly Scenario[] = [
  {
    title: 'npm acme-client validates a domain, its wildcard and a subdomain by dns-persist-01',
    programs: ['openssl'],
    play: byLibrary,
  },
  // Debian has no suitable version, and no version before June 2026 supports such records.
  ...(isInstalled('acme.sh')
    ? [
        {
          title: 'acme.sh validates a domain and its wildcard by dns-persist-01',
          programs: ['acme.sh', 'openssl', 'curl'],
          play: byScript,
        },
      ]
    : []),
];

async function byLibrary(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ server: SETTINGS });
  const name = fixture.host('persistent');
  const home = fixture.path('client');
  mkdirSync(home);
  const chainFile = join(home, 'chain.pem');
  const args = [PROGRAM, akamu.directoryUrl, name, fixture.dnsApi.url, chainFile];
  await succeed(process.execPath, args, { NODE_EXTRA_CA_CERTS: akamu.trustFile });
  await verifyChain({ chainFile, akamu }, [name, `*.${name}`, `a.b.${name}`]);
}

async function byScript(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ server: SETTINGS });
  const name = fixture.host('persistent');
  const home = fixture.path('client');
  mkdirSync(home);
  const common = ['--home', home, '--server', akamu.directoryUrl, '--ca-bundle', akamu.trustFile];
  const run = (...args: readonly string[]): Promise<string> => {
    return succeed('acme.sh', [...common, ...args], { HOME: home });
  };
  const wanted = ['--make-dns-persist-value', '--dns-persist-wildcard', '--dns-persist-days', '9'];
  const output = await run(...wanted, '-d', name);
  const [, owner = '', value = ''] =
    /persist domain:(\S+)[\s\S]*?persist value :"([^"]+)"/.exec(output) ?? [];
  fixture.dnsApi.dns.set(owner, 'TXT', [value]);
  await run('--issue', '--dns-persist', '-d', name, '-d', `*.${name}`);
  const chainFile = join(home, `${name}_ecc`, 'fullchain.cer');
  await verifyChain({ chainFile, akamu }, [name, `*.${name}`]);
}
