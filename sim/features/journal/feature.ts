// The journal in the simulator. The machines keep and replay it (sim/world/journal.ts).

import type { Feature } from '../feature.ts';
import { foreignWithdrawals } from './invariant/foreign-withdrawals.ts';
import { lostPeriods } from './invariant/lost-periods.ts';
import { replayGrants } from './invariant/replay-grants.ts';
import { withdrawals } from './invariant/withdrawals.ts';
import { MUTANTS } from './mutants.ts';

export const JOURNAL: Feature = {
  name: 'journal',
  checkers: [withdrawals, replayGrants, foreignWithdrawals, lostPeriods],
  mutants: MUTANTS,
};
