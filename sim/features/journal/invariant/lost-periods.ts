// Checks that a node reports a lost period while it is missing a certificate that it had before a
// restore, and that it stores none whose writes it has.
// Detects: a gap that is dropped or counted as filled too early, and one that outlasts its cause.
// Misses: certificates of a journal that is missing or held, and the reports of other nodes.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { LOST_PERIOD } from '../../../../core/features/journal/lost-periods.ts';
import { type Checker, on } from '../../../check/checker.ts';
import { nodeFinding, recordFinding, seenSeq } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { perWrite } from '../../../check/writes.ts';

const REPORTED = 'a lost certificate is reported';
const NOT_STORED = 'a filled gap is not stored';

export function lostPeriods(): Checker {
  /** By node, the first version of each certificate that it has stored. */
  const stored: Map<string, StoredRecord>[] = [];
  const disks = on({
    durable: ({ node }, { options, ledger }) => {
      for (const { before, after } of options.journal === 1 ? ledger.lastCommit : []) {
        if (before === undefined && after?.kind === 'certificate' && 'made' in after.fields)
          (stored[node] ??= new Map()).set(after.id, after);
      }
    },
  });
  const replies = perWrite((node, world) => ({
    reply: ({ input, response, before, after }, { now }) => {
      if (input.kind !== 'command' || response.status !== 200) return undefined;
      if (input.command.kind !== 'note-lost-periods') return undefined;
      const { journal, disk } = world.nodes[node]!;
      if (journal === undefined || journal.isMissing) return undefined;
      world.judged();
      const key = { kind: LOST_PERIOD.name, id: input.command.losses[0]!.id };
      const hasAll = [...journal.written].every(([origin, seq]) => seenSeq(disk, origin) >= seq);
      if (hasAll && after(key) && !before(key))
        return nodeFinding(world, NOT_STORED, node, 'stores a period that its peers have filled');
      if ((bodyOf(response)['periods'] as readonly unknown[]).length > 0) return undefined;
      const lost = stored[node]?.values().find((record) => {
        const isValid = certificateSpec(record).notAfterMs > now.wallMs;
        const { origin, seq } = record.dot;
        const wasJournaled = seq <= (journal.written.get(origin) ?? 0);
        return isValid && wasJournaled && seenSeq(disk, origin) < seq && !after(record);
      });
      return lost && recordFinding(world, REPORTED, node, lost, 'has lost it, and reports nothing');
    },
  }));
  return {
    name: 'lost-periods',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    watches: [...new Set([...disks.watches, ...replies.watches])],
    observe: (seen, world) => replies.observe(seen, world) ?? disks.observe(seen, world),
  };
}
