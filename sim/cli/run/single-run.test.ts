import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { optionsText } from '../../plan/options.ts';
import { run } from '../../run.ts';
import { defaultPlan } from '../../workloads.ts';
import { type Printed, printedBy } from '../testing/session.ts';
import { NOT_DETERMINISTIC, runAndReport, runOne } from './single-run.ts';

function simulate(line: string): Printed {
  return printedBy(line.split(' '), runOne);
}

test('a run without a seed or a workload simulates the CA, and its replay command repeats it', () => {
  const { text } = simulate('--max-events 20');
  assert.match(text, /^Cluster +\d CA nodes/m);
  assert.is(simulate(/^Replay +akamu sim (.*)$/m.exec(text)![1]!).text, text);
  assert.match(simulate('--seed 1 --max-events 1').text, /^Cluster +\d key-value nodes/m);
});

test('a failed run says so just above its trace hash and verdict', () => {
  const { code, lines } = simulate(
    '--workload kv --nodes 2 --safety-secs 1 --liveness-secs 1 --delay-us 900000',
  );
  assert.equal(
    [code, lines.at(-3), lines.at(-1)],
    [4, 'Result    FAILED: the cluster did not recover in time', 'verdict liveness'],
  );
});

test('a run that is not deterministic has failed, although its verdict is pass', () => {
  const plan = defaultPlan(1, { nodes: 1, clients: 0, safetySecs: 1 }, 'kv');
  const { code, lines } = printedBy(['--check'], (session) =>
    runAndReport(session, plan, (setup) => ({ result: { ...run(plan, setup), traceHash: '0' } })),
  );
  assert.equal(
    [code, lines.at(-3), lines.at(-1)],
    [NOT_DETERMINISTIC, 'Result    FAILED: the two runs differ', 'verdict pass'],
  );
});

test('a trace opens with its column headings, and --verbose wraps the options above them', () => {
  const flags = '--seed 42 --trace --max-events 1';
  const heading = simulate(flags).lines[0]!;
  assert.match(heading, /^ +number +time +who /);
  const { lines } = simulate(`${flags} --verbose`);
  const options = lines.slice(0, lines.indexOf(heading));
  assert.is(options.join(' '), `seed=42 ${optionsText(defaultPlan(42).options)}`);
  assert.ok(options.every((line) => line.length <= 80));
});

test('a trace is wrapped to fit a terminal, and loses no text', () => {
  const traceAt = (width?: number) => {
    const flags = '--seed 42 --nodes 2 --trace --max-events 200'.split(' ');
    const { text } = printedBy(flags, (session) => runOne({ ...session, width }));
    return text.slice(0, text.search(/^Akamu /m));
  };
  const [wide, narrow] = [traceAt(), traceAt(80)];
  assert.match(wide, /.{81}/);
  assert.not.match(narrow, /.{81}/);
  assert.is(narrow.replace(/[\s:]/g, ''), wide.replace(/[\s:]/g, ''));
});

test.run();
