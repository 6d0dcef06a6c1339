import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../core/lib/errors.ts';
import { SILENT_LOG } from './logs.ts';
import { allowWarnings, watchTest } from './warnings.ts';

const outcomeOf = (run: () => void) => watchTest(run).then(() => 'passed', errorMessage);

test('a warning fails a test, unless that very test has allowed it', async () => {
  const warn = () => SILENT_LOG.warn('node', 'it is odd');
  const allowAndWarn = () => [allowWarnings('is odd'), warn()];
  assert.is(await outcomeOf(allowAndWarn), 'passed');
  assert.match(await outcomeOf(warn), /allowWarnings:\nWARN node: it is odd$/);
  assert.is(await outcomeOf(() => SILENT_LOG.info('node', 'it is odd')), 'passed');
});

test.run();
