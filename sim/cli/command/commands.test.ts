import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { readArguments } from './arguments.ts';
import { ignoredFlags } from './commands.ts';

for (const [line, ignored] of [
  ['--seed 1 --nodes 3 --workload kv --trace --html a.html', []],
  ['--seeds 5 --from 2 --jobs 2 --check --nodes 3', []],
  ['--replay a.toml --shrink --out b.toml', []],
  ['--seeds 5 --shrink --html a.html', ['--html', '--shrink']],
  ['--mutants --only nonce --html a.html --nodes 3', ['--html', '--nodes']],
  ['--seed 1 --from 2 --out a.toml', ['--from', '--out']],
  ['--seed 1 --plan --html a.html', ['--html']],
  ['--replay a.toml --seed 2', ['--seed']],
] as const) {
  test(`${line} ignores ${ignored.join(' and ') || 'nothing'}`, () => {
    const given = readArguments(line.split(' '));
    if ('problem' in given) throw new ExplainedError(given);
    assert.equal(ignoredFlags(given), ignored);
  });
}

test.run();
