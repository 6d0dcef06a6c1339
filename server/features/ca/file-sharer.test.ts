import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done, refusal } from '../../../core/runtime/result.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { FileSharer } from './file-sharer.ts';

test('a file that is refused is logged once, and is a failure until a pass stores it', async () => {
  allowWarnings('cannot replicate an intermediate certificate');
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  const sharer = new FileSharer(log);
  const pass = (result: object) =>
    sharer.pass({ command: async () => result } as unknown as OperatorSide, async (share) => {
      await share('lab/installed', { pem: '' });
    });
  for (let passes = 0; passes < 2; passes++) await pass(refusal('conflict', 'not now', 'wait'));
  assert.equal(
    sharer.failures.map(({ action, reason }) => `${action}: ${reason}`),
    ['replicate a certificate of CA "lab": not now'],
  );
  assert.is(lines.length, 1);
  await pass(done({}));
  assert.equal(sharer.failures, []);
});

test.run();
