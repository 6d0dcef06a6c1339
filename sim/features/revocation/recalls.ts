// Certificate recalls (RFC 9773 §4.2): operators start and cancel them, and the cluster's servers
// note which certificates were replaced and revoke those that are due.
// Invariant: this file has its own random streams, so it affects no other decision of a seed.
// Sending is in operator.ts; responses are checked in sim/features/revocation/model.ts.

import { registerValue } from '../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { recallOf } from '../../../core/features/acme/records/recall.ts';
import type { RecallCommand } from '../../../core/features/revocation/recall.ts';
import type { Json } from '../../../core/lib/json.ts';
import { stream } from '../../lib/prng.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';
import type { WorldView } from '../../world/world.ts';
import type { CaCommand } from '../acme/commands.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('recall.gap');
const FLOW = stream('recall.flow');
const MAX_FOUND = 500;
const MAX_RECALLED = 6;
export const RECALL_KINDS = [
  'recall',
  'recall',
  'end-recall',
  'note-replaced',
  'revoke-recalled',
] as const;
type Kind = (typeof RECALL_KINDS)[number];

/** Plans recall actions, at the usual operator rate. */
export const planRecalls: Planner = planActs(
  ({ operatorsPerHour }) => operatorsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const what = { of: sequence.below(nodes), pick: sequence.below(1000) };
    return { node, operation: sequence.pick(RECALL_KINDS), with: what };
  },
);

/** Builds the command from one node's disk; undefined if there is nothing to do. */
export function recallCommandOf(
  { nodes }: WorldView,
  kind: Kind,
  what: OperatorDecision['with'],
): RecallCommand | Extract<CaCommand, { kind: 'revoke' }> | undefined {
  const { of = 0, pick = 0 } = what as { readonly [name: string]: Json };
  const at = nodes[Number(of)]!;
  const certificates = at.disk.select({ kind: 'certificate', state: 'valid', limit: MAX_FOUND });
  const number = Number(pick);
  if (kind === 'recall') {
    const first = number % Math.max(1, certificates.length);
    const chosen = certificates.slice(first, first + 1 + (number % MAX_RECALLED));
    if (chosen.length === 0) return undefined;
    return {
      kind,
      recall: `recall-${number % 4}`,
      serials: serialsOf(chosen),
      reason: number % 2 === 0 ? 4 : 0,
      ...(number % 3 === 0 && { explanationUrl: 'https://ca.sim/why' }),
      ...(number % 5 === 0 && { revokeMs: at.now().wallMs }),
    };
  }
  const recalled = certificates.filter((record) => recallOf(record) !== undefined);
  const one = recalled[number % recalled.length];
  if (one === undefined) return undefined;
  const { id: recall, reason } = recallOf(one)!;
  const together = recalled.filter((record) => recallOf(record)!.id === recall);
  if (kind === 'end-recall' && number % 2 === 1) {
    // As for a large recall: the first certificates are updated at once, and the rest later.
    return { kind, recall, serials: serialsOf(together.slice(0, 1)), isWhole: true };
  }
  if (kind === 'end-recall') return { kind, recall, serials: serialsOf(together) };
  if (kind === 'note-replaced') return { kind, serials: serialsOf(together) };
  // The recall may have been canceled by the time this command arrives.
  return { kind: 'revoke', serial: one.id, reason, recall: registerValue(one.fields['recall'])! };
}

function serialsOf(records: readonly StoredRecord[]): readonly string[] {
  return records.map(({ id }) => id);
}
