// The withdrawals that an operator tries out on a restored backup, while the cluster keeps running.

import { HLC_ZERO, nextTimestamp } from '../../../core/crdt/hlc.ts';
import { first } from '../../../core/crdt/lattice.ts';
import { joinFields } from '../../../core/crdt/merge.ts';
import type { Draft, Fields } from '../../../core/crdt/record.ts';
import { deletion } from '../../../core/crdt/replica.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { DiskView } from '../../world/observation.ts';

const RECORDS_PER_KIND = 2;

export function rehearse(backup: DiskView, atMs: number): readonly Draft[] {
  const [at] = nextTimestamp(HLC_ZERO, atMs, 'rehearsal');
  const withdraw = (kind: string, live: string, change: (index: number) => Fields) =>
    backup
      .select({ kind, limit: Infinity })
      .filter(({ fields }) => fields['status'] === live)
      .slice(0, RECORDS_PER_KIND)
      .map(({ id, fields }, index) => {
        return { kind, id, fields: joinFields(SCHEMA, kind, fields, change(index)) };
      });
  const revocation = first(at, { atMs, reason: 0 });
  return [
    ...withdraw('certificate', 'valid', () => ({ status: 'revoked', revocation })),
    ...withdraw('operator', 'active', (index) => (index ? deletion(at) : { status: 'disabled' })),
    ...withdraw('account', 'valid', () => ({ status: 'deactivated' })),
    ...withdraw('node', 'member', () => ({ status: 'removed' })),
  ];
}
