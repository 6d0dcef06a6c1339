import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Config } from './config.ts';
import { ownUrl, sharesAdminPort } from './peer-address.ts';
import { parseConfig } from './testing/settings.ts';

const PEERS = 'peers = ["http://node2.acme.internal:8081", "http://node3.acme.internal:8081"]\n';

function configOf(gossip: string): Config {
  return parseConfig(`[gossip]\n${gossip}`);
}

test('the admin port is shared only if peers on other hosts have no other way in', () => {
  for (const [gossip, isShared] of [
    [PEERS, true],
    [`${PEERS}advertise_url = "http://node1.acme.internal:8081"`, true],
    ['peers = []', false],
    ['peers = ["http://127.0.0.1:8082", "http://[::1]:8083", "http://localhost:8084"]', false],
    [`${PEERS}listen_addr = "0.0.0.0:8082"`, false],
    [`${PEERS}advertise_url = "https://node1.acme.internal:8081"`, false],
    [`${PEERS}advertise_url = "http://node1.acme.internal:9000"`, false],
    [`${PEERS}[admin]\nlisten_addr = "10.0.0.1:8081"`, false],
  ] as const) {
    assert.is(sharesAdminPort(configOf(gossip)), isShared, gossip);
  }
});

test('a node advertises its entry in a shared list of peers, or else its hostname', () => {
  const advertised = (hostname: string, ...hosts: readonly string[]): string | undefined => {
    const peers = JSON.stringify(hosts.map((host) => `http://${host}`));
    return ownUrl(configOf(`peers = ${peers}`), hostname);
  };
  assert.is(advertised('A', 'a.pods:8081', 'b.pods:8081'), 'http://a.pods:8081');
  assert.is(advertised('c', 'a.pods:8081', 'b.pods:8081'), 'http://c:8081');
  assert.is(advertised('a', 'a.pods:9000', 'b.pods:8081'), 'http://a:8081', 'another port');
  assert.is(advertised('ca', 'ca.west:8081'), 'http://ca:8081', 'a namesake at another site');
  assert.is(advertised('ca', 'ca.west:8081', 'ca.east:8081'), 'http://ca:8081');
});

test.run();
