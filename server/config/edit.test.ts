import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../testing/config.ts';
import { type Change, parseTable, withSettings } from './edit.ts';
import { exampleConfig } from './example.ts';

const KEY: Change = [['ca', 0, 'key_file'], '/k "1"'];
const DISCOVERY: Change = [['gossip', 'discovery'], true];

test('a value is replaced or added, and everything else stays as it was', () => {
  const line = 'key_file = "/k \\"1\\""';
  for (const [before, after] of [
    ['[[ca]]\nkey_file = "k" # mine\n', `[[ca]]\n${line} # mine\n`],
    ['[ca] # one\nid = "a"\n[log]\n', `[ca] # one\n${line}\nid = "a"\n[log]\n`],
    ['[[ca]]\r\n[[ca]]\r\nkey_file = "b"', `[[ca]]\r\n${line}\r\n[[ca]]\r\nkey_file = "b"\r\n`],
    ['# nothing', `# nothing\n\n[[ca]]\n${line}\n`],
  ]) {
    assert.is(withSettings(before!, [KEY]), after);
  }
});

test('a section that is only mentioned in a comment is added', () => {
  assert.is(
    withSettings(exampleConfig(SCHEMA), [DISCOVERY]),
    `${exampleConfig(SCHEMA)}\n[gossip]\ndiscovery = true\n`,
  );
});

test('inline tables and dotted keys get the setting too', () => {
  for (const text of ['gossip = { fan_out = 1 }\n', 'gossip.fan_out = 1\n']) {
    assert.equal(parseTable(withSettings(text, [DISCOVERY])), {
      gossip: { fan_out: 1, discovery: true },
    });
  }
});

test.run();
