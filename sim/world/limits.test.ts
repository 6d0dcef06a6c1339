import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../core/contract/limits.ts';
import { LIMITS as RUNTIME_LIMITS } from '../../core/lib/limits.ts';
import { quiet } from '../plan/options.ts';
import { withLimits } from './limits.ts';

test('both tables have the limits of a run, and get their own back even if it throws', () => {
  const before = [{ ...LIMITS }, { ...RUNTIME_LIMITS }];
  const run = (): never => {
    throw new Error(`${LIMITS.selectionPage} ${RUNTIME_LIMITS.selectionPage} ${LIMITS.indexPage}`);
  };
  assert.throws(() => withLimits(quiet({ selectionPage: 2, indexPage: 3 }), run), /^2 2 3$/);
  assert.equal([{ ...LIMITS }, { ...RUNTIME_LIMITS }], before);
});

test.run();
