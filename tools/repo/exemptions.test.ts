// A checker may excuse a violation only because of what has happened in the run. An option says that
// a fault is possible, not that it has occurred, so no checker reads one.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

/** The rates of faults, and the other options that inject them. */
const FAULT_OPTION = /\b(?:\w+Ppm|\w+PerHour|liars|rebuilds|removals|destroy|absences|skewMs)\b/g;
/** Reading a member of the options, or destructuring them. */
const READ = /\boptions\.\w+|\{[^{}]*\} = (?:[\w.#]+\.)?options\b/g;
/** A file that reports violations, or excuses them. */
const JUDGES = /^(?:export )?function .*\): (?:Checker|DeadEnd)\b|world\.excused\(/m;

test('checkers read no option that injects a fault', () => {
  const reads = SHIPPED.filter(({ path, text }) => {
    return (
      /^sim\/(?:check\/|.*invariant)/.test(path) || (path.startsWith('sim/') && JUDGES.test(text))
    );
  }).flatMap(({ path, text }) => faultOptionsIn(text).map((name) => `${path}: ${name}`));
  assert.equal(reads, []);
});

test('members and destructured options are found, and other names are not', () => {
  const text = `world.options.liars > 0; const { nodes, lossPpm } = world.options;
const liars = options.gossipIntervalMs; decision.wallPpm;`;
  assert.equal(faultOptionsIn(text), ['liars', 'lossPpm']);
});

function faultOptionsIn(text: string): string[] {
  return (text.match(READ) ?? []).flatMap((read) => read.match(FAULT_OPTION) ?? []);
}

test.run();
