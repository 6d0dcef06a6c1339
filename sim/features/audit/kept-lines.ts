// Checks that a disk keeps every audit line that it has held, also when a restore or a clone forks a chain.
// Detects: a merge that drops the losing branch, and full pages that no head leads to any more.
// Misses: lines that were only on a replaced disk or a removed node. No run is long enough to fill a ring.

import type { Record } from '../../../core/crdt/record.ts';
import { headId, readAuditPage } from '../../../core/features/audit/page.ts';
import { type Checker, perDisk, perRow } from '../../check/checker.ts';
import { isExempt } from '../../world/release.ts';

export function keptAuditLines(): Checker {
  /** The lines that have been written to each disk. */
  const linesOn = perDisk(() => new Set<string>());
  return {
    name: 'kept-audit-lines',
    assumesHonestPeers: true,
    ...perRow(({ after }, { node }, world) => {
      const lines = linesOn(node, world);
      if (isExempt(world.nodes[node]!, 'audit-log')) lines.clear();
      else if (after && isAudit(after))
        for (const line of readAuditPage(after).lines) lines.add(line);
      return undefined;
    }),
    unsettled: (world) => {
      for (const { index: node, disk } of world.cluster) {
        const lines = linesOn(node, world);
        const readable = readableLines([...disk.records()].filter(isAudit));
        const lost = [...lines].find((line) => !readable.has(line));
        if (lines.size > 0) world.judged();
        if (lost !== undefined) return `n${node} has lost the audit line ${lost}`;
      }
      return undefined;
    },
  };
}

function isAudit({ kind }: Record): boolean {
  return kind === 'audit';
}

/** The lines of each head, and of the pages before it. */
function readableLines(records: readonly Record[]): ReadonlySet<string> {
  const pages = new Map(records.map((record) => [record.id, readAuditPage(record)]));
  const readable = [...pages].filter(([id, page]) => {
    const head = pages.get(headId(id.split('/')[1]!));
    return page === head || page.page < (head?.page ?? 0);
  });
  return new Set(readable.flatMap(([, { lines }]) => lines));
}
