// What each way of revoking says about a holder that enrolled over EST, at a running node.

import { randomBytes } from 'node:crypto';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import {
  akamu,
  certificatesIn,
  createKey,
  Device,
  json,
  send,
  withEst,
} from '../enrollment/testing/device.ts';
import { Issuer, PROFILE, section } from '../enrollment/testing/issuer.ts';

const test = fixSuite();
const CAN_ENROLL = 'can still enroll again with any token that [tokens.ci] accepts';
const BARRED = 'can never enroll with the profile "ci" again';

async function setUp() {
  const issuer = await new Issuer().start();
  const node = await (await withEst(await singleNode(), PROFILE + section(issuer.url))).start();
  const enroll = async (): Promise<string> => {
    const csr = Buffer.from(makeCsr({ key: generateCaKey('ec:P-256', randomBytes), names: [] }));
    const headers = { authorization: `Bearer ${issuer.token({ sub: 'job' })}` };
    const reply = await send(node, 'ci/simpleenroll', { headers }, csr.toString('base64'));
    return certificatesIn(reply)[0]!.serialNumber.toLowerCase();
  };
  const serial = await enroll();
  const { account } = await json(node, 'cert', 'show', serial);
  const reload = (change: (text: string) => string) => {
    node.edit(change);
    return akamu(node, 'reload');
  };
  return { issuer, node, enroll, reload, serial, account };
}

/** The output of a command, with its lines joined. */
async function said(node: FileNode, ...args: string[]): Promise<string> {
  return (await akamu(node, ...args)).replace(/\s+/g, ' ');
}

/** Returns a function that fetches console pages as a new operator with these options. */
async function consoleOf(node: FileNode, ...options: string[]) {
  const { token } = await json(node, 'operator', 'create', 'jane', ...options);
  const headers = { Authorization: `Bearer ${token}` };
  return async (path: string) => (await fetch(`${node.url}/admin/ui/${path}`, { headers })).text();
}

test('every way of revoking says that a workload can enroll again, and how to stop that', async () => {
  allowWarnings('workloads hold');
  const { node, enroll, serial, account } = await setUp();
  const page = await consoleOf(node, '--role', 'administrator');
  const dialog = await page(`certificates/${serial}`);
  const single = await said(node, 'revoke', serial);
  const notice = await page(`certificates/${serial}`);
  await enroll();
  await enroll();
  const recall = await said(node, 'recall', 'start', '--account', account, '--yes');
  assert.match(recall, /workloads hold 2 of these .* cannot notify them or lock them out/);
  const bulk = await said(node, 'cert', 'revoke', '--account', account, '--yes');
  for (const text of [dialog, single, notice, bulk]) {
    assert.is(text.split(CAN_ENROLL).length, 2, text);
    assert.match(text, `permanently, run: akamu account deactivate ${account}`);
  }
  const { workload, sameHolder } = await json(node, 'revoke', serial);
  assert.equal([workload.account, workload.canEnroll], [account, true]);
  assert.equal(sameHolder.workload, workload);
});

test('a workload whose account is deactivated is not said to come back', async () => {
  allowWarnings('workloads hold');
  const { node, enroll, serial, account } = await setUp();
  await enroll();
  for (const args of [
    ['account', 'deactivate', account],
    ['revoke', serial],
    ['cert', 'revoke', '--account', account, '--yes'],
  ]) {
    const text = await said(node, ...args);
    assert.match(text, `${BARRED}. Other subjects`);
    assert.not.match(text, /can still enroll|akamu account deactivate (?!ID )/);
  }
  assert.is((await json(node, 'revoke', serial)).workload.canEnroll, false);
});

test('nor is one whose section was removed, or has another issuer', async () => {
  const { issuer, node, reload, serial, account } = await setUp();
  const page = await consoleOf(node, '--role', 'administrator');
  const other = section('https://other.test');
  for (const [before, after] of [
    [section(issuer.url), other],
    [other, ''],
  ] as const) {
    await reload((text) => text.replace(before, after));
    const text = await said(node, 'revoke', serial);
    assert.match(text, 'cannot enroll with the profile "ci" while this node has no [tokens.ci]');
    assert.not.match(text, /can still enroll|Other subjects/);
  }
  for (const text of [
    await page(`accounts/${account}`),
    await said(node, 'account', 'deactivate', account),
  ]) {
    assert.match(text, 'can never enroll');
    assert.not.match(text, '[tokens.ci]');
  }
});

test('a renamed profile is named, because it gives a barred subject a new account', async () => {
  const { node, reload, account } = await setUp();
  await reload((text) => text.replaceAll('.ci]', '.jobs]'));
  assert.match(
    await said(node, 'account', 'deactivate', account),
    `${BARRED}. [tokens.jobs] trusts the same issuer`,
  );
});

test('an operator who cannot see accounts learns that the holder may come back', async () => {
  const { node, serial } = await setUp();
  const page = await consoleOf(node, '--role', 'ca_ra', '--ca', 'default');
  const text = await page(`certificates/${serial}`);
  assert.match(text, 'may be able to enroll again');
  assert.not.match(text, '[tokens.ci]');
  const manual = await json(node, 'cert', 'create', 'nas.test');
  assert.not.match(await said(node, 'revoke', manual.serial), 'enroll');
});

test('certificates with a compromised key are listed once, and are not said to renew', async () => {
  allowWarnings('the compromised key is also');
  const { node } = await setUp();
  const key = await createKey(node, '--shared');
  const device = await new Device('r1.net.test').enroll(node, key);
  const first = device.serial;
  await device.renew(node);
  const second = device.serial;
  await device.renew(node);
  const rekeyed = await new Device('r1.net.test').enroll(node, key);
  const text = await said(node, 'revoke', first, '--reason', 'keyCompromise');
  assert.match(text, `has 1 other valid certificate: ${rekeyed.serial}`);
  assert.match(text, 'the compromised key is also in 2 valid certificates');
  assert.is(text.split(second.slice(0, 12)).length, 2);
  assert.is((await device.tryRenewal(node)).status, 403);
  const page = await (await consoleOf(node, '--role', 'auditor'))(`certificates/${first}`);
  assert.is(page.split(`/certificates/${second}`).length, 2);
  assert.is((await json(node, 'revoke', first)).sameHolder.items.length, 3);
  for (const each of [text, page, await said(node, 'revoke', second)]) {
    assert.match(each, 'cannot renew with the compromised key');
    assert.not.match(each, 'can still renew');
  }
});

test('a device whose account only the journal has kept is listed without an EAB key', async () => {
  allowWarnings(DATA_LOST);
  const { node } = await setUp();
  const [database, copy] = [join(node.data, 'akamu.db'), join(node.directory, 'copy.db')];
  await node.stop();
  copyFileSync(database, copy);
  await node.start();
  const device = await new Device('r1.net.test').enroll(node, await createKey(node));
  await akamu(
    node,
    'account',
    'deactivate',
    (await json(node, 'cert', 'show', device.serial)).account,
  );
  await node.stop();
  copyFileSync(copy, database);
  await node.start();
  assert.match(await said(node, 'account', 'list'), 'deactivated (EST, EAB key unknown)');
});

test.run();
