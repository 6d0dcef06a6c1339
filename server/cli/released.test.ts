// Command lines from the first release must keep working, because scripts, units and timers use
// them. Lines may be added here, but never changed or removed.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import { EXIT } from './command.ts';
import { parseCommandLine } from './command-line.ts';

const NODE = 'ghCYXYUc7vAaPQZgQWFYAczJ2rY';
/** The command with its argument, and its options other than --config, with values if needed. */
const RELEASED: readonly (readonly [called: string, about: string, options: string])[] = [
  ['serve', '', ''],
  ['init', '', '--force'],
  ['config check', '', '--json'],
  ['revoke', '0e93b1', '--reason=keyCompromise --json'],
  ['account deactivate', NODE, '--json'],
  ['eab revoke', 'client-1', '--json'],
  ['cluster status', '', '--watch --json'],
  ['node identity', '', '--json'],
  ['node rotate', '', '--json'],
  ['node register', '-', ''],
  ['node remove', `-${NODE.slice(1)}`, '--force'],
];

for (const [called, about, options] of RELEASED) {
  test(`akamu ${called} is still accepted as released`, async () => {
    const words = called.split(' ');
    const given = [about, options].flatMap((text) => text.split(' ').filter((word) => word !== ''));
    const expected = given.map((word) => {
      const [, name = '', value = true] = /^--([^=]*)(?:=(.*))?$/.exec(word) ?? [];
      return name === '' ? about : `${name} ${value}`;
    });
    for (const config of [['--config', 'x'], ['--config=x'], ['-c', 'x']]) {
      for (const args of [
        [...words, ...given, ...config],
        [...words, ...config, ...given],
      ]) {
        const parsed = await parseCommandLine(args, COMMANDS);
        if (parsed.kind !== 'run') throw new Error(`${args.join(' ')}: ${JSON.stringify(parsed)}`);
        const values = [...parsed.values].map(([name, value]) => {
          return name === parsed.command.argument?.name ? value : `${name} ${value}`;
        });
        assert.is(parsed.command.words.join(' '), called);
        assert.equal(values.sort(), [...expected, 'config x'].sort(), args.join(' '));
      }
    }
  });
}

test('exit codes keep their released meaning', () => {
  assert.equal(EXIT, { ok: 0, failure: 1, usage: 2 });
});

test.run();
