// Checks that a journal only repeats withdrawals that some node of this cluster had stored before.
// The reference models tie all other writes to the request of a client or an operator.
// Detects: a rehearsal's revocation, deactivation, disabling, deletion or removal that takes effect.
// Misses: local locks, and a foreign time or reason for something that the cluster has also withdrawn.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import { withdrawingFields } from './in-force.ts';
import { perJournalWrite } from './journal-writes.ts';

const INVARIANT = 'only this cluster withdraws';

export function foreignWithdrawals(): Checker {
  const hooks = perJournalWrite((after, _, node, world) => {
    const { kind, id } = after;
    // The revocation of a lost certificate returns as its serial number.
    const earlier = (kind === 'revoked-serial' ? [kind, 'certificate'] : [kind])
      .flatMap((each) => world.ledger.writesOf({ kind: each, id }))
      .filter(({ record }) => record !== after)
      .flatMap(({ record }) => withdrawalsIn(record));
    world.judged();
    const foreign = withdrawalsIn(after).find((each) => !earlier.includes(each));
    if (foreign === undefined) return undefined;
    const what = `takes ${recordText(after)} from a journal, but no node had stored its "${foreign}"`;
    return recordFinding(world, INVARIANT, node, after, what);
  });
  return { name: 'foreign-withdrawals', assumesHonestPeers: true, ...hooks };
}

function withdrawalsIn(record: StoredRecord): readonly string[] {
  const { kind, fields } = record;
  if (kind === 'revoked-serial') return ['revocation'];
  if (kind !== 'operator') return withdrawingFields(record);
  const status = fields['status'] === 'disabled' ? ['status'] : [];
  return [...status, ...['deleted', 'ended'].filter((name) => name in fields)];
}
