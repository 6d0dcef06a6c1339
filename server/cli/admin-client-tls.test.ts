// Which servers get an operator's token from a command with --server, with and without --root-file.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { FILE_CA, serversOf } from '../features/own-tls/testing/identities.ts';
import { implicitTls, Listener, NOTHING, overTls } from '../features/own-tls/testing/listener.ts';
import { type AdminServer, requestAdmin } from './admin-client.ts';
import { readRemoteOptions } from './remote.ts';

const SERVERS = Object.entries(serversOf(FILE_CA));

function remoteOf(url: string, rootFile?: string) {
  const env = { AKAMU_SERVER: url, AKAMU_TOKEN: 'secret', AKAMU_ROOT_FILE: rootFile };
  return readRemoteOptions(new Map(), env);
}

for (const host of ['localhost', '127.0.0.1', '0.0.0.0']) {
  test(`only a server with a good certificate for ${host} under the given root gets the token`, async () => {
    const listener = await Listener.start(implicitTls());
    for (const rootFile of [undefined, FILE_CA.file]) {
      const remote = remoteOf(`https://${host}:${listener.port}`, rootFile);
      for (const [server, identity] of SERVERS) {
        const call = () => requestAdmin({ remote } as AdminServer, 'GET', '/admin/status');
        const expected = rootFile && server === 'valid' ? overTls(host) : NOTHING;
        assert.is(await listener.report(identity, call), expected, `${server}, root ${rootFile}`);
      }
    }
    listener.close();
  });
}

test('only loopback gets the token in cleartext', () => {
  for (const rootFile of [undefined, FILE_CA.file]) {
    for (const host of ['localhost', '127.0.0.1', '[::1]']) remoteOf(`http://${host}`, rootFile);
    for (const host of ['0.0.0.0', 'localhost.test', '127.0.0.1.test'])
      assert.throws(
        () => remoteOf(`http://${host}`, rootFile),
        /would send your token unencrypted/,
      );
  }
});

test.run();
