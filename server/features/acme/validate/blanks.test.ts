import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { trimBlanks } from './blanks.ts';

test('only spaces and tabs around a text are left out', () => {
  for (const [text, wanted] of [
    ['', ''],
    [' \t ', ''],
    ['a', 'a'],
    ['\t a \t\n b\u00a0 \t', 'a \t\n b\u00a0'],
  ] as const) {
    assert.is(trimBlanks(text), wanted);
  }
});

test.run();
