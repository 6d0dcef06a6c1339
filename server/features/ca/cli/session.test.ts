// A new key is stored in the database only if that does not weaken it.

import { randomBytes } from 'node:crypto';
import { copyFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withHost } from '../testing/host.ts';

const RENEW = 'ca renew --new-key';

test('forbid_key_replication stops the command, and the server enforces it too', () =>
  withHost(async (host) => {
    host.settings = '[server]\nforbid_key_replication = true';
    const { caWatch } = await host.start();
    assert.match(await host.run(RENEW), /^1 .*forbid_key_replication is set, but/);
    host.settings = '';
    assert.match(await host.run(RENEW), /^1 .*no key is accepted/);
    await caWatch.refresh();
    assert.not(caWatch.source.files.some(({ key }) => key));
  }));

test('a key is not sealed under a cluster secret that the server has replaced', () =>
  withHost(async (host) => {
    const { secret, caWatch } = await host.start();
    // Without a token, the outdated secret would already fail to authenticate the command.
    const created = await host.node.admin('/admin/operators', {
      name: 'jane',
      role: 'administrator',
    });
    const env = { AKAMU_TOKEN: ((await created.json()) as { token: string }).token };
    copyFileSync(secret.file, host.path('outdated'));
    secret.save(secret.current.rotate(randomBytes(32)));
    copyFileSync(host.path('outdated'), secret.file);
    assert.match(await host.run(RENEW, { env }), /^1 .*does not have the current cluster secret/);
    await caWatch.refresh();
    assert.not(caWatch.source.files.some(({ key }) => key));
  }));

test('the advice of a command for the other CA does not lead to the default CA', () =>
  withHost(async (host) => {
    await host.start();
    assert.match(await host.run('ca csr --ca lab'), 'then run: akamu ca import FILE --ca lab');
    assert.match(await host.run('ca switch-root --ca lab'), /^1 .*new-root.* pass --ca lab to/);
    assert.not.match(await host.run('ca switch-root'), '--ca');
    const created = await host.run(`ca new-root --ca lab --new-root-key ${host.path('next.pem')}`);
    assert.match(created, 'then run akamu ca switch-root --ca lab');
    assert.not.match(created, '/ca/roots');
  }));

test.run();
