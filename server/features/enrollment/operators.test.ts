// What operators see of devices, and what their commands say about them.

import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fixSuite, jumpClock, singleNode } from '../../testing/fixes.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import { akamu, createKey, Device, json, send, withEst } from './testing/device.ts';

const test = fixSuite();
/** A certificate renews another only if it expires later. */
const SOON_MS = 2_000;

async function estNode(): Promise<FileNode> {
  return (await withEst(await singleNode())).start();
}

/** The output of a command, with its lines joined. */
async function said(node: FileNode, ...args: string[]): Promise<string> {
  return (await akamu(node, ...args)).replace(/\s+/g, ' ');
}

async function accountOf(node: FileNode, { serial }: Device): Promise<string> {
  return (await json(node, 'cert', 'show', serial)).account;
}

async function finding(node: FileNode, code: string) {
  await node.server.health.refresh();
  return node.server.health.findings.find((each) => each.code === code);
}

test('accounts and certificates show how they were enrolled', async () => {
  const node = await estNode();
  const device = await new Device('r1.net.test').enroll(node, await createKey(node, '--kid', 'r1'));
  const first = device.serial;
  jumpClock(SOON_MS);
  await device.renew(node);
  const account = await accountOf(node, device);
  const shown = await said(node, 'cert', 'show', first);
  assert.match(shown, /renewed yes .* enrolled over EST, with an EAB key EAB key r1 /);
  assert.not.match(shown, ' order ');
  assert.match(
    await said(node, 'cert', 'show', device.serial),
    'enrolled over EST, with an earlier certificate',
  );
  assert.is((await json(node, 'cert', 'show', device.serial)).enrollment, 'est-certificate');
  assert.is((await json(node, 'account', 'show', account)).enrollment, 'est-password');
  assert.not.match(await said(node, 'account', 'show', account), 'thumbprint');
  assert.match(await said(node, 'account', 'list'), 'valid (EST, EAB key r1)');

  const { token } = await json(node, 'operator', 'create', 'jane', '--role', 'administrator');
  const page = async (path: string) => {
    const headers = { Authorization: `Bearer ${token}` };
    return (await fetch(`${node.url}/admin/ui/${path}`, { headers })).text();
  };
  for (const [path, text] of [
    [`certificates/${first}`, 'Over EST, with an EAB key'],
    [`accounts/${account}`, 'Over EST, with an EAB key'],
    ['audit?type=certificate', 'est/'],
  ] as const) {
    assert.match(await page(path), text);
    assert.not.match(await page(path), /\/orders[/?]/);
  }
});

test('each withdrawal says what a device with its own key can still do', async () => {
  const node = await estNode();
  const key = await createKey(node, '--kid', 'r1');
  const device = await new Device('r1.net.test').enroll(node, key);
  const account = await accountOf(node, device);
  assert.match(
    await said(node, 'revoke', device.serial),
    `can still renew over EST with any other valid certificate, or enroll again with the EAB key r1 and the private key that first used it, unless that is compromised. To stop both, run: akamu account deactivate ${account}`,
  );
  await device.enroll(node, key);
  assert.match(
    await said(node, 'account', 'deactivate', account),
    `can no longer renew over EST, or enroll with its EAB key. The account's certificates stay valid. To revoke them, run: akamu cert revoke --account ${account}`,
  );
  assert.is((await device.tryRenewal(node)).status, 403);
  assert.match(await said(node, 'revoke', device.serial), 'can no longer renew');
});

test('and what a shared key can still do', async () => {
  allowWarnings('EST devices hold');
  const node = await estNode();
  const key = await createKey(node, '--kid', 'fleet', '--shared');
  const [one, two] = await Promise.all(
    ['r1', 'r2'].map((host) => new Device(`${host}.net.test`).enroll(node, key)),
  );
  assert.match(
    await said(node, 'account', 'deactivate', await accountOf(node, one!)),
    /shared EAB key fleet can still enroll any other set of names\. .* run: akamu eab revoke fleet/,
  );
  await two!.renew(node);
  assert.match(
    await said(node, 'cert', 'revoke', '--exact-name', 'r1.net.test', '--yes'),
    'EST devices hold 1 of these',
  );
  assert.match(await said(node, 'eab', 'revoke', 'fleet'), 'can no longer renew over EST');
  assert.is((await two!.tryRenewal(node)).status, 403);
  assert.match(await said(node, 'revoke', two!.serial), 'can no longer renew over EST, or enroll');
  assert.not.match(await said(node, 'eab', 'revoke', (await createKey(node)).kid), 'EST');
});

test('a recall says that it cannot notify a device, and notices its renewal', async () => {
  allowWarnings('EST devices hold');
  const node = await estNode();
  const device = await new Device('r1.net.test').enroll(node, await createKey(node));
  await akamu(node, 'cert', 'create', 'nas.test');
  const recall = (name: string) =>
    said(node, 'recall', 'start', '--exact-name', name, '--as', name[0]!, '--yes');
  assert.match(await recall('r1.net.test'), 'a recall cannot notify them');
  assert.not.match(await recall('nas.test'), 'EST');
  jumpClock(SOON_MS);
  await device.renew(node);
  const [old] = (await json(node, 'cert', 'list', '--recall', 'r')).items;
  assert.is(old.renewed, true);
});

test('a device that stops renewing becomes overdue, until it renews', async () => {
  allowWarnings('certificates-overdue', 'clock-untrusted');
  const node = await estNode();
  const device = await new Device('r1.net.test').enroll(node, await createKey(node));
  assert.is(await finding(node, 'certificates-overdue'), undefined);
  jumpClock(Date.parse(device.certificate!.validTo) - Date.now() - DAY_MS);
  assert.match((await finding(node, 'certificates-overdue'))!.details!.join(), 'r1.net.test');
  // To this process's TLS client, the listener's new certificate is from the future.
  await device.renew(node, { rejectUnauthorized: false });
  assert.is(await finding(node, 'certificates-overdue'), undefined);
});

test('an enrollment does not show that ACME clients can reach the node', async () => {
  const node = await estNode();
  await new Device('r1.net.test').enroll(node, await createKey(node));
  assert.ok(await finding(node, 'config-blocks-clients'));
});

test('a refusal reaches the metrics, the audit log and a finding, which a certificate ends', async () => {
  const node = await estNode();
  const [key, device] = [await createKey(node), new Device('r1.net.test')];
  await send(node, 'simpleenroll', {}, device.csr);
  await send(node, 'serverkeygen', key, device.csr);
  assert.is(await finding(node, 'requests-denied'), undefined);
  await send(node, 'simpleenroll', { auth: `${key.auth}x` }, device.csr);
  await send(node, 'simpleenroll', key, 'no CSR');
  const { details, fix } = (await finding(node, 'requests-denied'))!;
  assert.match(details!.join('\n'), 'r1.net.test, from 127.0.0.1: wrong user name or password');
  assert.match(details!.join('\n'), 'from 127.0.0.1: found no CSR');
  assert.match(fix, /CSRs|EAB keys/);
  const audited = () => said(node, 'audit', 'list', '--type', 'denied', '--json');
  await node.until('audit the refusal', async () => (await audited()).includes('wrong user name'));
  await send(node, 'simpleenroll', key, device.csr.slice(0, 100));
  await node.until('audit the next reason', async () => (await audited()).includes('incomplete'));
  await device.enroll(node, key);
  assert.is(await finding(node, 'requests-denied'), undefined);
  const metrics = await (await fetch(`${node.url}/metrics`)).text();
  for (const line of [
    'akamu_http_requests_total{route="est-simpleenroll",status="401"} 2',
    'akamu_http_requests_total{route="est-simpleenroll",status="200"} 1',
    'akamu_acme_problems_total{type="unauthorized"} 1',
    'akamu_acme_problems_total{type="badCSR"} 2',
  ])
    assert.match(metrics, `\n${line}\n`);
});

test.run();
