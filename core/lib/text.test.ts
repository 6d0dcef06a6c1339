import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { joinLines, trimEnd } from './text.ts';

test('trimEnd removes the given characters only at the end', () => {
  assert.equal(
    ['', '//', '/a/b/ /'].map((text) => trimEnd(text, '/ ')),
    ['', '', '/a/b'],
  );
});

test('joinLines drops blank lines and keeps the spaces inside a line', () => {
  assert.is(joinLines(' a  b \r\n\n\tc\n', ' - '), 'a  b - c');
});

test.run();
