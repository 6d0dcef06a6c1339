// The CA files and cluster secrets with which a node refuses to start.

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { caContext, replaceFiles, SecretHost } from './testing/secret-host.ts';

test('replaced files are refused if keys must not be replicated', async () => {
  const host = new SecretHost('forbidden');
  host.server = 'forbid_key_replication = true';
  await replaceFiles(host);
  await host.refuses(/forbid_key_replication is set.*next_key_files/);
});

test("replaced files are refused if another CA's plain key would open the new one", async () => {
  const host = new SecretHost('weaker');
  host.cas.push(['prod', 'prod']);
  const settings = await host.run(({ config }) => plainConfig(config, config.ca[1]!));
  const keyPasswordFile = host.path('password');
  writeFileSync(keyPasswordFile, 'a password of this CA');
  host.ca = `key_password_file = "${keyPasswordFile}"`;
  host.remove('prod/key.pem', 'prod/cert.pem');
  openCa({ ...settings, keyPasswordFile }, caContext());
  await host.refuses(/has a new key, and .* unencrypted key of CA default/);
});

test('without the secret, replaced files are refused with a remedy', async () => {
  const host = new SecretHost('lost');
  await replaceFiles(host);
  host.remove('ca/cluster-secret.pem');
  await host.refuses(/cluster secret is missing; put the previous files back/);
});

test("a database refuses another secret, and a deleted CA's secret is not reused", async () => {
  allowWarnings('belonged to a different CA');
  const [first, second] = [new SecretHost('first'), new SecretHost('second')];
  const secret = await first.fingerprint();
  assert.is.not(await second.fingerprint(), secret);
  second.copy(first, 'key', 'cert', 'root');
  second.remove('akamu.db');
  assert.is(await second.fingerprint(), secret);
  assert.match(second.lines.join(), 'belonged to a different CA');

  const file = first.path('ca/cluster-secret.pem');
  await first.run(async (node) => {
    node.secret.save(node.secret.current.rotate(randomBytes(32)));
    await node.secret.remember(node.store, node.log);
  });
  const rotated = readFileSync(file, 'utf8');
  first.copy(second, 'cluster-secret');
  await first.refuses(/was used with a cluster secret that is not in .*cluster-secret.pem/);
  writeFileSync(file, rotated.slice(0, 99));
  await first.refuses(/is damaged/);
  writeFileSync(file, Buffer.from(`\uFEFF${rotated.replaceAll('\n', '\r\n')}`, 'utf16le'));
  assert.is(await first.run((node) => node.secret.current.generation), 1);
  assert.not(existsSync(`${file}.new`));
});

test("another CA's secret is not set aside once it has been rotated", async () => {
  const [first, second] = [new SecretHost('rotated'), new SecretHost('newcomer')];
  await first.run(({ secret }) => secret.save(secret.current.rotate(randomBytes(32))));
  await second.fingerprint();
  second.remove('akamu.db');
  second.copy(first, 'cluster-secret');
  await second.refuses(/is the cluster secret of a different CA/);
});

test.run();
