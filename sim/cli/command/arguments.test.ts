import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Explanation, explanationText } from '../../../core/lib/explanation.ts';
import { LIMIT_NAMES } from '../../options/limits.ts';
import { optionSpec } from '../../options/table.ts';
import { flagOf } from '../../plan/options.ts';
import { OPTIONS, readArguments } from './arguments.ts';
import { helpText } from './help.ts';

test('an error names the flag as it was typed', () => {
  const errorOf = (line: string): string =>
    explanationText(readArguments(line.split(' ')) as Explanation);
  assert.match(errorOf('--nodes 0'), /^--nodes must be a whole number from 1 to 32, not 0$/);
  assert.match(errorOf('--selection-page=0'), /^--selection-page must be a whole number/);
  assert.match(
    errorOf('--durability strict'),
    /^--durability must be a number, not "strict"\. .* 1 is strict/,
  );
  assert.is(errorOf('--verbos'), 'unknown option --verbos; did you mean --verbose?');
  assert.is(errorOf('--zzzzzz'), 'unknown option --zzzzzz; --help-all lists every option');
  assert.is(errorOf('--trace=1'), '--trace takes no value');
  assert.is(errorOf('--seeds 0'), '--seeds must be at least 1');
  assert.match(errorOf('--nonce-window 9'), /^--nonce-window must be a multiple of 8$/);
  assert.match(errorOf('--workload kv --log-secs 2'), /does not support the option --log-secs$/);
});

test('--help-all has every flag and the default of every limit, within 80 columns', () => {
  const help = helpText('akamu sim', true);
  const flags = new Set(help.match(/--[a-z-]+/g));
  const unlisted = OPTIONS.map(({ name }) => name).filter((name) => !flags.has(`--${name}`));
  assert.equal(unlisted, ['rewrite', 'quiet', 'help']);
  for (const name of LIMIT_NAMES) {
    assert.match(help, new RegExp(` ${flagOf(name)} ${optionSpec(name).default}\\s`));
  }
  assert.ok(help.split('\n').every((line) => line.length <= 80));
});

test.run();
