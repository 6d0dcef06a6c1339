// Checks that a disk keeps every audit line that it has held, also when a restore or a clone forks a chain.
// Detects: a merge that drops the losing branch, and full pages that no head leads to any more.
// Misses: lines that were only on a replaced disk or a removed node. No run is long enough to fill a ring.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { headId, readAuditPage } from '../../../core/features/audit/page.ts';
import { type Checker, perDisk, perRow } from '../../check/checker.ts';
import type { DiskView } from '../../world/observation.ts';

export function keptAuditLines(): Checker {
  /** The lines that have been readable on each disk, with the ID of their latest page. */
  const linesOn = perDisk(() => new Map<string, string>());
  return {
    name: 'kept-audit-lines',
    assumesHonestPeers: true,
    ...perRow(({ after }, { node }, world) => {
      const lines = linesOn(node, world);
      if (after && isReadable(after, world.nodes[node]!.disk))
        for (const line of readAuditPage(after).lines) lines.set(line, after.id);
      return undefined;
    }),
    unsettled: (world) => {
      for (const { index: node, disk } of world.cluster) {
        const lines = linesOn(node, world);
        const pages = [...disk.records()].filter((record) => isReadable(record, disk));
        const readable = new Set(pages.flatMap((page) => readAuditPage(page).lines));
        const [lost, page] = [...lines].find(([line]) => !readable.has(line)) ?? [];
        if (lines.size > 0) world.judged();
        if (lost !== undefined)
          return { reason: `n${node} has lost the audit line ${lost}`, records: [`audit/${page}`] };
      }
      return undefined;
    },
  };
}

/** Whether this is a head, or a page before one. A page can arrive from a node whose head never does. */
function isReadable(record: StoredRecord, disk: DiskView): boolean {
  const head = record.kind === 'audit' && disk.get('audit', headId(record.id.split('/')[1]!));
  return !!head && (head.id === record.id || readAuditPage(record).page < readAuditPage(head).page);
}
