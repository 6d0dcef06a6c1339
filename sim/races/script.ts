// The vocabulary of races. A race is a short script that aims events at a window which random timing
// almost never hits. It consists of ordinary decisions, so it can be shrunk and saved as a scenario.
// Times are seconds from the start of the race.

import type { JsonObject } from '../../core/lib/json.ts';
import { HOUR, SECOND } from '../lib/clock.ts';
import type { Sequence } from '../lib/prng.ts';
import type { Options } from '../plan/options.ts';
import type {
  ClientDecision,
  CrashDecision,
  Decision,
  OperatorDecision,
  PartitionDecision,
  ReloadDecision,
} from '../plan/plan.ts';
import type { WindowName } from './windows.ts';

/** The participants of one race. */
export interface Cast {
  readonly draw: Sequence;
  readonly options: Options;
  readonly startUs: number;
  readonly nodes: readonly number[];
  /** Two different nodes. */
  readonly node: number;
  readonly peer: number;
  readonly client: number;
  /** A name that no other order has, so that it needs a challenge. */
  readonly identifiers: readonly JsonObject[];
  /** A number that no other race has. */
  readonly pick: number;
}

/** Returns no decisions if the run's options rule it out. */
export type Race = (cast: Cast) => readonly Decision[];
export type Races = { readonly [description: string]: Race };

export function when<D extends { readonly when?: string }>(window: WindowName, decision: D): D {
  return { ...decision, when: window };
}

export function flow(
  secs: number,
  { client }: Pick<Cast, 'client'>,
  operation: string,
  members: JsonObject = {},
): ClientDecision {
  return { kind: 'client', atUs: secs * SECOND, client, operation, with: members };
}

export function order(secs: number, cast: Cast, members: JsonObject = {}): ClientDecision {
  return flow(secs, cast, 'certificate', { identifiers: cast.identifiers, ...members });
}

export function abandon(secs: number, cast: Cast, stage: string): ClientDecision {
  return flow(secs, cast, 'abandon', { identifiers: cast.identifiers, stage });
}

export function operate(
  secs: number,
  node: number,
  operation: string,
  members: JsonObject = {},
): OperatorDecision {
  return { kind: 'operator', atUs: secs * SECOND, node, operation, with: members };
}

export function reload(secs: number, node: number, policy: JsonObject): ReloadDecision {
  return { kind: 'reload', atUs: secs * SECOND, node, policy, peers: 'all' };
}

export function crash(secs: number, node: number, boundary: number, downSecs = 1): CrashDecision {
  const times = { atUs: secs * SECOND, downUs: downSecs * SECOND };
  return { kind: 'crash', ...times, node, boundary, unsynced: false, rollback: false };
}

export function shiftClock(secs: number, node: number, hours: number): Decision {
  const steady = { forUs: 0, monoByUs: 0, wallPpm: 0, monoPpm: 0 };
  return { kind: 'clock', atUs: secs * SECOND, node, wallByUs: hours * HOUR, ...steady };
}

/** Cuts a node off from the others. */
export function isolate(
  secs: number,
  { node, nodes }: Pick<Cast, 'node' | 'nodes'>,
  forSecs: number,
): PartitionDecision {
  const times = { atUs: secs * SECOND, forUs: forSecs * SECOND };
  const to = nodes.filter((other) => other !== node);
  return { kind: 'partition', ...times, from: [node], to, bothWays: true, firewall: 'none' };
}
