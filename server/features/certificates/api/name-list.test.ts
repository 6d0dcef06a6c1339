import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { splitNames } from './name-list.ts';

const COMMON_NAMES = [
  'Doe, Jane',
  'Doe,Jane',
  'Doe, Jane A.',
  'Doe, J.R.',
  'Jane Doe, Ph.D.',
  'Doe, John, Jr.',
  'Example, Inc.',
  'Example.com, Inc.',
  'Example Co., Ltd.',
  'Firma, s.r.o.',
  "O'Neil, Zoë",
  'Room 1,2',
  'Doe, Jane (IT: ops)',
];
const SANS = [
  'a.test',
  'B.Test.org.',
  '*.a.test',
  '192.0.2.1',
  'j@a.test',
  'UPN:j@a.test',
  'spiffe://a.test/x',
  'urn:a:b,c',
];

test('a name with commas is not split', () => {
  for (const name of [
    ...COMMON_NAMES,
    '山田, 太郎',
    'URI:x:a,,b,',
    'URI:https://a.test/x,b.test',
    'URI:tag:a.test,2022:x',
  ]) {
    assert.equal(splitNames([name], true), [name]);
  }
});

test('single words are hosts unless they can be a common name', () => {
  assert.equal(splitNames(['nas, ups'], true), ['nas, ups']);
  assert.equal(splitNames(['nas, ups'], false), ['nas', 'ups']);
  assert.equal(splitNames(['nas,ups,', 'a, b'], true), ['nas', 'ups', 'a', 'b']);
  assert.equal(splitNames(['nas, ups, ::1, pdu'], true), ['nas', 'ups', '::1', 'pdu']);
});

test('capitalized hosts that the profile allows do not merge into a common name', () => {
  const isHost = (word: string) => word.startsWith('Web');
  assert.equal(splitNames(['Web1,Web2,a.test'], true, isHost), ['Web1', 'Web2', 'a.test']);
  assert.equal(splitNames(['Jane Doe,Web2'], true, isHost), ['Jane Doe', 'Web2']);
  assert.equal(splitNames(['Doe,Jane'], true, isHost), ['Doe,Jane']);
});

test('text that is not a list of hosts is not split, so that the error quotes it as written', () => {
  for (const name of ['Jane Doe', 'Example, Inc.', 'Doe, Jane A.', 'my host.test']) {
    assert.equal(splitNames([name], false), [name]);
  }
});

test('a URI in a list keeps its commas', () => {
  const names = ['a.test', 'URI:tag:a.test,2022:x', 'b.test'];
  for (const separator of [',', ', ', ' '])
    assert.equal(splitNames([names.join(separator)], true), names);
});

test('a list splits into its names, and splitting again changes nothing', async () => {
  const sans = fc.array(fc.constantFrom(...SANS));
  await fc.assert(
    fc.property(
      fc.constantFrom(...COMMON_NAMES, ...SANS),
      sans,
      fc.constantFrom(',', ', '),
      (first, others, separator) => {
        const names = [first, ...others];
        assert.equal(splitNames([names.join(separator)], true), names);
        assert.equal(splitNames(names, true), names);
      },
    ),
  );
});

test.run();
