// What happens in a run with a retention: old certificates fall due one after another, operators
// confirm pruning and revoke some at the last moment, and a node gets a wrong setting for a while.

import { EPOCH_MS, HOUR, MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Options } from '../../plan/options.ts';
import type { Decision, Planner } from '../../plan/plan.ts';
import type { Operator } from '../operator.ts';

const PLAN = stream('retention');
const OLD_CERTIFICATES = 12;
const ACTS = ['prune', 'revoke-oldest', 'prune', 'revoke-oldest', 'prune'];

export function retentionOf({ retentionHours }: Options): { readonly retentionMs?: number } {
  return retentionHours === 0 ? {} : { retentionMs: retentionHours * (HOUR / MS) };
}

/** When the certificates from before the run expired: in pairs, of which two are already due. */
export function oldExpiries(options: Options): readonly number[] {
  const { retentionMs } = retentionOf(options);
  if (retentionMs === undefined) return [];
  const gapMs = Math.ceil(options.safetySecs / 4) * 1000;
  return Array.from({ length: OLD_CERTIFICATES }, (_, at) => {
    return EPOCH_MS - retentionMs + (Math.floor(at / 2) - 1) * gapMs;
  });
}

export const planRetention: Planner = (draws, options) => {
  const { retentionMs } = retentionOf(options);
  if (retentionMs === undefined) return [];
  const draw = draws.sequence(PLAN, 0);
  const endUs = options.safetySecs * SECOND;
  const acts = ACTS.map((operation, at): Decision => {
    const atUs = draw.below(Math.ceil((endUs * (at + 1)) / ACTS.length));
    return { kind: 'operator', atUs, node: draw.below(options.nodes), operation, with: {} };
  });
  if (options.reloadsPerHour === 0) return acts;
  const reload = { kind: 'reload', node: draw.below(options.nodes), peers: 'all' } as const;
  const atUs = draw.below(endUs);
  return [
    ...acts,
    { ...reload, atUs, policy: { retentionMs: retentionMs - HOUR / MS } },
    { ...reload, atUs: draw.between(atUs, endUs - 1), policy: { retentionMs } },
  ];
};

/** Confirms whatever the node proposes, however wrong its clock or its setting is. */
export function confirmPruning(operator: Operator, node: number): void {
  const at = operator.world.nodes[node]!;
  const beforeMs = at.now().wallMs - (at.policy.retentionMs ?? 0);
  operator.command(node, { kind: 'prune', beforeMs });
}

/** Revokes the certificate that is pruned next, and that other nodes may have pruned already. */
export function revokeOldest(operator: Operator, node: number): void {
  const { disk } = operator.world.nodes[node]!;
  const [oldest] = disk.select({ kind: 'certificate', state: 'valid', byExpiry: true, limit: 1 });
  if (oldest !== undefined) operator.command(node, { kind: 'revoke', serial: oldest.id });
}
