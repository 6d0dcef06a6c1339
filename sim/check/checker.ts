// The checker interface. A checker tests one invariant against the observations of a run. It is
// created for each run, keeps its state incrementally, and explains each violation it reports.
// Invariant: a checker never changes the simulation or draws random numbers.

import type { Dot } from '../../core/crdt/record.ts';
import type { RowChange, Volume } from '../world/ledger-view.ts';
import type { DiskView, Observation, ObservationKind } from '../world/observation.ts';
import type { Difference, Moment, Unsettled, Wait } from '../world/wait.ts';
import type { WorldView } from '../world/world.ts';
import type { Invariant } from './invariants.ts';

export type Observed<K extends ObservationKind> = Extract<Observation, { kind: K }>;

/** A commit of a process, or of the replay that precedes it. */
export type Commit = Observed<'durable' | 'replayed'>;

/** How many of the core's `persist` effects a commit holds. The host also commits keys of its own. */
export function countPersists({ changes }: Observed<'durable'>): number {
  return changes.filter((change) => 'kind' in change).length;
}

/** A violation as a checker reports it. */
export interface Finding {
  /** A new invariant needs an entry in invariants.ts. */
  readonly invariant: Invariant;
  /** Replaces the invariant's general symptom with a more specific one. */
  readonly symptom?: string;
  readonly nodes: readonly number[];
  /** The record concerned, as `kind/id`. */
  readonly record?: string;
  /** The version of that record, if one in particular was lost or is wrong. */
  readonly write?: Dot;
  readonly difference?: Difference | undefined;
  /** Set if the final check found it, so that the last event is not to blame. */
  readonly isFinal?: true;
  /** A short explanation of how it happened, oldest event first. */
  readonly explanation: readonly string[];
  /** Set if the liveness deadline passed, in which case no single event caused the violation. */
  readonly deadline?: { readonly stuck: Stuck | undefined };
}

/** The last progress of something that did not settle. */
export interface Stuck extends Moment {
  /** Such as `the order record last changed`. */
  readonly what: string;
}

/** The wait of a node, actor or checker. */
export interface Pending extends Wait {
  readonly who: string;
}

export interface Violation extends Finding {
  readonly checker: string;
  readonly atUs: number;
  /** The number of the last event before the violation was found, as in `--trace`. */
  readonly event: number;
}

export interface Checker {
  readonly name: string;
  /** The kinds of observation that `observe` receives. */
  readonly watches: readonly ObservationKind[];
  /** `observe` does not receive idle steps (idle-steps.ts). */
  readonly skipsIdleSteps?: boolean;
  /** Once a forged message has reached a node, `forged-data` excuses each of its findings. */
  readonly assumesHonestPeers?: boolean;
  observe(observation: Observation, world: WorldView): Finding | undefined;
  /**
   * Why the cluster has not settled yet, or undefined once it has. Polled about twice per virtual
   * second in the liveness phase; a reason that remains at the deadline is a liveness violation.
   */
  unsettled?(world: WorldView): Unsettled;
  /** Coverage marks and their counts. Called once at the end. */
  marks?(): ReadonlyMap<string, number>;
  /** Measurements whose minimum across a swarm is of interest. Called once at the end. */
  figures?(): ReadonlyMap<string, number>;
  /** Called once, when everything has settled or the deadline has passed. */
  atEnd?(world: WorldView): readonly Finding[];
}

export type CheckerFactory = () => Checker;

/** False for `situations`, which only counts coverage marks. */
export function checksInvariant({ name }: Checker): boolean {
  return name !== 'situations';
}

export type Hooks = Pick<Checker, 'watches' | 'skipsIdleSteps' | 'observe'>;
type Handler<Seen> = (seen: Seen, world: WorldView) => Finding | void;

/** The hooks of a checker with one handler for each kind of observation that it watches. */
export function on(handlers: { readonly [K in ObservationKind]?: Handler<Observed<K>> }): Hooks {
  const byKind = new Map(Object.entries(handlers) as [ObservationKind, Checker['observe']][]);
  return {
    watches: [...byKind.keys()],
    observe: (seen, world) => byKind.get(seen.kind)?.(seen, world),
  };
}

/** The hooks of a checker that follows each node's steps, with state that a restart replaces. */
export function perProcess<State>(
  start: (observation: Observed<'start'>, world: WorldView) => State,
  step: (state: State, observation: Observed<'step'>, world: WorldView) => Finding | undefined,
): Hooks {
  const states: State[] = [];
  return {
    watches: ['start', 'step'],
    observe: (seen, world) => {
      if (seen.kind === 'step') return step(states[seen.node]!, seen, world);
      if (seen.kind === 'start') states[seen.node] = start(seen, world);
      return undefined;
    },
  };
}

/** The hooks of a checker that judges each row that a commit changes. */
export function perRow(
  judge: (change: RowChange, commit: Commit, world: WorldView) => Finding | undefined,
): Hooks {
  const judgeRows: Handler<Commit> = (seen, world) =>
    world.ledger.lastCommit.map((row) => judge(row, seen, world)).find(Boolean);
  return on({ durable: judgeRows, replayed: judgeRows });
}

/** State that lasts as long as a machine's disk. It is created on first use. */
export function perDisk<State>(
  create: (disk: DiskView) => State,
): (node: number, world: WorldView) => State {
  const states = new Map<Volume, State>();
  return (node, { ledger, nodes }) => {
    const volume = ledger.volume(node);
    if (!states.has(volume)) states.set(volume, create(nodes[node]!.disk));
    return states.get(volume)!;
  };
}
