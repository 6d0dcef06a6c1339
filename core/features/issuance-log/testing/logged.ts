// What the tests of a cluster's issuance log share: its policy, and how to read it.

import type { Rig } from '../../../testing/rig.ts';
import { batchesFrom, entriesOfTile } from '../rows.ts';

export const LOG = { id: 'log', founder: 'a', intervalMs: 1000, voteFile: 'a 0\n' } as const;

/** The entries in a node's log, as strings. */
export function entriesOf(rig: Rig): readonly string[] {
  return entriesOfTile(LOG.id, 0, rig.select(batchesFrom(LOG.id, 0, 256))).map((each) => {
    return JSON.stringify(each);
  });
}
