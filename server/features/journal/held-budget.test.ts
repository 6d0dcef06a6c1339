// Comparisons of held journals run one at a time. The commands' tests check their results.

import { test } from 'uvu';
import { keyText } from '../../../core/crdt/record.ts';
import { done } from '../../../core/runtime/result.ts';
import { assertRunsAgain } from '../../../io/testing/budget.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { type HeldJournal, HeldJournals, type Holder } from './held.ts';

allowWarnings('it failed');

const ENTRY = { kind: 'certificate', id: '01', fields: {} };

test('after any failures, held journals are compared again, and only once at a time', () =>
  // The clock is frozen, because a slow comparison would delay the next one.
  withStub(
    performance,
    'now',
    () => 0,
    () =>
      assertRunsAgain((hold) => {
        const held = new HeldJournals({ hasWrites: async () => false } as unknown as Holder);
        held.replace([{ entries: [ENTRY] } as unknown as HeldJournal]);
        const found = done({ dormant: [], withdrawals: [{ entry: keyText(ENTRY) }] });
        const node = { command: () => hold().then(() => found) } as unknown as OperatorSide;
        return () => held.refresh(node);
      }),
  ));

test.run();
