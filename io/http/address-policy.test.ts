// Both boundaries of every block in the policy, and addresses that embed other addresses.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { bytesToIp, ipToBytes } from '../../core/lib/names/ip-address.ts';
import {
  covers,
  type IpNetwork,
  parseNetwork,
  withoutHost,
} from '../../core/lib/names/ip-network.ts';
import { checkAddress } from './address-policy.ts';

/** First and last address of each private block. */
const PRIVATE = [
  '10.0.0.0 10.255.255.255 100.64.0.0 100.127.255.255 127.0.0.0 127.255.255.255',
  '169.254.0.0 169.254.169.254 169.254.255.255 172.16.0.0 172.31.255.255 192.0.0.0 192.0.0.255',
  '192.0.2.0 192.0.2.255 192.88.99.1 192.168.0.0 192.168.255.255 198.18.0.0 198.19.255.255',
  '198.51.100.0 198.51.100.255 203.0.113.0 203.0.113.255',
  '::1 fc00:: fdff:ffff:ffff:ffff:ffff:ffff:ffff:ffff fe80::1 febf::1 fec0::1 feff::1',
  '2001:db8::1 2001:db8:ffff::1 3fff:: 3fff:fff::1 2001::1 2001:2::1 2001:10::1 2001:2f::1',
  '64:ff9b:1::1 ::ffff:10.0.0.1 ::ffff:127.0.0.1 ::ffff:7f00:1 ::127.0.0.1 64:ff9b::192.168.1.1',
  '2001:1:: 2001:1ff::1 64:ff9b::a00:1 2002:7f00:1:: 2002:a00:1::1 2002:c0a8:101::',
].flatMap((line) => line.split(' '));

const NEVER = [
  '0.0.0.0 0.255.255.255 224.0.0.0 239.255.255.255 240.0.0.0 255.255.255.255 :: ff00:: ff02::1',
  '100::1 ::ffff:0.0.0.0 ::ffff:224.0.0.1 64:ff9b::255.255.255.255 2002:e000:1:: 4000::1 1::1',
  'e000::1 5f00::1 64:ff9b:2::1',
].flatMap((line) => line.split(' '));

/** Cloud metadata endpoints: each address, and the block that lists it. */
const SERVICES = [
  ['169.254.169.254', '169.254.169.254/32', '169.254.0.0/16'],
  ['169.254.170.2', '169.254.170.0/24', '169.254.0.0/16'],
  ['100.100.100.200', '100.100.100.200/32', '100.64.0.0/10'],
  ['192.0.0.192', '192.0.0.192/32', '192.0.0.0/24'],
  ['fd00:ec2::254', 'fd00:ec2::254/128', 'fd00::/8'],
  ['fd20:ce::254', 'fd20:ce::254/128', 'fd20::/16'],
] as const;

const PUBLIC = [
  '1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0',
  '169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 192.0.1.0 192.0.3.0 192.167.255.255',
  '192.169.0.0 198.17.255.255 198.20.0.0 198.51.99.255 198.51.101.0 203.0.112.255 203.0.114.0',
  '223.255.255.255 8.8.8.8 2000:: 2606:4700::1111 2001:4860::8888 2001:200:: 2001:db7::1',
  '2001:db9::1 3ffe::1 3fff:1000::1 2002:808:808:: ::ffff:8.8.8.8 64:ff9b::8.8.8.8',
].flatMap((line) => line.split(' '));

test('an invalid address is rejected', () => {
  for (const text of ['', 'localhost', '1.2.3', 'fe80::1%eth0', '0x7f.0.0.1', '127.1']) {
    assert.equal(checkAddress(text, true), { label: 'malformed address', optional: false });
  }
});

test('private addresses are refused unless they are allowed', () => {
  for (const address of PRIVATE) {
    assert.is(checkAddress(address, false)?.optional, true, address);
    assert.is(checkAddress(address, true), undefined, address);
  }
});

test('addresses that cannot belong to a host are always rejected', () => {
  for (const address of NEVER) {
    assert.is(checkAddress(address, false)?.optional, false, address);
    assert.is(checkAddress(address, true)?.optional, false, address);
  }
});

test('public addresses are probed', () => {
  for (const address of PUBLIC) assert.is(checkAddress(address, false), undefined, address);
});

test('an embedded address is named in the refusal', () => {
  assert.is(
    checkAddress('2002:a00:1::', false)?.label,
    '6to4 address that embeds a private address',
  );
});

const networks = (...texts: readonly string[]): readonly IpNetwork[] =>
  texts.map((text) => parseNetwork(text)!);

/** Generates a private address, since random ones rarely fall in the table's blocks. */
const privateAddress = fc.constantFrom(...PRIVATE.filter((text) => !/^(::|64:|2002:)./.test(text)));
const anyNetwork = fc
  .tuple(fc.oneof(privateAddress, fc.ipV4(), fc.ipV6()), fc.nat({ max: 128 }))
  .map(([text, bits]): IpNetwork => {
    const prefix = ipToBytes(text)!;
    return withoutHost({ prefix, bits: bits % (8 * prefix.length + 1) });
  });

test('private addresses are probed only within the listed networks', async () => {
  const isService = (text: string): boolean => SERVICES.some(([address]) => address === text);
  await fc.assert(
    fc.property(privateAddress, fc.array(anyNetwork, { maxLength: 4 }), (address, named) => {
      fc.pre(!isService(address));
      const isNamed = named.some((network) => covers(network, ipToBytes(address)!));
      assert.is(checkAddress(address, named) === undefined, isNamed);
    }),
    { numRuns: 1000 },
  );
});

test('a list of networks allows no more than allowing all, and no less than allowing none', async () => {
  const address = fc.oneof(privateAddress, fc.ipV4(), fc.ipV6(), fc.constantFrom(...NEVER));
  await fc.assert(
    fc.property(address, fc.array(anyNetwork, { maxLength: 4 }), (text, named) => {
      const isProbed = checkAddress(text, named) === undefined;
      if (checkAddress(text, true) !== undefined) assert.is(isProbed, false);
      if (checkAddress(text, false) === undefined) assert.is(isProbed, true);
    }),
    { numRuns: 1000 },
  );
});

test('an IPv4 address embedded in IPv6 is checked against the IPv4 networks only', async () => {
  const forms = [
    (hex: string) => `::ffff:${hex}`,
    (hex: string) => `::${hex}`,
    (hex: string) => `64:ff9b::${hex}`,
    (hex: string) => `2002:${hex}::1`,
  ];
  await fc.assert(
    fc.property(fc.ipV4(), fc.constantFrom(...forms), anyNetwork, (ipv4, form, network) => {
      const hex = Buffer.from(ipToBytes(ipv4)!).toString('hex').replace(/^..../, '$&:');
      // ::0.0.0.0/127 is the unspecified address and loopback.
      fc.pre(form(hex) !== '::0000:0000' && form(hex) !== '::0000:0001');
      const named = [network, ...networks('::/0')];
      const [inside, outside] = [checkAddress(ipv4, named), checkAddress(form(hex), named)];
      assert.is(inside === undefined, outside === undefined);
    }),
    { numRuns: 1000 },
  );
  assert.is(checkAddress('::ffff:10.0.0.1', networks('::/0', '192.168.0.0/16'))?.optional, true);
  assert.is(checkAddress('::ffff:10.0.0.1', networks('10.0.0.0/8')), undefined);
});

test('a cloud metadata address is rejected unless it is listed explicitly', () => {
  for (const [address, itself, around] of SERVICES) {
    const everything = networks(around, '0.0.0.0/0', '::/0');
    assert.is(checkAddress(address, everything)?.label, 'cloud metadata address', address);
    assert.is(checkAddress(address, networks(itself)), undefined, address);
    assert.is(checkAddress(address, true), undefined, address);
  }
  assert.is(
    checkAddress(bytesToIp(ipToBytes('::ffff:a9fe:a9fe')!), networks('::/0'))?.optional,
    true,
  );
});

test.run();
