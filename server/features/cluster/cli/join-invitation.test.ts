// What `akamu cluster join FILE` says about the listen addresses that it changes.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { useCheapPassphrases } from '../../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { enter } from '../../../cli/testing/node-directory.ts';
import { sealBundle } from '../setup/invitation-file.ts';

const PASSPHRASE = 'a passphrase for this test';
const home = process.cwd();

useCheapPassphrases(test);
test.after(() => process.chdir(home));

async function joinNotes(settings: string, address = '10.0.0.2'): Promise<readonly string[]> {
  const urls = [`http://${address.replace(/2$/, '1')}:8082`];
  const invitation = { expiresMs: Date.now() + 60_000, urls, files: [] };
  enter(tempDir(), { invite: sealBundle({ ...invitation, settings }, PASSPHRASE) });
  const args = ['cluster', 'join', 'invite', '--address', address];
  const { code, err } = await runCommand(args, { prompt: async () => PASSPHRASE });
  assert.is(code, 0, err);
  return err.split('\n').filter((line) => /^(?:changed|note:) /.test(line));
}

test('join names each listener that it changes, and advises on floating addresses', async () => {
  assert.equal(
    await joinNotes(
      'listen_addr = "10.0.0.100:443"\nca_listen_addr = "10.0.0.100:80"\nest_listen_addr = "10.0.0.100:9443"',
    ),
    [
      'changed listen_addr from 10.0.0.100:443 to 10.0.0.2:443',
      'changed ca_listen_addr from 10.0.0.100:80 to 10.0.0.2:80',
      'changed est_listen_addr from 10.0.0.100:9443 to 10.0.0.2:9443',
      'note: behind a floating address, every node should listen on 0.0.0.0',
    ],
  );
});

test('join says nothing about listeners on all addresses', async () => {
  assert.equal(await joinNotes('listen_addr = "0.0.0.0:443"\nca_listen_addr = "0.0.0.0:80"'), []);
});

test('nodes that share a host get no advice on floating addresses', async () => {
  assert.equal(await joinNotes('listen_addr = "0.0.0.0:443"', '127.0.0.2'), [
    'changed listen_addr from 0.0.0.0:443 to 127.0.0.2:443',
    'changed [admin] listen_addr from 127.0.0.1:8081 to 127.0.0.2:8081',
  ]);
});

test.run();
