import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runLog } from './log.ts';

test('the log includes both the stored certificates and the new ones', async () => {
  const options = { from: 1024, to: 1100, directory: undefined };
  const { readings } = await runLog(options, () => {}, { appends: 2, reads: 2 });
  const entries = readings.map((each) => each.entries);
  // The first entry is the null entry.
  assert.equal(entries, [1 + 1024 + 2, 1 + 1100 + 2]);
});

test.run();
