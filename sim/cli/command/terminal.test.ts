import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { terminal } from './terminal.ts';

function written(screen: { isTTY?: boolean; columns?: number }, term?: string): string {
  let text = '';
  const write = (part: string): void => {
    text += part;
  };
  const output = terminal((line) => write(`${line}\n`), { ...screen, write }, term);
  output.progress('0123456789');
  output.print('first');
  output.print('second');
  output.progress('');
  return text;
}

test('a pipe and a dumb terminal get no progress', () => {
  assert.is(written({}), 'first\nsecond\n');
  assert.is(written({ isTTY: true }, 'dumb'), 'first\nsecond\n');
});

test('progress fits the terminal, and is erased once before the output', () => {
  assert.is(written({ isTTY: true, columns: 8 }), '\r\x1b[K01234\r\x1b[Kfirst\nsecond\n');
  assert.match(written({ isTTY: true, columns: 0 }), '0123456789');
});

test.run();
