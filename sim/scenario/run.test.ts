import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Checker } from '../check/checker.ts';
import { AKAMU } from '../features.ts';
import type { Setup } from '../run.ts';
import { judge } from './run.ts';
import { readScenario, writeGolden, writeScenario } from './scenario.ts';

const SETUP: Setup = AKAMU;
const TEXT = `# What a person wrote beside it.
why = "w"
expect = "pass"
shows = ["n0 crash between events", "n0 start boot 2"]

[options]
nodes = 1
clients = 0
safetySecs = 20

[golden]
kinds = ["start", "crash"]
lines = ""

[[decisions]]
at = "5s"
do = "crash"
node = 0
boundary = 1000
down = "2s"
`;

/** An invariant that is violated whenever a process dies. */
const immortal = (): Checker => ({
  name: 'immortal',
  watches: ['crash'],
  observe: () => ({
    invariant: 'nothing acknowledged is lost',
    nodes: [0],
    explanation: ['it died'],
  }),
  atEnd: () => [],
});

function problem(text: string, setup: Setup = SETUP): string | undefined {
  return judge(readScenario(text, 'x.toml'), setup).problem;
}

const GOLDEN = writeGolden(TEXT, judge(readScenario(TEXT, 'x.toml'), SETUP).golden!);

test('a scenario fails on an unexpected violation, and on a missing expected one', () => {
  const broken: Setup = { ...SETUP, checkers: [immortal] };
  assert.match(
    problem(GOLDEN, broken)!,
    /expected to pass, but: safety; nothing acknowledged is lost/,
  );
  const violating = GOLDEN.replace('expect = "pass"', 'violates = "nothing acknowledged is lost"');
  assert.is(problem(violating, broken), undefined);
  assert.match(
    problem(violating)!,
    /expected to violate "nothing acknowledged is lost", but: pass/,
  );
});

/** Violates another invariant at the restart that follows. */
const restless = (): Checker => ({
  name: 'restless',
  watches: ['start'],
  observe: ({ atUs }) =>
    atUs === 0 ? undefined : { invariant: LATER, nodes: [0], explanation: [] },
});
const LATER = 'all nodes converge on the same records';
const TWICE: Setup = { ...SETUP, checkers: [immortal, restless] };

function violating(invariant: string, more = ''): string {
  return TEXT.replace(/expect = .*\nshows = .*/, `violates = "${invariant}"\n${more}`).replace(
    /\[golden\][^[]*\[[^[]*/,
    '',
  );
}

test('a scenario stops at its first violation', () => {
  const scenario = readScenario(violating('nothing acknowledged is lost'), 'x.toml');
  const { result, problem, isMetLater } = judge(scenario, TWICE);
  assert.equal([result.violations.length, problem, isMetLater], [1, undefined, undefined]);
  assert.is(result.counts['start'], 1);
});

test('a scenario that expects something after the first violation still passes', () => {
  const first = 'nothing acknowledged is lost';
  const golden = GOLDEN.replace(/expect = .*\nshows = .*/, `violates = "${first}"`);
  for (const text of [violating(LATER), violating(first, 'shows = ["start boot 2"]'), golden]) {
    let events = 0;
    const setup: Setup = { ...TWICE, traceSink: () => void events++ };
    const { result, problem, isMetLater } = judge(readScenario(text, 'x.toml'), setup);
    assert.equal([problem, isMetLater], [undefined, true]);
    assert.equal([result.violations.length, result.events], [1, events]);
  }
  assert.match(problem(violating('every 503 has a reason'), TWICE)!, /expected to violate/);
});

test('a rewritten golden trace ends at the first violation, unless the scenario needs more', () => {
  for (const invariant of ['nothing acknowledged is lost', LATER]) {
    const text = TEXT.replace(/expect = .*\nshows = .*/, `violates = "${invariant}"`);
    const renewed = writeGolden(text, judge(readScenario(text, 'x.toml'), TWICE).golden!);
    assert.is(renewed.includes('boot 2'), invariant === LATER);
    assert.is(problem(renewed, TWICE), undefined);
  }
});

test('a scenario must produce its expected output, in order', () => {
  const elsewhere = GOLDEN.replace('n0 crash between events', 'n0 crash before a commit');
  assert.match(
    problem(elsewhere)!,
    /does not show "n0 crash before a commit"; check it with --trace/,
  );
  const turned = GOLDEN.replace(
    '["n0 crash between events", "n0 start boot 2"]',
    '["n0 start boot 2", "n0 crash between events"]',
  );
  assert.match(problem(turned)!, /does not show "n0 crash between events" after "n0 start boot 2"/);
});

test('a golden trace that has changed is shown at its first differing line', () => {
  assert.match(problem(TEXT)!, /golden line 1 was {2}and is 0:00:00\.000000 {2}n0 {2}start/);
  const sooner = GOLDEN.replace('at = "5s"', 'at = "4s"');
  assert.match(
    problem(sooner)!,
    /golden line 2 was \S+ {2}n0 {2}crash .* and is \S+ {2}n0 {2}crash/,
  );
  const longer = GOLDEN.replace("'''\n\n", "more\n'''\n\n");
  assert.match(problem(longer)!, /golden line 4 was more and is/);
});

test('rewriting updates the golden trace and leaves everything else as it was written', () => {
  assert.is(problem(GOLDEN), undefined);
  const cut = (text: string): string => text.replace(/\[golden\][\s\S]*?(?=\[\[)/, '');
  assert.is(cut(GOLDEN), cut(TEXT));
  assert.match(GOLDEN, /^# What a person wrote beside it\.\n/);
  const { golden } = judge(readScenario(GOLDEN, 'x.toml'), SETUP);
  assert.is(writeGolden(GOLDEN, golden!), GOLDEN);
});

test('a golden hash is that of the whole trace', () => {
  const text = TEXT.replace(/kinds[^\n]*\nlines[^\n]*/, 'hash = "0000000000000000"');
  const { result, problem: changed, golden } = judge(readScenario(text, 'x.toml'), SETUP);
  assert.match(changed!, /the trace hash was 0000000000000000 and is/);
  assert.is(golden?.hash, result.traceHash);
  assert.is(problem(writeGolden(text, golden!)), undefined);
});

test('a scenario behaves the same after it is rewritten', () => {
  const scenario = readScenario(GOLDEN, 'x.toml');
  const again = readScenario(writeScenario(scenario), 'x.toml');
  assert.is(judge(again, SETUP).result.traceHash, judge(scenario, SETUP).result.traceHash);
});

test.run();
