// The two tests share a parser, but not their options or defaults.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type ClusterOptions, parseOptions } from './options.ts';

const parse = (line: string) => parseOptions(line.split(' '));

test('each test rejects the options of the other, and unknown values', () => {
  assert.throws(() => parse('crash --each'), /the crash test has no option --each/);
  assert.throws(() => parse('cluster --kills 3'), /the cluster test has no option --kills/);
  assert.throws(() => parse('cluster --faults kill,flood'), /not "flood"/);
  assert.throws(() => parse('crash --database sqlite,postgres'), /--database accepts/);
  assert.throws(() => parse('--seed 1'), /name the test/);
});

test('each test has its own defaults', () => {
  const crash = { test: 'crash', seed: 1, clients: 6, kills: 50, database: 'sqlite' };
  assert.equal(parse('crash --seed 1'), crash);
  const { clients, flows, seconds, databases } = parse('cluster') as ClusterOptions;
  assert.equal([clients, flows, seconds, databases.length], [10, 500, 120, 3]);
});

test('the default grace period is long enough to bridge a one-way cut', () => {
  const lines = ['cluster', 'cluster --interval 15', 'cluster --interval 15 --grace 10'];
  assert.equal(
    lines.map((line) => (parse(line) as ClusterOptions).graceSecs),
    [30, 35, 10],
  );
});

test('a group of faults stands for its members', () => {
  const { faults } = parse('cluster --faults kill,lasting') as ClusterOptions;
  assert.equal(faults, ['kill', 'one-way cut', 'outbound cut', 'inbound cut', 'hung disk']);
});

test.run();
