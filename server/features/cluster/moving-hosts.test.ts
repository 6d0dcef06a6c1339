// What a node that joins takes from another host, where no two files, addresses or ports are the same.

import { chownSync, cpSync, mkdirSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { listen } from '../../../io/http/listen.ts';
import { answerJoinRequest } from '../../../io/peer/channel/join-config.ts';
import { openSigner } from '../../../io/pki/signer/open.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { NO_LOOPBACK_RANGE } from '../../../tools/rig/requirements.ts';
import { firstSecret } from '../../ca/files/cluster-secret-file.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter, filesIn } from '../../cli/testing/node-directory.ts';
import type { Config } from '../../config/config.ts';
import { CLIENT_LISTENERS, clientAddresses } from '../../config/node/client-listeners.ts';
import { loadConfig } from '../../testing/config.ts';
import {
  configIn,
  contentsIn,
  createHost,
  distinct,
  only,
  pathsOn,
  without,
} from '../../testing/distinct-host.ts';
import { logKeyFile } from '../issuance-log/settings.ts';
import { LOCAL_LOG_KEY, LOCAL_SECRET } from './joined-config.ts';
import { invitationContent } from './setup/invitation.ts';
import { sealBundle } from './setup/invitation-file.ts';
import { sharedSettings } from './shared-settings.ts';
import { FileNode } from './testing/file-node.ts';

const home = process.cwd();
const PASSPHRASE = 'a passphrase for this test';
/** No test connects to these. The old host's gossip URL is that of a port forwarding. */
const { HOSTS, PORTS } = distinct({
  HOSTS: {
    clients: '192.0.2.1',
    admin: '192.0.2.2',
    gossip: '192.0.2.3',
    advertised: '192.0.2.4',
    peer: '192.0.2.5',
    configuredPeer: '192.0.2.6',
    new: '192.0.2.7',
  },
  PORTS: {
    clients: CLIENT_LISTENERS.map((_, n) => 7100 + n),
    admin: 7200,
    gossip: 7300,
    advertised: 7400,
    peer: 7500,
    configuredPeer: 7600,
  },
});
const at = (name: Exclude<keyof typeof PORTS, 'clients'>) => `${HOSTS[name]}:${PORTS[name]}`;
const URLS = [`http://${at('advertised')}`, `http://${at('peer')}`];
const OLD_HOST = {
  ...Object.fromEntries(clientsAt(HOSTS.clients)),
  base_url: 'https://ca.test:7700',
  'admin.listen_addr': at('admin'),
  'gossip.listen_addr': at('gossip'),
  'gossip.advertise_url': URLS[0],
  'gossip.peers': [`http://${at('configuredPeer')}`],
  'gossip.node_name': 'old-name',
};

function clientsAt(host: string) {
  return CLIENT_LISTENERS.map((key, n) => [key, `${host}:${PORTS.clients[n]}`] as const);
}

function addressesOf(config: Config) {
  const { listenAddr, advertiseUrl, peers, nodeName } = config.gossip!;
  const clients = Object.fromEntries(clientAddresses(config));
  return { ...clients, baseUrl: config.baseUrl, listenAddr, advertiseUrl, peers, nodeName };
}

function joinedAddresses(host: string, peers: readonly string[]) {
  const own = {
    listenAddr: `${host}:${PORTS.advertised}`,
    advertiseUrl: undefined,
    nodeName: undefined,
  };
  return { ...Object.fromEntries(clientsAt(host)), baseUrl: OLD_HOST.base_url, ...own, peers };
}

useCheapPassphrases(test);
test.after.each(() => process.chdir(home));

test("an invitation gives each setting its own file, and this host's address", async () => {
  allowWarnings('the password of the keys');
  const contents = createHost(tempDir(), 'old', OLD_HOST);
  const loaded = loadConfig('akamu.toml', 'none');
  assert.ok(loaded.ok);
  const invitation = {
    expiresMs: Date.now() + 3_600_000,
    urls: URLS,
    ...invitationContent(loaded),
  };
  enter(tempDir(), { invite: sealBundle(invitation, PASSPHRASE) });
  const args = ['cluster', 'join', 'invite', '--address', HOSTS.new];
  const { code, err } = await runCommand(args, { prompt: async () => PASSPHRASE });
  assert.is(code, 0, err);

  const [config, files] = [configIn(), filesIn('.')];
  assert.equal(addressesOf(config), joinedAddresses(HOSTS.new, URLS));
  assert.is(config.admin.listenAddr, `${HOSTS.new}:${PORTS.admin}`);
  const carried = without(contents, /root_key_file|bootstrap_operator|audit_log_file/);
  const byDefault = {
    'mtc.signing_key.key_file': files[LOCAL_LOG_KEY],
    'server.cluster_secret_file': files[LOCAL_SECRET],
  };
  assert.equal({ ...contentsIn(), ...byDefault }, carried);
  assert.is(logKeyFile(config), join(process.cwd(), LOCAL_LOG_KEY));
  assert.is(
    Object.keys(files).length,
    Object.keys(carried).length + 2,
    'no other file must arrive',
  );
  assert.equal(files['akamu.toml']!.match(/old-[\w.]+\/old/g), [
    pathsOn('old')['server.journal_dir'],
  ]);
});

skipIf(test, NO_LOOPBACK_RANGE)(
  'the copy commands of a join by URL give each setting its own file',
  async () => {
    const noPasswords = {
      'ca.0.key_password_file': undefined,
      'ca.1.key_password_file': undefined,
    };
    const contents = createHost(tempDir(), 'old', OLD_HOST, noPasswords);
    const theirs = configIn();
    const urls = URLS.map((each) => each.replace('192.0.2', '127.0.0'));
    const settings = { ...sharedSettings(theirs), urls };
    const secret = firstSecret(openSigner(theirs.ca[0]!.keyFile, {})!).key('membership');
    const server = createServer(async (request, response) => {
      response.end(answerJoinRequest(secret, await buffer(request), settings));
    });
    // This process calls it from 127.0.0.1.
    const url = `http://${await listen(server, '127.0.0.2:0', 'the old host')}`;
    enter(tempDir());
    cpSync(settings.cas[0]!.key, 'data/ca/key.pem');
    cpSync(settings.cas[0]!.cert, 'data/ca/cert.pem');
    try {
      const { err } = await runCommand(['cluster', 'join', url]);
      for (const [, words] of err.matchAll(/^ {2}mkdir -p (.*)/gm))
        for (const folder of words!.split(' ')) mkdirSync(folder, { recursive: true });
      for (const [, sources, to] of err.matchAll(/^ {2}scp (.*) (\S+)$/gm)) {
        for (const from of sources!.split(' ').map((each) => each.replace('127.0.0.2:', '')))
          cpSync(from, to!.endsWith('/') ? to + basename(from) : to!);
      }
      const again = await runCommand(['cluster', 'join', url]);
      assert.is(again.code, 0, again.err);
    } finally {
      server.close().closeAllConnections();
    }

    assert.equal(addressesOf(configIn()), joinedAddresses('127.0.0.1', [url, urls[1]!]));
    const files = filesIn('.');
    assert.equal(
      { ...contentsIn(), 'mtc.signing_key.key_file': files[LOCAL_LOG_KEY] },
      only(contents, /^ca\..\.(?:key|cert|root_cert)_file|^attestation|^tokens|signing_key/),
    );
  },
);

skipIf(test, process.getuid?.() === 0 ? undefined : 'needs root')(
  "a log key that root creates gets the owner and group of the CA's key",
  async () => {
    const owners = distinct({ 'ca/key.pem': [1001, 1002], 'ca/cert.pem': [1003, 1004] });
    const node = await (await FileNode.create()).start();
    for (const [file, [uid, gid]] of Object.entries(owners))
      chownSync(join(node.data, file), uid, gid);
    const { code, err } = await node.run('log', 'create').finally(() => node.stop());
    assert.is(code, 0, err);
    for (const file of ['ca/log-key.pem', 'ca/log-votes']) {
      const { uid, gid } = statSync(join(node.data, file));
      assert.equal([uid, gid], owners['ca/key.pem'], file);
    }
  },
);

test.run();
