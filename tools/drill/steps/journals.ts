// How the operator responds to the finding `journal-held` (docs/backup.md).
// Invariant: the operator acts only on that finding, so a journal that is held silently stays unapplied.

import { fetchFindings } from '../findings.ts';
import type { Node } from '../node.ts';

interface HeldJournal {
  readonly id: string;
  readonly lastMs: number;
}

/** Discards the journals of rehearsals, and applies the others. */
export async function settleJournals(node: Node): Promise<void> {
  if (!(await fetchFindings(node)).has('journal-held')) return;
  const { stdout } = await node.run('journal held --json');
  const journals: readonly HeldJournal[] = JSON.parse(stdout).journals;
  for (const { id, lastMs } of journals) {
    const action = lastMs <= node.rehearsalEndMs ? '--discard' : '--apply';
    await node.run(`journal held ${action} --yes -- ${id}`);
  }
}
