// The default planners, actors and checkers of a run. Their order affects the trace, so only append
// to these lists.

import type { MarkName } from './check/marks.ts';
import { clients } from './features/acme/client/client.ts';
import { planClients } from './features/acme/client/plan.ts';
import { planGrants } from './features/acme/grants.ts';
import { planManual } from './features/acme/manual.ts';
import { KV } from './features/kv/workload.ts';
import { planJobs } from './features/notifications/jobs.ts';
import { planLogins, planStaff } from './features/operators/accounts.ts';
import { operators, planOperators, planRotations } from './features/operators/operator.ts';
import { planTasks } from './features/operators/server-tasks.ts';
import { planRecalls } from './features/revocation/recalls.ts';
import { CHECKERS } from './invariant/all.ts';
import { planDestruction } from './plan/destruction.ts';
import { planFaults } from './plan/faults.ts';
import { workloadFor } from './plan/focus.ts';
import { inBursts, planAbsences } from './plan/long-runs.ts';
import { planMembers } from './plan/members.ts';
import type { Options } from './plan/options.ts';
import { type Plan, type Planner, planOf } from './plan/plan.ts';
import { disabledOptions, type WorkloadChoice, type WorkloadName } from './plan/workload.ts';
import type { Setup } from './run.ts';
import type { ActorFactory } from './world/world.ts';

export { CHECKERS };
export const PLANNERS: readonly Planner[] = [
  planFaults,
  planClients,
  planOperators,
  planRotations,
  planMembers,
  planStaff,
  planLogins,
  planRecalls,
  planTasks,
  planJobs,
  planDestruction,
  planGrants,
  planManual,
];
export const ACTORS: readonly ActorFactory[] = [clients, operators];

/**
 * Marks that a swarm of at least REQUIRED_MARKS_SEEDS seeds must hit. Each occurs in one run in
 * twelve or more, so a miss means lost coverage: by chance, only one swarm in thousands misses.
 */
export const REQUIRED_MARKS: readonly MarkName[] = [
  'records merged from a peer',
  'concurrent versions were joined',
  'a page was not the last',
  'a call carried what the peer lacked',
  'a nonce was redeemed remotely',
  'the issuer of a nonce answered',
  'the maker of an object answered',
  'a request was served in the place of the maker',
  'the cluster was asked before a refusal',
  'the cluster was asked before a key is bound',
  'a lease was taken over',
  'an operator was obeyed: revoke',
  'an operator was obeyed: deactivate',
  'an operator was obeyed: revoke-eab',
  'an operator was obeyed: delete-operator',
  'an operator was obeyed: recall',
  'an operator was let in',
  'an operator was refused',
  'an account needed an external account key',
  'a key was replaced',
  'a node joined',
  'a machine was destroyed',
  'a node was removed for good',
  'a removed node came back',
  'a message was refused: not a member',
  'a message was refused: clocks differ',
  'a crash lost changes',
  'a commit failed',
  'stalled storage recovered',
  'a backup was put back',
  'a node came back empty',
  'a disk lost a record',
  'tombstones were purged',
  'a full reconciliation ran',
  'an expired order was swept',
  'the nonce window wrapped',
  'a cursor was invalidated',
  'records were settled',
  'the write slot of the log was taken over',
];
export const REQUIRED_MARKS_SEEDS = 100;

/** The plan for a seed, using the default planners. With `any`, the seed picks the workload. */
export function defaultPlan(
  seed: number,
  overrides: Partial<Options> = {},
  wanted: WorkloadChoice = 'acme',
): Plan {
  const workload = wanted === 'any' ? workloadFor(seed, overrides) : wanted;
  const planners = [...workloadOf({ workload }).planners.map(inBursts), planAbsences];
  const plan = planOf(seed, { ...overrides, ...disabledOptions(workload) }, planners);
  return workload === 'acme' ? plan : { ...plan, workload };
}

export interface Workload extends Setup {
  readonly planners: readonly Planner[];
  readonly requiredMarks: readonly string[];
}

const WORKLOADS: { readonly [name in WorkloadName]: Workload } = {
  acme: { planners: PLANNERS, actors: ACTORS, checkers: CHECKERS, requiredMarks: REQUIRED_MARKS },
  kv: KV,
};

export function workloadOf({
  workload = 'acme',
}: {
  readonly workload?: WorkloadName | undefined;
}): Workload {
  return WORKLOADS[workload];
}
