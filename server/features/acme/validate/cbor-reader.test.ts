import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CborError, type CborValue, readCbor } from './cbor-reader.ts';
import { encodeCbor } from './testing/device.ts';

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

function refusal(octets: Uint8Array): string {
  try {
    readCbor(octets);
  } catch (error) {
    if (error instanceof CborError) return error.message;
    throw error;
  }
  return 'none';
}

test('RFC 8949 appendix A: values used in attestations', () => {
  const examples: readonly [string, CborValue][] = [
    ['00', 0],
    ['1903e8', 1000],
    ['1b000000e8d4a51000', 1_000_000_000_000],
    ['3903e7', -1000],
    ['4401020304', Uint8Array.of(1, 2, 3, 4)],
    ['62c3bc', 'ü'],
    ['8301820203820405', [1, [2, 3], [4, 5]]],
    [
      'a26161016162820203',
      new Map<string, CborValue>([
        ['a', 1],
        ['b', [2, 3]],
      ]),
    ],
    ['f6', null],
  ];
  for (const [text, value] of examples) assert.equal(readCbor(hex(text)), value, text);
});

test('truncated, indefinite, huge, deeply nested and unsupported items are rejected', () => {
  const refused: readonly [string, RegExp][] = [
    ['', /did not find any content/],
    ['5bffffffffffffffff', /safe integer range/],
    ['5a7fffffff00', /not enough data/],
    ['9a7fffffff00', /not enough entries/],
    ['ba7fffffff', /not enough entries/],
    ['9f01ff', /indefinite length/],
    ['0000', /too many terminals/],
    ['61ff', /invalid UTF-8/],
    ['a10102', /key is not a text string/],
    ['a2616101616102', /repeat map key/],
    ['c000', /tag not supported/],
    ['fb3ff0000000000000', /floats are not supported/],
    ['f7', /undefined/],
    [`${'81'.repeat(8)}00`, /nested too deeply/],
    ['81'.repeat(100_000), /more than 256 values/],
    [`99012c${'00'.repeat(300)}`, /more than 256 values/],
  ];
  for (const [text, reason] of refused) assert.match(refusal(hex(text)), reason, text.slice(0, 40));
});

test('any bytes are decoded or rejected, and encoded values round-trip', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (octets) => {
      assert.ok(refusal(octets) !== '');
      assert.equal(readCbor(Uint8Array.from(encodeCbor([octets]))), [octets]);
    }),
  );
});

test.run();
