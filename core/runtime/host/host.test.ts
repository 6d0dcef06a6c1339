// What the simulator does not reach: its clients never call a host that has stopped.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Host } from './host.ts';
import type { HostPorts } from './ports.ts';

test('a stopped host ends open requests and new ones without a response', () => {
  const host = new Host({ step: () => [] }, { effects: {} } as HostPorts);
  const answers: unknown[] = [];
  host.open((answer) => answers.push(answer));
  assert.equal(answers, []);
  host.stop();
  host.open((answer) => answers.push(answer));
  assert.equal(answers, [undefined, undefined]);
});

test.run();
