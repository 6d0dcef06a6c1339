// CSV that a spreadsheet opens as text.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toCsv } from './csv.ts';

test('a file starts with a byte order mark, and quotes every cell', () => {
  assert.is(toCsv([['a,b', 'say "ü"', ''], ['x']]), '\uFEFF"a,b","say ""ü""",""\r\n"x"\r\n');
});

test('a value that looks like a formula gets an apostrophe', () => {
  for (const value of ['=1+1', '+1', '-1', '@SUM(A1)', '  =1', '\uFF1D1']) {
    assert.is(toCsv([[value]]), `\uFEFF"'${value}"\r\n`);
  }
  assert.is(toCsv([['a;=1']]), `\uFEFF"a;'=1"\r\n`);
  assert.is(toCsv([['a-b@c']]), '\uFEFF"a-b@c"\r\n');
});

test('no value adds a row or a column, or starts a formula', async () => {
  const value = fc.string({ unit: fc.constantFrom(...'=+-@";, \t\r\n\0a\u202e') });
  await fc.assert(
    fc.property(value, (text) => {
      const csv = toCsv([[text, 'end']]);
      assert.match(csv, /^\uFEFF"(?:[^"\r\n\t]|"")*","end"\r\n$/);
      assert.not.match(csv, /[\uFEFF;][\s"]*[=+\-@]/);
    }),
  );
});

test.run();
