import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { bytesToIp } from './ip-address.ts';
import { covers, networkText, parseNetwork, withoutHost } from './ip-network.ts';

/** Any address of either family with any prefix length. */
const network = fc.constantFrom(4, 16).chain((size) =>
  fc.record(
    {
      prefix: fc.uint8Array({ minLength: size, maxLength: size }),
      bits: fc.nat({ max: 8 * size }),
    },
    { noNullPrototype: true },
  ),
);

const bitsOf = (bytes: Uint8Array): string =>
  [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');

test('an invalid network is rejected', () => {
  const texts = ['', '/8', '10.0.0.0/', '10.0.0.0/33', '10.0.0.0/08', '10.0.0.0/-1', '::/129'];
  for (const text of [...texts, '10/8', '10.0.0.0/8/8', '10.0.0.0/ 8', '::1%eth0', 'localhost']) {
    assert.is(parseNetwork(text), undefined, text);
  }
});

test('a network covers the addresses that share its first bits, and no other family', async () => {
  await fc.assert(
    fc.property(network, network, fc.nat({ max: 128 }), (left, { prefix: other }, kept) => {
      // Random addresses rarely share a prefix, so copy the first `kept` bits.
      const address = left.prefix.map((byte, index) => {
        const mask = (0xff00 >> Math.min(8, Math.max(0, kept - 8 * index))) & 0xff;
        return (byte & mask) | ((other[index] ?? 0) & ~mask);
      });
      const isShared =
        bitsOf(address).slice(0, left.bits) === bitsOf(left.prefix).slice(0, left.bits);
      assert.is(covers(left, address), isShared);
      assert.is(covers(left, new Uint8Array(20 - address.length)), false);
    }),
  );
});

test('a network round-trips as text, and clearing its host bits gives the same network', async () => {
  await fc.assert(
    fc.property(network, (any) => {
      assert.equal(parseNetwork(networkText(any)), any);
      const plain = withoutHost(any);
      assert.ok(covers(any, plain.prefix) && covers(plain, any.prefix));
      assert.match(bitsOf(plain.prefix).slice(any.bits), /^0*$/);
    }),
  );
  assert.equal(parseNetwork('::1'), parseNetwork('::1/128'));
  assert.is(bytesToIp(parseNetwork('10.1.2.3')!.prefix), '10.1.2.3');
});

test.run();
