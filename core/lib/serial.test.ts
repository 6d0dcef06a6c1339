import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { matchSerial, serialOf } from './serial.ts';

test('text that is not hex, or has over 20 bytes, is not a serial number', () => {
  for (const text of ['', ' ', ':', '0x', 'serial=', '-1', 'a.pem', `1${'0'.repeat(40)}`])
    assert.is(serialOf(text), undefined, text);
});

test('every notation of a number gives the same serial number', async () => {
  await fc.assert(
    fc.property(fc.bigInt(0n, 2n ** 160n - 1n), fc.nat(5), (number, zeros) => {
      const hex = number.toString(16);
      const padded = '0'.repeat(zeros) + hex.toUpperCase();
      const colons = padded.replace(/..(?=.)/g, '$&:');
      for (const text of [hex, padded, colons, ` 0x${padded}\n`, `serial=${padded}`])
        assert.is(serialOf(text), hex.length % 2 === 0 ? hex : `0${hex}`, text);
    }),
  );
});

test('an exact match wins over a prefix, and padding does not make a prefix long enough', () => {
  const items = ['0123456789ab', '0123456789abcd', '1000'].map((serial) => ({ serial }));
  assert.equal(matchSerial('0123456789AB', items), [items[0]]);
  assert.equal(matchSerial('00:01:23:45:67:89:ab:c', items), [items[1]]);
  assert.equal(matchSerial('000000000010', items), []);
});

test.run();
