// What goes wrong with loading a CA is a finding while it lasts.

import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fileId } from '../../ca/history/derive.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { codesOf, runChecks } from '../../testing/checks.ts';
import { configOf } from '../../testing/installation.ts';
import type { Member } from '../../testing/member.ts';
import { caLoadChecks } from './load-checks.ts';
import { withHost } from './testing/host.ts';

const checks = caLoadChecks();
const CODES = checks.flatMap(({ finds }) => Object.keys(finds));
const HEALTHY_WATCH = { failures: [], source: { nextKeys: { failures: [] } } };

/** The findings of these checks. */
async function findings({ caWatch, health }: Member) {
  await caWatch.refresh();
  await health.refresh();
  return health.findings.filter(({ code }) => CODES.includes(code));
}

/** The text of the only finding, which must have this code. */
async function finding(node: Member, expected: string): Promise<string> {
  const found = await findings(node);
  assert.equal(
    found.map(({ code }) => code),
    [expected],
  );
  return found.flatMap(({ message, details = [] }) => [message, ...details]).join(' ');
}

test('a CA that cannot be reloaded is an error until it can be', () =>
  withHost(async (host) => {
    allowWarnings('cannot reload the CA', 'change withdrawn');
    const node = await host.start();
    assert.equal(await findings(node), []);
    // Another node claims that the CA began with a key under another root.
    const [config, context] = host.ceremony();
    const files = { keyFile: host.path('x/key.pem'), certFile: host.path('x/cert.pem') };
    const roots = {
      rootKeyFile: host.path('x/root-key.pem'),
      rootCertFile: host.path('x/root.pem'),
    };
    const { chainPem: pem } = openCa({ ...config, ...files, ...roots }, context);
    const { command } = node.engine.operator() as OperatorSide;
    await command({ kind: 'add-ca-file', ca: 'main/first', pem, key: 'AAAA' });
    const expected = /cannot apply .* to CA "main" .*the same parent/;
    assert.match(await finding(node, 'ca-reload-failing'), expected);
    assert.match(await finding(node, 'ca-reload-failing'), expected);
    await command({ kind: 'withdraw-from-ca', type: 'file', id: fileId('main/first', pem) });
    assert.equal(await findings(node), []);
  }));

test('files that are damaged or replaced under a running node are a warning until it can use them', () =>
  withHost(async (host) => {
    const node = await host.start();
    for (const name of ['ca/cert.pem', 'ca/key.pem']) {
      const original = readFileSync(host.path(name));
      writeFileSync(host.path(name), 'junk');
      assert.match(await finding(node, 'ca-files-unusable'), name);
      writeFileSync(host.path(name), original);
      assert.equal(await findings(node), []);
    }
    host.replaceFiles();
    assert.match(await finding(node, 'ca-files-changed'), 'CA "main"');
    await host.stop();
    assert.equal(await findings(await host.start()), []);
  }));

test('a change that fails halfway is an error, and is applied once it can be', () =>
  withHost(async (host) => {
    allowWarnings('cannot check the CAs');
    const node = await host.start();
    const { engine } = node;
    const { configure } = engine;
    engine.configure = () => {
      throw new Error('out of order');
    };
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    for (let checks = 0; checks < 2; checks++) {
      assert.match(
        await finding(node, 'ca-reload-failing'),
        /check its CAs for changes out of order$/,
      );
    }
    engine.configure = configure;
    assert.equal(await findings(node), []);
    assert.is(engine.running!.node.context.policy.cas.length, 3);
  }));

test('a next key that does not open is a warning until it is replaced or unlisted', () =>
  withHost(async (host) => {
    allowWarnings('cannot open a key');
    const file = host.path('next.pem');
    host.settings = `next_key_files = ["${file}"]`;
    const node = await host.start();
    assert.equal(await findings(node), [], 'it may be copied here later');
    const damage = async (): Promise<void> => {
      writeFileSync(file, 'not a key', { mode: 0o600 });
      assert.match(await finding(node, 'ca-key-unreadable'), /cannot open the key \S+next\.pem/);
    };
    await damage();
    writeFileSync(file, generateCaKey('ec:P-256', randomBytes).toPem());
    assert.equal(await findings(node), []);
    await damage();
    assert.is(node.caWatch.source.nextKeys.of('main').length, 1, 'an opened key stays');
    node.reload({ settings: '' });
    assert.equal(await findings(node), []);
  }));

test('a password that protects nothing is a warning until the key is encrypted', () =>
  withHost(async (host) => {
    allowWarnings('a password is configured', 'ca-misconfigured');
    await host.startOnce();
    writeFileSync(host.path('password'), 'a long enough password', { mode: 0o600 });
    host.settings = `key_password_file = "${host.path('password')}"`;
    const node = await host.start();
    const unencrypted = (await findings(node)).filter((each) =>
      JSON.stringify(each).includes('is not encrypted'),
    );
    assert.is(unencrypted.length, 2, 'the other CA must inherit the password');
    assert.match(await host.run('ca encrypt'), /^0 /);
    assert.match(readFileSync(host.path('ca/key.pem'), 'utf8'), 'ENCRYPTED');
    assert.equal(await findings(node), []);
  }));

test('a chain that clients reject and a profile that is not offered are errors, and a wrong name is advice', () =>
  withHost(async (host) => {
    await host.startOnce();
    const ca = openCa(...host.ceremony());
    const authorities = new Map([['main', ca]]);
    const context = { config: configOf(host.path('.')), authorities, caWatch: HEALTHY_WATCH };
    const codes = (parts: object) => codesOf(checks, { ...context, ...parts });
    assert.equal(await codes({}), []);
    assert.equal(await codes({ nowMs: ca.startsMs - DAY_MS }), ['ca-rejected', 'ca-rejected']);
    assert.equal(await codes({ nowMs: ca.expiresMs }), [], 'ca-expired reports that');
    assert.equal(await codes({ config: configOf(host.path('.'), 'common_name = "Other"') }), [
      'ca-imperfect',
    ]);
    const config = configOf(
      host.path('.'),
      '[profiles.providers.local]\ntype = "builtin"\n[profiles.providers.local.profiles.vpn]\ndescription = "VPN"\neku = ["client_auth"]',
    );
    const limits = { ...ca.limits, allowsPurpose: (purpose: string) => purpose === 'serverAuth' };
    authorities.set('main', { ...ca, limits });
    const [found] = await runChecks(checks, { ...context, config });
    assert.is(found!.code, 'profile-unavailable');
    assert.match(
      found!.message,
      /^The profile "vpn" is not offered, because .* does not allow the eku/,
    );
  }));

test.run();
