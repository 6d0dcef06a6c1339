// Each way to revoke for keyCompromise names the other valid certificates with that key.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { toPem } from '../../../../io/pki/pem.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { UI } from '../../../console/paths.ts';
import { fixSuite, shell, singleNode } from '../../../testing/fixes.ts';
import { revokeKeyCommand } from '../../certificates/queries/same-key.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';

allowWarnings(
  'a key is blocked only once its',
  'only a partial match',
  'the compromised keys are also',
);

const COMMAND = /akamu cert revoke --key[ =]\S+ --reason keyCompromise/g;
const COMPROMISE = '--reason keyCompromise';

const test = fixSuite();
let node: FileNode;

test.before.each(async () => {
  node = await (await singleNode()).start();
});

/** Issues certificates for one new key, and returns the serial number of the first. */
async function shareKey(...hosts: readonly string[]): Promise<string> {
  const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
  const serials: string[] = [];
  for (const host of hosts) {
    const csr = makeCsr({ key, names: [{ type: 'dns', value: `${host}.test` }] });
    writeFileSync('host.csr', toPem('CERTIFICATE REQUEST', csr));
    const { out } = await node.run('cert', 'sign', 'host.csr', '--out', `${host}.crt`, '--json');
    serials.push(JSON.parse(out).serial);
  }
  return serials[0]!;
}

/** The hosts that the output names from its first warning on. */
function warnedOf(output: string): readonly string[] {
  const [, ...warnings] = output.split('warning: ');
  return (warnings.join().match(/\w+(?=\.test)/g) ?? []).sort();
}

test('a revocation by serial number or file prints a command that revokes the others', async () => {
  allowWarnings('the compromised key is also');
  const serial = await shareKey('web', 'mail', 'vpn');
  await shareKey('wiki');
  assert.equal(warnedOf(await shell(node, `akamu revoke ${serial} --reason superseded`)), []);
  let output = '';
  for (const line of [
    `revoke ${serial}`,
    'cert revoke web.crt --json',
    `revoke ${serial} --without-certificate --ca default`,
  ]) {
    output = await shell(node, `akamu ${line} ${COMPROMISE}`);
    assert.equal(warnedOf(output), ['mail', 'vpn'], line);
  }
  const last = await shell(node, output.match(COMMAND)![0]!);
  assert.equal([/2 certificates revoked/.test(last), warnedOf(last)], [true, []]);
  assert.match(await shell(node, 'akamu cert show mail.crt'), /revoked.*keyCompromise/);
  assert.match(await shell(node, 'akamu cert show wiki.crt'), /state +valid/);
});

test('so does a revocation that fails because no CRL lists it', async () => {
  allowWarnings('the compromised key is also');
  const serial = await shareKey('web', 'mail');
  node.edit((text) => `${text.replace(/\/(key|cert)\.pem/g, '/new/$1.pem')}id = "new"\n`);
  node.edit((text) => `${text}[server]\ncluster_secret_file = "data/ca/cluster-secret.pem"\n`);
  await node.restart();
  const { code, err } = await node.run('revoke', serial, ...COMPROMISE.split(' '));
  assert.equal([code, warnedOf(err)], [1, ['mail']]);
  assert.match(err, 'no CRL lists it');
});

for (const command of ['cert revoke', 'recall start --revoke-in 1']) {
  test(`${command} with a filter warns first of those that it leaves, and gives one command`, async () => {
    await shareKey('web1', 'web2', 'mail');
    await shareKey('web3', 'vpn');
    await shareKey('web4', 'web5');
    await shareKey('wiki');
    const args = [...command.split(' '), '--name', 'web*', ...COMPROMISE.split(' ')];
    const { err } = await node.run(...args);
    assert.match(err, /nothing was re(voked|called)/);
    assert.equal([warnedOf(err), err.match(COMMAND)!.length], [['mail', 'vpn'], 1]);
    assert.match(
      await shell(node, `${err.match(COMMAND)![0]} --name web`),
      '3 certificates revoked',
    );
    assert.match(await shell(node, err.match(COMMAND)![0]), '2 certificates revoked');
  });
}

test('a recall says that a renewal may keep the key', async () => {
  allowWarnings('these certificates');
  await shareKey('web');
  const recall = 'akamu recall start --name web';
  assert.not.match(await shell(node, recall), 'new keys');
  assert.match(await shell(node, `${recall} ${COMPROMISE}`), 'renew with new keys');
});

test("the API's response and the console's page name them too", async () => {
  const serial = await shareKey('web', 'mail');
  const created = await node.run('operator', 'create', 'jane', '--role', 'ca_ra', '--json');
  const { token } = JSON.parse(created.out);
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  const page = async () =>
    (await fetch(`${node.url}${UI}/certificates/${serial}`, { headers })).text();
  assert.not.match(await page(), 'mail.test');
  const body = JSON.stringify({ serial, reason: 1 });
  const response = await fetch(`${node.url}/admin/revoke`, { method: 'POST', headers, body });
  const { items, command } = JSON.parse(await response.text()).sameKey;
  assert.equal([items.length, items[0].names], [1, ['mail.test']]);
  for (const text of ['mail.test', `name="key" value="${items[0].key}"`])
    assert.match(await page(), text);
  await shell(node, command);
  assert.not.match(await page(), 'compromised key');
});

test('the command works for a hash that starts with a dash', async () => {
  const { code, err } = await runCommand(
    revokeKeyCommand(`-${'a'.repeat(42)}`)
      .split(' ')
      .slice(1),
  );
  assert.equal([code, err.includes('no certificate matches --key "-aaa')], [1, true], err);
});

test.run();
