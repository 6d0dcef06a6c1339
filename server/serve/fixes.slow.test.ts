// The commands that findings print end those findings. Some features have a file of their own.

import { cpSync } from 'node:fs';
import { DAY_MS } from '../../core/lib/time.ts';
import { skipIf } from '../../core/testing/skip.ts';
import { shellWord } from '../../io/printable.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { OpensslPki } from '../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../tools/rig/requirements.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import { put } from '../cli/testing/node-directory.ts';
import type { FileNode } from '../features/cluster/testing/file-node.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { fixSuite, followFix, jumpClock, shell, singleNode, skipTime } from '../testing/fixes.ts';
import { standInValidator } from '../testing/member.ts';

allowWarnings('imported certificate that may have', 'imports-uncovered', 'token-expiring');

const test = fixSuite();
const opensslTest = skipIf(test, NO_OPENSSL);

for (const [name, days] of [
  ["Jo's $job", 29],
  ['-deploy', 31],
] as const) {
  test(`the 30-day token of "${name}" after ${days} days`, async () => {
    const node = await (await singleNode()).start();
    await shell(node, `akamu operator create --days 30 --role administrator -- ${shellWord(name)}`);
    skipTime(days * DAY_MS);
    await followFix(node, 'token-expiring', 'akamu operator token');
  });
}

test('a clock that has jumped', async () => {
  allowWarnings('clock confirmed', 'clock-untrusted');
  const node = await (await singleNode()).start();
  jumpClock(2 * DAY_MS);
  await followFix(node, 'clock-untrusted', 'akamu node confirm-clock');
});

test('pruning that waits for a confirmation', async () => {
  const node = await (await singleNode()).start();
  await shell(node, 'akamu cert create host.test --out host.crt');
  await node.stop();
  skipTime(400 * DAY_MS);
  node.edit((text) => `${text}[server]\ncertificate_retention_days = 90`);
  await followFix(await node.start(), 'pruning-stalled', 'akamu cert prune');
});

test('a TLS certificate that is about to expire', async () => {
  allowWarnings(
    'base_url uses port',
    'config-blocks-clients',
    'the server certificate expires soon',
    'tls-certificate',
  );
  const files = 'cert_file = "tls-cert.pem"\nkey_file = "tls-key.pem"';
  const node = await singleNode(`[tls]\nenabled = true\n${files}`);
  node.edit((text) => text.replace('acme.test', 'localhost'));
  makeTlsIdentity('.', Date.now() - 29 * DAY_MS);
  const first = () => makeTlsIdentity('.', Date.now());
  await followFix(await node.start(), 'tls-certificate', 'akamu reload', { first });
});

/** The CA of a VPN, with one imported client certificate and no CRL. */
async function vpnNode(): Promise<FileNode> {
  const node = await singleNode();
  const pki = new OpensslPki(node.directory);
  put({ 'data/ca/cert.pem': pki.certify('vpn') });
  cpSync('vpn.key', 'data/ca/key.pem');
  const extensions = [
    'basicConstraints=CA:FALSE',
    'keyUsage=digitalSignature',
    'extendedKeyUsage=clientAuth',
  ];
  pki.certify('laptop', { by: 'vpn', days: 300, extensions });
  await shell(await node.start(), 'akamu cert import laptop.pem');
  return node;
}

opensslTest('an imported certificate that no CRL covers', async () => {
  await followFix(await vpnNode(), 'imports-uncovered', 'akamu cert vouch');
});

test('an ACME certificate that would lose clientAuth', async () => {
  allowWarnings('client-auth-open');
  const node = await singleNode('[server]\ndefault_client_auth = true');
  node.validator = standInValidator();
  const client = new AcmeClient();
  await client.register((await node.start()).server);
  await client.certificate([node.server], 'host.test');
  node.edit((text) => text.replace('default_client_auth = true', ''));
  await node.restart();
  const first = () => node.edit((text) => `${text}default_client_auth = false`);
  await followFix(node, 'client-auth-open', 'akamu reload', { first });
});

test.run();
