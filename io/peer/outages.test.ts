// Which member outages are logged.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { textLog } from '../testing/logs.ts';
import { allowWarnings, NODE_STOPS } from '../testing/warnings.ts';
import { OtherNodeError } from './contact-errors.ts';
import { Outages } from './outages.ts';
import { PeerLog } from './peer-log.ts';

allowWarnings(...NODE_STOPS);

function observed(run: (absences: Outages) => void): readonly string[] {
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line.trimEnd()));
  run(new Outages(new PeerLog(log)));
  return lines;
}

test('an outage and its recovery log two lines, however often the member is called', () => {
  const lines = observed((absences) => {
    for (let call = 0; call < 9; call++) absences.failed('n', 'http://n:1', new Error('refused'));
    for (let call = 0; call < 9; call++) absences.answered('n', 'http://n:1');
  });
  assert.equal(lines, [
    'WARN gossip: peer is unreachable peer="http://n:1" reason="refused"',
    'INFO gossip: peer is reachable again peer="http://n:1"',
  ]);
});

test('a member that merely restarts is not logged', () => {
  const lines = observed((absences) => {
    for (let call = 0; call < 4; call++) absences.failed('n', 'http://n:1', new Error('refused'));
    absences.answered('n', 'http://n:1');
  });
  assert.equal(lines, []);
});

test('a changed reason is logged, since the old one would mislead', () => {
  const lines = observed((absences) => {
    for (const reason of ['refused', 'timeout']) {
      for (let call = 0; call < 5; call++) absences.failed('n', 'http://n:1', new Error(reason));
    }
  });
  assert.equal(lines.length, 2);
  assert.match(lines[1]!, 'timeout');
});

test("another node at a member's URL causes a warning only if that member is running", () => {
  const warnings = [false, true].map((isRunning) => {
    return observed((absences) => {
      for (let call = 0; call < 9; call++) {
        absences.failed('n', 'http://n:1', new OtherNodeError());
        if (isRunning) absences.called('n');
      }
    }).length;
  });
  assert.equal(warnings, [0, 1]);
});

test.run();
