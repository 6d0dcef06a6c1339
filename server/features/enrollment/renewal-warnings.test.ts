// What `config check`, `reload` and `status` say when a change ends renewals, on a real node.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import { akamu, createKey, Device, json, withEst } from './testing/device.ts';

const test = fixSuite();
const PROFILES = `[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.router]
description = "Routers"
[profiles.providers.local.profiles.tlsserver]
description = "Servers"`;

test('an imposed profile is reported with its devices, until the advice is followed', async () => {
  allowWarnings('EST device with the profile', 'devices-cannot-renew');
  const node = await (await withEst(await singleNode(), PROFILES)).start();
  const said = async (...args: string[]) => (await akamu(node, ...args)).replace(/\s+/g, ' ');
  const finding = async () => {
    await node.server.health.refresh();
    return node.server.health.findings.find(({ code }) => code === 'devices-cannot-renew');
  };
  const router = new Device('r1.net.test');
  await router.enroll(node, await createKey(node, '--kid', 'r1'), {
    path: '/.well-known/est/router/simpleenroll',
  });
  const safe = await new Device('r2.net.test').enroll(
    node,
    await createKey(node, '--profile', 'router'),
  );
  assert.not.match(await said('config', 'check'), 'renew');
  assert.is(await finding(), undefined);

  node.edit((text) => `${text}\n[policy]\nprofile = "tlsserver"\n`);
  for (const args of [['config', 'check'], ['reload']]) {
    assert.match(
      await said(...args),
      /1 EST device with the profile "router" could no longer renew \(r1\.net\.test\): .* imposes the profile "tlsserver" .* set profile = "router" in \[policy\.bindings\.KEY_ID\] for their EAB keys \(r1\)/,
    );
  }
  const { message, details } = (await finding())!;
  assert.is(message, '1 EST device with the profile "router" cannot renew');
  assert.match(details!.join(), /^\S+ +r1\.net\.test .*imposes the profile "tlsserver"$/);
  assert.is((await router.tryRenewal(node)).status, 403);
  await safe.renew(node);

  node.edit((text) => `${text}\n[policy.bindings.r1]\nprofile = "router"\n`);
  assert.not.match(await said('reload'), 'renew');
  assert.is(await finding(), undefined);
  await router.renew(node);

  node.edit((text) => text.replace(/est_listen_addr.*/, ''));
  await node.stop();
  const { warnings } = await json(node, 'config', 'check');
  assert.match(JSON.stringify(warnings), /2 EST devices .* EST is off/);
});

test('an imposed profile is not blamed for a device that could not renew without it either', async () => {
  allowWarnings('EST device with the profile');
  const node = await (await withEst(await singleNode(), PROFILES)).start();
  await new Device('r1.net.test').enroll(node, await createKey(node), {
    path: '/.well-known/est/router/simpleenroll',
  });
  const check = async () => (await akamu(node, 'config', 'check')).replace(/\s+/g, ' ');
  node.edit((text) => `${text}\n[policy]\nprofile = "tlsserver"\ndenied_names = ["net.test"]\n`);
  assert.match(await check(), /1 EST device .* is excluded .* fix: allow their names\. /);
  node.edit((text) => text.replace(/denied_names.*/, '').replace('.router]', '.other]'));
  assert.match(await check(), /no longer offers the profile "router" .* restore the setting\. /);
});

test("a new root's name constraints are reported in its plan, and before its key takes over", async () => {
  allowWarnings('EST device of CA');
  const node = await (await withEst(await singleNode('name_constraints = []'))).start();
  const key = await createKey(node, '--shared');
  for (const name of ['r1.east.net.test', 'r2.west.net.test'])
    await new Device(name).enroll(node, key);
  node.edit((text) =>
    text.replace('name_constraints = []', 'name_constraints = ["acme.test", "west.net.test"]'),
  );
  const keys = ['--root-key', 'data/ca/root-key.pem', '--new-root-key', 'next-key.pem'];
  for (const args of [
    ['ca', 'new-root', ...keys, '--yes'],
    ['config', 'check'],
  ]) {
    assert.match(
      (await akamu(node, ...args)).replace(/\s+/g, ' '),
      /1 EST device of CA "default" could no longer renew \(r1\.east\.net\.test\): .*name constraints/,
    );
  }
});

test('eab create warns of a grant that the name constraints rule out', async () => {
  allowWarnings('name constraints or the name policy');
  const node = await (await singleNode('name_constraints = ["net.test", "acme.test"]')).start();
  const output = await akamu(node, 'eab', 'create', '--grant', '*.test,other.example');
  assert.match(output, /warning: .* from certifying other\.example;/);
});

test.run();
