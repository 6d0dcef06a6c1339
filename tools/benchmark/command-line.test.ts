// Tests of the command line.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BENCHMARKS, parseInvocation, USAGE } from './command-line.ts';

const REFUSED: readonly (readonly [line: string, error: RegExp])[] = [
  ['unknown', /unknown benchmark: unknown/],
  ['constructor', /unknown benchmark/],
  ['issuance growth', /unknown benchmark: issuance growth/],
  ['issuance --unknown', /Unknown option '--unknown'/],
  ['issuance --to 5000', /issuance does not take --to/],
  ['issuance --clients 1,,2', /--clients must be an integer/],
  ['issuance --clients 0', /--clients must be an integer from 1 to 256, not "0"/],
  ['issuance --seconds 1.5', /--seconds must be an integer/],
  ['issuance --flows=-1', /--flows must be an integer/],
  ['issuance --flows 9 --seconds 9', /cannot be combined/],
  ['issuance --peer boulder', /--peer must be pebble/],
  ['issuance --peer-only', /--peer-only needs --peer/],
  ['cpu --only idle,lode', /--only must list/],
  ['cpu --nodes 2 --records 1', /--records needs --nodes 1/],
  ['growth --retention 7', /--retention must be an integer/],
  ['sim --dir .', /sim does not take --dir/],
  ['join --database oracle', /--database must be/],
  ['join --database toString', /--database must be/],
  ['join --nodes 9', /--nodes must be an integer from 1 to 8/],
  ['cluster --nodes 1', /--nodes must be an integer from 2/],
  ['repair --records 1000 --lost 251', /--lost must be at most a quarter/],
  ['log --to 9999', /--to must be at least --from/],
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

test('issuance without options runs 1, 10 and 25 clients in three rounds over HTTPS', () => {
  assert.equal(optionsOf('issuance'), {
    command: 'issuance',
    clients: [1, 10, 25],
    budget: { seconds: 4 },
    rounds: 3,
    warmupSeconds: 10,
    withPeer: false,
    peerOnly: false,
    isTls: true,
    asJson: false,
    directory: undefined,
  });
});

test('--plain-http turns TLS off', () => {
  assert.is(optionsOf('issuance --plain-http').isTls, false);
});

test('a flow count replaces the duration', () => {
  const options = optionsOf('issuance --flows 200 --clients 7');
  assert.equal(options.budget, { flows: 200 });
  assert.equal(options.clients, [7]);
});

test('join defaults to a million records and four clients', () => {
  assert.equal(optionsOf('join'), {
    command: 'join',
    nodes: 1,
    records: 1_000_000,
    clients: 4,
    seconds: 5,
    databaseUrl: undefined,
    maxSeconds: 1800,
    asJson: false,
    directory: undefined,
  });
});

test('a cluster has three nodes by default', () => {
  const options = optionsOf('cluster --clients 7 --warmup-seconds 5');
  assert.equal([options.nodes, options.clients, options.rounds], [3, 7, 3]);
  assert.is(options.warmupSeconds, 5);
});

test('the CPU benchmark measures an idle node before a loaded one', () => {
  const options = optionsOf('cpu --only load,idle');
  assert.equal(options.parts, ['idle', 'load']);
});

function optionsOf(line: string) {
  return parseInvocation(line.split(' '))!.options;
}

test.run();
