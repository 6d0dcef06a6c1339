import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Printed, printedBy } from '../testing/session.ts';
import { runOne } from './single-run.ts';

function simulate(line: string): Printed {
  return printedBy(line.split(' '), runOne);
}

test('a run without a seed or a workload simulates the CA, and its replay command repeats it', () => {
  const { text } = simulate('--max-events 20');
  assert.match(text, /^Cluster +\d CA nodes/m);
  assert.is(simulate(/^Replay +akamu sim (.*)$/m.exec(text)![1]!).text, text);
  assert.match(simulate('--seed 1 --max-events 1').text, /^Cluster +\d key-value nodes/m);
});

test.run();
