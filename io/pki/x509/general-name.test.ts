import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { IdentifierType } from '../../../core/lib/names/identifier.ts';
import { ACME_TYPES, isAltName, NAME_TYPES } from '../../../core/lib/names/name-types.ts';
import { DerReader } from '../der-reader.ts';
import { generalName, readGeneralName } from './general-name.ts';

const SAMPLES: { readonly [type in IdentifierType]: fc.Arbitrary<string> } = {
  dns: fc.domain(),
  ip: fc.oneof(fc.ipV4(), fc.ipV6()),
  email: fc.emailAddress(),
  'permanent-identifier': fc.string({ unit: 'grapheme', minLength: 1 }),
  'hardware-module': fc.string({ minLength: 1 }).map((serial) => `${serial}/1.2.3`),
  uri: fc.webUrl({ withQueryParameters: true }),
  upn: fc.tuple(fc.string({ unit: 'grapheme' }), fc.domain()).map((parts) => parts.join('@')),
  cn: fc.string({ unit: 'grapheme' }),
};

const parsed = (der: Uint8Array) => new DerReader(der, 'a name').any('a name');

for (const type of Object.keys(SAMPLES) as IdentifierType[]) {
  test(`a name of type ${type} stays the same when it is parsed again or encoded`, async () => {
    const { read } = NAME_TYPES[type];
    const property = fc.property(SAMPLES[type], (text) => {
      const reading = read(text);
      fc.pre(reading.ok);
      const name = reading.value;
      assert.equal(read(name.value), reading);
      if (isAltName(name)) assert.equal(readGeneralName(parsed(generalName(name)), 'it'), name);
      else assert.throws(() => generalName(name));
    });
    await fc.assert(property);
  });
}

test('an ACME CSR cannot have a URI or a UPN', () => {
  for (const [type, value] of [
    ['uri', 'spiffe://a.test/web'],
    ['upn', 'jdoe@a.test'],
  ] as const) {
    const name = parsed(generalName({ type, value }));
    assert.throws(() => readGeneralName(name, 'the CSR', ACME_TYPES), /only dNSName, iPAddress/);
  }
});

test.run();
