// The settings that a node sends to a joining one, and the configuration built from them.

import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Config } from '../../config/config.ts';
import { settingNames } from '../../config/schema.ts';
import { fullConfig, marked, parseConfig } from '../../config/testing/settings.ts';
import { SCHEMA } from '../../testing/config.ts';
import { logKeyFile } from '../issuance-log/settings.ts';
import {
  attestationRootPaths,
  type JoinSettings,
  joinedConfig,
  LOCAL_LOG_KEY,
} from './joined-config.ts';
import { sharedSettings } from './shared-settings.ts';

const ROUTE = { url: 'http://10.0.0.5:8081', ownAddress: '10.0.0.7' };
const SECRET = 'q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQq83vEjRWeJA';

/** The configuration that a joining node builds after a JSON transfer, parsed and as text. */
function joined(text: string, ...others: readonly string[]): { config: Config; text: string } {
  const shared = sharedSettings(parseConfig(text));
  const settings = JSON.parse(
    JSON.stringify({ ...shared, urls: [ROUTE.url, ...others] }),
  ) as JoinSettings;
  const written = joinedConfig(settings, ROUTE);
  return { config: parseConfig(written), text: written };
}

test('shared settings are transferred, and per-host ones are not', () => {
  const text = `
listen_addr = "10.0.0.5:443"
base_url = "https://ca.example.com"
former_base_urls = ["https://old.example.com"]
ca_listen_addr = "0.0.0.0:80"
est_listen_addr = "10.0.0.5:9443"
[database]
url = "postgres://akamu:password@db/akamu?sslmode=disable"
[admin]
listen_addr = "10.0.0.5:8081"
[tls]
cert_file = "/etc/akamu/server.pem"
key_file = "/etc/akamu/server-key.pem"
protocols = ["TLSv1.3"]
[gossip]
peers = ["http://10.0.0.6:8081"]
clock_skew_tolerance_secs = 30
[[ca]]
key_file = "/srv/key.pem"
cert_file = "/srv/cert.pem"
validity_days = 30
crl_url = "http://ca.example.com/ca/crl"
[server]
validation_networks = ["10.0.0.0/8"]
external_account_required = true
[server.eab_keys]
"a\\"=#" = "${SECRET}"
`;
  const before = parseConfig(text);
  const { config, text: written } = joined(text, 'http://10.0.0.6:8081');
  assert.equal(config.server, before.server);
  assert.equal(config.formerBaseUrls, before.formerBaseUrls);
  assert.is(config.baseUrl, before.baseUrl);
  assert.equal([config.listenAddr, config.caListenAddr], ['10.0.0.7:443', '0.0.0.0:80']);
  assert.is(config.estListenAddr, '10.0.0.7:9443');
  const { keyFile, certFile, validityDays, crlUrl } = config.ca[0]!;
  assert.equal([keyFile, certFile], ['data/ca/key.pem', 'data/ca/cert.pem']);
  assert.equal([validityDays, crlUrl], [30, 'http://ca.example.com/ca/crl']);
  assert.equal(config.gossip!.peers, ['http://10.0.0.5:8081', 'http://10.0.0.6:8081']);
  assert.equal(
    [config.gossip!.listenAddr, config.gossip!.clockSkewToleranceSecs],
    ['10.0.0.7:8081', 30],
  );
  assert.equal([config.tls.protocols, config.tls.certFile], [['TLSv1.3'], undefined]);
  for (const own of ['/srv', '/etc', 'postgres']) assert.not.match(written, own);
});

test('a node with nothing but defaults has little to transfer', () => {
  const { text } = joined('[gossip]');
  const settings = text.split('\n').filter((line) => / = /.test(line));
  assert.equal(
    settings.map((line) => line.split(' ', 1)[0]),
    [
      'listen_addr',
      'base_url',
      'peers',
      'existing_cluster',
      'listen_addr',
      'key_file',
      'cert_file',
    ],
  );
});

test('each of several CAs keeps its name and gets its own files', () => {
  const { config } = joined(`[gossip]
[[ca]]
id = "main"
is_default = true
key_file = "/a/key.pem"
cert_file = "/a/cert.pem"
[[ca]]
id = "default"
is_default = false
key_file = "/b/key.pem"
cert_file = "/b/cert.pem"
`);
  assert.equal(
    config.ca.map(({ id, isDefault, keyFile }) => [id, isDefault, keyFile]),
    [
      ['main', true, 'data/ca/key.pem'],
      ['default', false, 'data/ca/default/key.pem'],
    ],
  );
});

test('the log keeps its name, and its key and cosigners are per-host files', () => {
  const { config, text } = joined(`[gossip]
[mtc]
enabled = true
trust_anchor_id = "32473.1"
checkpoint_interval_secs = 60
[mtc.signing_key]
key_file = "/srv/log.pem"
[[mtc.cosigners]]
url = "https://witness.example"
cosigner_id_cert_pem = "/srv/witness"
trust_anchor_id = "32473.3"
`);
  const { enabled, trustAnchorId, checkpointIntervalSecs, cosigners } = config.mtc;
  assert.equal([enabled, trustAnchorId, checkpointIntervalSecs], [true, '32473.1', 60]);
  assert.equal([logKeyFile(config), cosigners], [resolve(LOCAL_LOG_KEY), []]);
  assert.not.match(text, '/srv');
});

test('every shared setting arrives, as a value or as a file to copy', () => {
  const config = fullConfig();
  const lost = settingNames(SCHEMA.keys, 'cluster').filter((name) => {
    const shared = sharedSettings(marked(config, name));
    const text = joinedConfig({ ...shared, urls: [ROUTE.url] }, ROUTE);
    const files = attestationRootPaths(shared).flatMap(([, mappings]) => mappings);
    const file = files.find(({ there }) => there === resolve('marker'));
    return !text.includes(`"${file?.here ?? 'marker'}"`);
  });
  assert.equal(lost, []);
});

test('the name of a node is not copied', () => {
  assert.is(joined('[gossip]\nnode_name = "first"').config.gossip!.nodeName, undefined);
});

test('attestation roots get paths of this host', () => {
  const { config } = joined(
    '[gossip]\n[attestation]\ndevices = ["C02"]\ntpm_roots = ["/a/root.pem", "/b/root.pem"]',
  );
  const tpmRoots = ['data/attestation/tpm-1.pem', 'data/attestation/tpm-2.pem'];
  const unset = { anyDevice: undefined, appleRoots: [], stepRoots: [] };
  assert.equal(config.attestation, { devices: ['C02'], tpmRoots, ...unset });
});

test.run();
