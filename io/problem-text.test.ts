import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Explained, toExplanation } from '../core/lib/explanation.ts';
import { problemText } from './problem-text.ts';

function shown(error: Explained, width?: number): string {
  return problemText({ severity: 'error', where: 'akamu x', ...toExplanation(error) }, width);
}

test('a terminal gets the fix on a line of its own, and a pipe gets one line', () => {
  const error = {
    problem: 'certificate not found',
    fix: 'check the serial number with',
    command: 'akamu cert list',
  };
  assert.is(
    shown(error),
    'akamu x: error: certificate not found; check the serial number with: akamu cert list\n',
  );
  assert.is(
    shown(error, 40),
    `akamu x: error: certificate not found
  fix: check the serial number with:
    akamu cert list
`,
  );
});

test('the wording does not decide where the fix starts', () => {
  const problem = 'cannot read "a; use b"';
  assert.is(shown(problem, 80), `akamu x: error: ${problem}\n`);
  assert.is(
    shown({ problem, fix: 'chmod it' }, 80),
    `akamu x: error: ${problem}\n  fix: chmod it\n`,
  );
});

test('the command stays on one line, whatever its program and punctuation', () => {
  const command = 'setfacl -m u:akamu:r key.pem; getfacl key.pem';
  assert.is(
    shown({ problem: 'denied', fix: 'grant access', command }, 30),
    `akamu x: error: denied\n  fix: grant access:\n    ${command}\n`,
  );
});

test('no width breaks a command, and only a command is wider than the terminal', () => {
  for (const [before, command, after] of [
    ['run', 'akamu ca renew --new-key --ca web', ' on the other node, and then wait'],
    ['import it with', 'akamu ca import FILE --ca web', ', and try again'],
    ['run:', String.raw`akamu cert import 'Jo'\''s old; use  files.txt' --trust-index web`, ''],
    ['generate one with:', "openssl rand -base64 32 | tr '+/' '-_' | tr -d '='", ''],
  ] as const) {
    for (let width = 20; width <= 120; width++) {
      const text = shown(
        { problem: "the node's key is not the CA's", fix: `${before} ${command}${after}` },
        width,
      );
      assert.match(text, command);
      const others = text.split('\n').filter((line) => !line.includes(command));
      assert.ok(
        others.every((line) => line.length <= width),
        text,
      );
    }
  }
});

test('further lines are indented, and those that are indented already are not wrapped', () => {
  const copy = '  scp node1:/var/lib/akamu/data/ca.key data/';
  assert.is(
    shown(`missing\nCopy it:\n${copy}`, 30),
    `akamu x: error: missing\n  Copy it:\n${copy}\n`,
  );
});

test.run();
