// The recall job, run against a node's simulated disk, and the recalls with deadlines that give it
// work. As in the server, a failure is left to the next run.
// Invariant: it draws only from its own streams, and plans nothing unless `jobsPerHour` is set.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { recallOf } from '../../../core/features/acme/records/recall.ts';
import { candidateOf, findReplaced } from '../../../core/features/revocation/replacement.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { Operator } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('job.gap');
const FLOW = stream('job.flow');
const HOUR_MS = 3_600_000;
/** Small enough for the smallest record cache. */
const PAGE = 6;
/** The notification job shares this plan, so that one option sets the rate of all jobs. */
const KINDS = ['schedule-recall', 'advance-recalls', 'due-notices'] as const;

export const planJobs: Planner = planActs(
  ({ jobsPerHour }) => jobsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const operation = sequence.pick(KINDS);
    return { node, operation, with: { pick: sequence.below(1000) } };
  },
);

/** Recalls certificates, to be revoked in `pick` seconds if that is even, or else once replaced. */
export function scheduleRecall(operator: Operator, node: number, pick: number): void {
  const at = operator.world.nodes[node]!;
  const valid = at.disk.select({ kind: 'certificate', state: 'valid', limit: Infinity });
  const serials = pageOf(valid, pick);
  if (serials.length === 0) return;
  const terms =
    pick % 2 === 0 ? { revokeMs: at.now().wallMs + 1000 * pick } : { revokesReplaced: true };
  operator.command(node, {
    kind: 'recall',
    recall: `recall-${pick % 4}`,
    serials,
    reason: 4,
    ...terms,
  });
}

/** Runs are shorter than the grace period, so the job looks `pick % 3` hours ahead. */
export function advanceRecalls(operator: Operator, node: number, pick: number): void {
  const at = operator.world.nodes[node]!;
  const { wallMs } = at.now();
  const issued = [...at.disk.records()].filter(({ kind, fields }) => {
    return kind === 'certificate' && fields['made'] !== undefined;
  });
  const recalled = issued.filter(
    (one) => recallOf(one) && CERTIFICATE.read(one, 'status') !== 'revoked',
  );
  const serials = pageOf(recalled, pick);
  if (serials.length === 0) return;
  const replaced = findReplaced(issued.map((one) => candidateOf(one, wallMs)));
  const { skewedPeers = [] } = at;
  const aheadMs = (pick % 3) * HOUR_MS;
  operator.command(node, { kind: 'advance-recalls', serials, replaced, skewedPeers, aheadMs });
}

function pageOf(records: readonly { readonly id: string }[], pick: number): readonly string[] {
  const first = PAGE * (pick % Math.ceil(records.length / PAGE));
  return records.slice(first, first + PAGE).map(({ id }) => id);
}
