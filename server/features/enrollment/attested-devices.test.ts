// What `config check`, `reload` and `status` say about attested devices, on a real node.

import { createPrivateKey, createPublicKey, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import { BASE_URL } from '../../testing/installation.ts';
import type { Member } from '../../testing/member.ts';
import { apple, appleObject, certified, root } from '../acme/validate/testing/device.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import { akamu } from './testing/device.ts';

const test = fixSuite();
const VENDOR = root();

/** Orders as an Apple device does, with a new account. Returns the order's status, or the refusal. */
async function enroll(node: FileNode, serial: string): Promise<string> {
  const client = new AcmeClient();
  const member = node.server as unknown as Member;
  const post = async (url: string, payload?: object) =>
    JSON.parse((await client.post(member, url, payload)).body);
  await client.register(member);
  const identifiers = [{ type: 'permanent-identifier', value: serial }];
  const order = await post(`${BASE_URL}/acme/new-order`, { identifiers });
  if (order.finalize === undefined) return order.detail;
  const [{ url, token }] = (await post(order.authorizations[0])).challenges;
  const key = generateCaKey('ec:P-256', randomBytes);
  const privateKey = createPrivateKey(key.toPem());
  const keys = { privateKey, publicKey: createPublicKey(privateKey) };
  const device = certified(VENDOR, { keys, extensions: apple(serial, 'udid', token) });
  await post(url, { attObj: toBase64Url(appleObject([device])) });
  const csr = toBase64Url(makeCsr({ key, names: [], commonName: serial }));
  return (await post(order.finalize, { csr })).status;
}

test('config check fails while attested devices would stop renewing by default', async () => {
  allowWarnings('attested device of CA', 'devices-cannot-renew');
  const node = await singleNode('[attestation]\napple_roots = ["vendor.der"]\n');
  writeFileSync('vendor.der', VENDOR.der);
  const allow = (line: string) => node.edit((text) => text.replace(/(?<=der"\]\n).*/s, line));
  const said = async (...args: string[]) => (await akamu(node, ...args)).replace(/\s+/g, ' ');
  const finding = async () => {
    await node.server.health.refresh();
    return node.server.health.findings.find(({ code }) => code === 'devices-cannot-renew')?.message;
  };
  await node.start();
  assert.match(await enroll(node, 'MAC1'), 'registered with an EAB key');
  assert.not.match(await said('config', 'check'), 'renew');

  allow('any_device = true');
  await said('reload');
  assert.is(await enroll(node, 'MAC1'), 'valid');
  assert.not.match(await said('config', 'check'), 'renew');
  assert.is(await finding(), undefined);

  const lost = /1 attested device .* could no longer renew \(MAC1\)/;
  for (const line of ['', 'devices = []']) {
    allow(line);
    const { code, err } = await node.run('config', 'check');
    assert.is(code, 1);
    assert.match(err.replace(/\s+/g, ' '), /\(MAC1\).* list your devices .* or set any_device/);
  }
  await said('config', 'check', '--start-only');
  assert.match(await said('reload'), lost);
  assert.match((await finding())!, /^1 attested device .* cannot renew$/);
  assert.match(await enroll(node, 'MAC1'), 'registered with an EAB key');

  for (const line of ['any_device = false', 'devices = ["MAC2"]']) {
    allow(line);
    assert.match(await said('config', 'check'), lost, 'a deliberate change must only warn');
  }
  allow('devices = ["MAC1"]');
  assert.not.match(await said('reload'), 'renew');
  assert.is(await finding(), undefined);
  assert.is(await enroll(node, 'MAC1'), 'valid');
});

test.run();
