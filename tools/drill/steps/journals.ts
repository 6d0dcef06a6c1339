// How the operator responds to the finding `journal-held` (docs/topics/journal.md).
// Invariant: the operator acts only on that finding, so a journal that is held silently stays unapplied.

import { listFindings } from '../findings.ts';
import type { Node } from '../node.ts';
import { clusterStatus } from '../site.ts';
import { eventually, expect } from '../violation.ts';
import type { Context } from './step.ts';

interface HeldJournal {
  readonly id: string;
  readonly lastMs: number;
  readonly withdrawals: readonly string[];
}

/** Discards the journals of rehearsals, and applies the others. */
export async function settleJournals({ model, site, node }: Context): Promise<void> {
  if (!(await listFindings(node)).some(({ code }) => code === 'journal-held')) return;
  const { stdout } = await node.run('journal held --json');
  const journals: readonly HeldJournal[] = JSON.parse(stdout).journals;
  const own = journals.filter(({ lastMs }) => lastMs > node.rehearsalEndMs);
  for (const { id } of journals.filter((each) => !own.includes(each))) {
    await node.run(`journal held --discard --yes -- ${id}`);
  }
  const missing = own.flatMap(({ withdrawals }) => withdrawals);
  if (missing.length === 0) return;
  // An operator's lock does not replicate.
  const mayBeMissing = site.nodes.length === 1 || model.lostTokens.length > 0;
  expect(mayBeMissing, 'a node holds nothing that its peers have', missing.join('\n'));
  await applyAll(node);
}

/** The command leaves it to the operator to remove members again. */
async function applyAll(node: Node): Promise<void> {
  const { code, text } = await node.attempt('journal held --apply --yes');
  if (code === 0) return;
  expect(text.includes('akamu node remove'), 'only node removals stay held', text);
  for (const { node: id } of (await clusterStatus(node)).members) {
    if (text.includes(`node removal: ${id}`))
      await eventually(() => node.run(`node remove -- ${id}`));
  }
  await node.run('journal held --discard --yes');
}
