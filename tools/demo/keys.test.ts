// Tests of which input selects a node.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { selectedNodes } from './keys.ts';

test('other digits, the Delete key and a pasted command select no node', () => {
  for (const input of ['0', '4', '\x1b[3~', '--http-01-port 20123\r']) {
    assert.equal(selectedNodes(input), []);
  }
});

test('keys that arrive together all count, in order', () => {
  assert.equal(selectedNodes('311 2\n'), [2, 0, 0, 1]);
});

test.run();
