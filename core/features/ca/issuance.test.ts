// What went wrong with a certificate, as orders remember it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ISSUE_PROBLEMS, issueProblemOf } from './issuance.ts';

const URN = 'urn:ietf:params:acme:error:';

test('a problem of a newer version counts as one of the server', () => {
  assert.is(issueProblemOf(`${URN}tooNew`), 'serverInternal');
  for (const known of ISSUE_PROBLEMS) assert.is(issueProblemOf(URN + known), known);
});

test.run();
