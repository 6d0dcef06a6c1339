// The issuance log models for exhaustive search. In each, two nodes hold the write slot at once.
// Names must be unique. The stage `small-log` in .ci/run selects the first two by name.

import { NOTHING_WRONG, type SmallLog } from './world.ts';

const ALL = [0, 1, 2];

export const SMALL_LOGS: readonly SmallLog[] = [
  {
    name: 'two nodes hold the write slot in one epoch, one node restarts and one forgets its votes',
    voters: [ALL],
    epochs: [[1], [1], []],
    budget: { ...NOTHING_WRONG, restarts: 1, losses: 1 },
  },
  {
    name: 'two nodes hold the write slot, one of them in two epochs, and a message arrives twice',
    voters: [ALL],
    epochs: [[1, 2], [1], []],
    budget: { ...NOTHING_WRONG, copies: 1 },
  },
  {
    name: 'two nodes write two batches to the log, and one of them restarts',
    voters: [ALL, ALL],
    epochs: [[1], [1], []],
    budget: { ...NOTHING_WRONG, restarts: 1 },
  },
  {
    name: 'a third voter comes with the second batch, and one forgets its votes',
    voters: [[0, 1], ALL],
    epochs: [[1], [], [1]],
    budget: { ...NOTHING_WRONG, losses: 1 },
  },
  {
    name: 'of two nodes one is removed, does not know it, and both write',
    voters: [[0, 1], [0]],
    epochs: [[1, 2], [1]],
    budget: { ...NOTHING_WRONG, restarts: 1, removals: 1 },
  },
];
