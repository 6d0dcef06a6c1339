// Checks that an order survives a signer that is unavailable.
// Detects: an order that becomes invalid because its signature failed.
// Misses: orders that are never retried (the run asks the clients), and stale CRLs (crl.ts).

import { storedStatus } from '../../../../core/crdt/fields.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import { storedBy } from '../../../check/writes.ts';

const INVARIANT = 'an unavailable signer never fails an order';

export function signerOutages(): Checker {
  return {
    name: 'signer-outages',
    skipsIdleSteps: true,
    watches: ['step'],
    observe: (seen, world) => {
      if (seen.kind !== 'step' || seen.input.kind !== 'unsigned') return undefined;
      world.judged();
      const { order } = seen.input;
      const record = storedBy(seen).find(({ kind, id }) => kind === 'order' && id === order);
      if (record === undefined || storedStatus(record, 'status') !== 'invalid') return undefined;
      const what = `makes order ${order} invalid because its signer is unavailable`;
      return recordFinding(world, INVARIANT, seen.node, record, what);
    },
  };
}
