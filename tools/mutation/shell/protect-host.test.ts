import { spawnSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { protectHost } from './protect-host.ts';

const canMount = spawnSync('unshare', ['--mount', 'mount', '--bind', '/etc', '/etc']).status === 0;

skipIf(test, canMount ? undefined : 'needs root and mount namespaces')(
  "root can write temporary files, but not the host's, and cannot reach systemd",
  () => {
    const script = `for path in /etc /usr/local /var/lib "$0"; do [ ! -w "$path" ] || echo "$path"; done
      ls -A /run/systemd`;
    const directory = tempDir();
    const [program, ...args] = [...protectHost(), 'sh', '-c', script, directory];
    assert.is(spawnSync(program, args, { encoding: 'utf8' }).stdout, `${directory}\n`);
  },
);

test('without that protection root is refused, and other users need none', async () => {
  await withStub(process, 'env', { PATH: tempDir() }, async () => {
    await withStub(
      process,
      'geteuid',
      () => 0,
      () => assert.throws(protectHost, /other than root/),
    );
    await withStub(
      process,
      'geteuid',
      () => 1000,
      () => assert.equal(protectHost(), []),
    );
  });
});

test.run();
