import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readExtensions } from './extension-reader.ts';

test('junk is refused at its first value, and the rest is not read', () => {
  // The last byte is a truncated value, which would be another error.
  const junk = Uint8Array.of(0x30, 3, 0, 0, 2);
  assert.throws(
    () => readExtensions(junk, 'it'),
    (error: Error) => error.message.includes('0x00'),
  );
});

test.run();
