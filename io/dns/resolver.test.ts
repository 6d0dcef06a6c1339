// The resolver with the system's hosts file, and the pieces it is made of.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../testing/temp-dir.ts';
import { HostsFile, parseHosts } from './hosts-file.ts';
import { DNS_LIMITS } from './limits.ts';
import { createResolver } from './resolver.ts';
import { DnsServer } from './testing/dns-server.ts';

const path = join(tempDir(), 'hosts');
const dns = new DnsServer();
let server = '';

test.before(async () => {
  server = await dns.listen();
});
test.after(() => dns.close());

test('hosts(5): comments, blank lines and lines without an address are skipped', () => {
  const table = parseHosts(
    '# 192.0.2.9 commented\n\n\t\n192.0.2.1 One.Test  alias # 192.0.2.8 x\r\n' +
      'nonsense one.test\n2001:DB8:0::1\tone.test\nfe80::1%lo0 zone.test\n192.0.2.1 one.test\n',
  );
  assert.equal(table.get('one.test'), ['192.0.2.1', '2001:db8::1']);
  assert.equal(table.get('alias'), ['192.0.2.1']);
  assert.is(table.get('commented'), undefined);
  assert.is(table.get('zone.test'), undefined);
});

test('the resolver tracks a hosts file that is absent, created, changed and deleted', () => {
  const hosts = new HostsFile(path, 1000);
  assert.equal(hosts.addresses('a.test'), []);
  writeFileSync(path, '192.0.2.1 a.test\n');
  assert.equal(hosts.addresses('A.test'), ['192.0.2.1']);
  writeFileSync(path, '192.0.2.22 a.test\n');
  assert.equal(hosts.addresses('a.test'), ['192.0.2.22']);
  rmSync(path);
  assert.equal(hosts.addresses('a.test'), []);
});

test('a hosts file is read only up to the size limit', () => {
  writeFileSync(path, `192.0.2.1 a.test\n${'#'.repeat(100)}\n192.0.2.2 b.test\n`);
  const hosts = new HostsFile(path, 60);
  assert.equal(hosts.addresses('a.test'), ['192.0.2.1']);
  assert.equal(hosts.addresses('b.test'), []);
});

test('without DNS servers the hosts file comes first, IPv6 before IPv4', async () => {
  writeFileSync(path, '192.0.2.1 both.test\n2001:db8::1 both.test\n');
  const resolver = createResolver({ limits: DNS_LIMITS, hostsFile: path });
  assert.equal(await resolver.addresses('both.test'), ['2001:db8::1', '192.0.2.1']);
  resolver.cancel();
});

test("a name that the hosts file maps to loopback also resolves to the machine's addresses", async () => {
  writeFileSync(path, '127.0.1.1 ca.test\n127.0.0.1 localhost\n192.0.2.1 other.test\n');
  const own = { ownAddresses: () => ['192.0.2.9', '2001:db8::9'] };
  const resolver = createResolver({ limits: DNS_LIMITS, hostsFile: path, ...own });
  assert.equal(await resolver.addresses('ca.test'), ['2001:db8::9', '127.0.1.1', '192.0.2.9']);
  assert.equal(await resolver.addresses('localhost'), ['127.0.0.1']);
  assert.equal(await resolver.addresses('other.test'), ['192.0.2.1']);
  resolver.cancel();
});

test('the hosts file is ignored if DNS servers are configured', async () => {
  writeFileSync(path, '192.0.2.1 both.test\n');
  dns.set('both.test', 'A', ['192.0.2.7', '192.0.2.8']);
  dns.set('both.test', 'AAAA', ['2001:db8::7']);
  const options = { limits: DNS_LIMITS, hostsFile: path, dnsServers: [server] };
  const resolver = createResolver(options);
  const addresses = await resolver.addresses('both.test');
  assert.is(addresses[0], '2001:db8::7');
  assert.equal([...addresses].sort(), ['192.0.2.7', '192.0.2.8', '2001:db8::7']);
});

test('answers are never cached, whatever their time to live', async () => {
  const resolver = createResolver({ limits: DNS_LIMITS, dnsServers: [server] });
  dns.set('fresh.test', 'A', ['192.0.2.1']);
  assert.equal(await resolver.addresses('fresh.test'), ['192.0.2.1']);
  dns.set('fresh.test', 'A', ['192.0.2.2']);
  assert.equal(await resolver.addresses('fresh.test'), ['192.0.2.2']);
  dns.delete('fresh.test');
  const gone = await resolver.addresses('fresh.test').catch((error: unknown) => String(error));
  assert.match(String(gone), /NXDOMAIN/);
});

test('a name is queried as is, without a search list', async () => {
  const resolver = createResolver({ limits: DNS_LIMITS, dnsServers: [server] });
  await resolver.addresses('single').catch(() => undefined);
  const queries = dns.queries.filter((line) => line.startsWith('single'));
  assert.equal([...new Set(queries)].sort(), ['single A', 'single AAAA']);
});

test('cancelling fails the lookups in flight', async () => {
  const resolver = createResolver({ limits: DNS_LIMITS, dnsServers: [server] });
  dns.misbehave('stuck.test', 'silent');
  const pending = resolver.addresses('stuck.test').catch((error: unknown) => String(error));
  resolver.cancel();
  assert.match(String(await pending), /canceled/);
});

test.run();
