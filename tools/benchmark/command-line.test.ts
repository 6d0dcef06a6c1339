// Tests of the command line.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BENCHMARKS, parseInvocation, USAGE } from './command-line.ts';

const REFUSED: readonly (readonly [line: string, error: RegExp])[] = [
  ['unknown', /unknown benchmark: unknown/],
  ['constructor', /unknown benchmark/],
  ['cpu growth', /unknown benchmark: cpu growth/],
  ['cpu --unknown', /Unknown option '--unknown'/],
  ['cpu --to 5000', /cpu does not take --to/],
  ['crl --entries 1,,2', /--entries must be an integer/],
  ['cluster --clients 0', /--clients must be an integer from 1 to 256, not "0"/],
  ['cluster --seconds 1.5', /--seconds must be an integer/],
  ['cpu --flows=-1', /--flows must be an integer/],
  ['cpu --only start,lode', /--only must list/],
  ['cpu --nodes 2 --records 1', /--records needs --nodes 1/],
  ['growth --retention 7', /--retention must be an integer/],
  ['sim --dir .', /sim does not take --dir/],
  ['join --database oracle', /--database must be/],
  ['join --database toString', /--database must be/],
  ['join --nodes 9', /--nodes must be an integer from 1 to 8/],
  ['cluster --nodes 1', /--nodes must be an integer from 2/],
  ['renewals --to 999', /--to must be at least --from/],
];

for (const [line, error] of REFUSED) {
  test(`"${line}" is refused`, () => {
    assert.throws(() => optionsOf(line), error);
  });
}

test('without a name, no benchmark is chosen', () => {
  assert.is(parseInvocation([]), undefined);
});

test('the usage shows each benchmark with its flags and their defaults', () => {
  assert.match(USAGE, /^sim: .+\n {2}--seeds 10 +seeds .+\n {2}--rounds 3 +rounds/m);
});

test('every benchmark accepts its own defaults', () => {
  for (const { name } of BENCHMARKS) assert.is(optionsOf(name).command, name);
});

test('a flag takes a value in every benchmark or in none, because they share one parser', () => {
  const flags = BENCHMARKS.flatMap(({ options }) => Object.values(options)).flatMap(
    ({ flags }) => flags,
  );
  const toggles = new Set(flags.filter(({ value }) => value === undefined).map(({ name }) => name));
  assert.equal(
    flags.filter(({ name, value }) => value !== undefined && toggles.has(name)),
    [],
  );
});

test('flags may come before the name', () => {
  assert.equal(optionsOf('--seeds 2 --json sim'), {
    command: 'sim',
    seeds: 2,
    rounds: 3,
    asJson: true,
  });
});

test('sim without options runs ten seeds in three rounds', () => {
  assert.equal(optionsOf('sim'), { command: 'sim', seeds: 10, rounds: 3, asJson: false });
});

test('a toggle is off unless its flag is given', () => {
  assert.is(optionsOf('cluster').withSticky, false);
  assert.is(optionsOf('cluster --sticky').withSticky, true);
});

test('join defaults to 300,000 records and four clients', () => {
  assert.equal(optionsOf('join'), {
    command: 'join',
    nodes: 1,
    records: 300_000,
    clients: 4,
    seconds: 5,
    databaseUrl: undefined,
    maxSeconds: 1800,
    before: undefined,
    asJson: false,
    directory: undefined,
  });
});

test('a cluster has three nodes by default', () => {
  const options = optionsOf('cluster --clients 7 --warmup-seconds 5');
  assert.equal([options.nodes, options.clients, options.rounds], [3, 7, 3]);
  assert.is(options.warmupSeconds, 5);
});

test('the CPU benchmark measures a start before a load', () => {
  assert.equal(optionsOf('cpu --only load,start').parts, ['start', 'load']);
});

function optionsOf(line: string) {
  return parseInvocation(line.split(' '))!.options;
}

test.run();
