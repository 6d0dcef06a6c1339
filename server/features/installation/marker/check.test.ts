// What the finding about lost data lists.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runChecks } from '../../../testing/checks.ts';
import { DATA_LOSS_CHECK } from './check.ts';
import type { MarkerEntry } from './entries.ts';

test('a long list keeps a lost CA revocation, and counts the rest', async () => {
  const missing = Array.from({ length: 12 }, (_, at): MarkerEntry => {
    return { type: at === 11 ? 'ca-revocation' : 'revocation', id: `${at}`, label: `serial-${at}` };
  });
  const marker = { missing: () => missing, repairFiles: () => [] };
  const [finding] = await runChecks([DATA_LOSS_CHECK], { marker, config: {} });
  assert.match(finding!.details![0]!, 'serial-11');
  assert.is(finding!.details!.at(-1), 'and 2 more');
});

test.run();
