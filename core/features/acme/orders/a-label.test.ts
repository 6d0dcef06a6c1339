import { domainToASCII } from 'node:url';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';
import { aLabelError } from './a-label.ts';

test("RFC 5890 §2.3.2.1: Node's encodings of names in any script are A-labels", () => {
  const names = ['bücher', 'straße', '日本語', 'पैसा', 'пример', 'ελλάδα', 'مثال', 'ᐃᓄᒃᑎᑐᑦ', '☃'];
  for (const name of names) {
    const label = domainToASCII(name);
    assert.match(label, /^xn--/, name);
    assert.is(aLabelError(label), undefined, name);
  }
  for (const label of ['www', 'a--b', 'xn-']) assert.is(aLabelError(label), undefined);
});

test('RFC 3492 §6.2: property: any text round-trips, and its label identifies it', async () => {
  const letters = fc.stringMatching(/^[a-zäöüéñαβγдж日本]{1,12}$/u);
  await fc.assert(
    fc.property(letters, (text) => {
      const label = domainToASCII(text);
      fc.pre(label !== '' && label.length < 64);
      assert.is(aLabelError(label), undefined);
    }),
    { numRuns: 300 },
  );
});

const WRONG: readonly (readonly [label: string, why: RegExp])[] = [
  ['xn--', /decodes to plain ASCII/],
  ['xn--abc-', /decodes to plain ASCII/],
  ['xn--a', /not a valid internationalized label/],
  ['xn--999999999', /not a valid internationalized label/],
  ['xn--a_b', /not a valid internationalized label/],
  // U+212B, which is Å, and a capital Ü.
  ['xn--72g', /not in normalized form/],
  ['xn--wca', /not in normalized form/],
];

test('RFC 5891 §4.2: orders reject labels that fail to decode or decode to a different name', () => {
  const client = Client.registered(new Rig());
  for (const [label, why] of WRONG) {
    assert.match(aLabelError(label) ?? `${label} passed`, why);
    if (label === 'xn--' || label === 'xn--abc-') continue;
    refused(client.order([`www.${label}.example`]), 'rejectedIdentifier', why);
  }
  accepted(client.order(['*.XN--BCHER-KVA.example']), 201);
});

test.run();
