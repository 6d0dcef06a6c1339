// IDs and keys made from random bytes.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url } from './bytes.ts';
import { toId } from './id.ts';

test('no first byte yields a leading dash, and every ID decodes to as many bytes', () => {
  const ids = Array.from({ length: 256 }, (_, first) => toId(Uint8Array.of(first, 0xef, 0xbe, 1)));
  for (const id of ids) {
    assert.match(id, /^\w/);
    assert.is(fromBase64Url(id)?.length, 4);
  }
  assert.is(new Set(ids).size, 252, 'only the four that began with a dash change');
});

test.run();
