// The vocabulary of scripts. A script is a short series of ordinary decisions, so it can be shrunk and
// saved as a scenario. Times are seconds from the start of the script.

import type { JsonObject } from '../../core/lib/json.ts';
import { HOUR, SECOND } from '../lib/clock.ts';
import type { Sequence } from '../lib/prng.ts';
import { isEnabled, shuffled } from '../plan/faults.ts';
import { retimed } from '../plan/long-runs.ts';
import type { Options } from '../plan/options.ts';
import {
  type ClientDecision,
  type CrashDecision,
  type Decision,
  happens,
  type OperatorDecision,
  type PartitionDecision,
  type ReloadDecision,
} from '../plan/plan.ts';

/** `create-operator` makes an ID from its pick, so stay clear of those of other planners. */
const FIRST_PICK = 1_000_000;
const DOWN_US = SECOND / 2;

/** The participants of one script. */
export interface Cast {
  readonly draw: Sequence;
  readonly options: Options;
  readonly startUs: number;
  readonly nodes: readonly number[];
  /** Two different nodes. */
  readonly node: number;
  readonly peer: number;
  readonly client: number;
  /** A random number, which another script is unlikely to have. */
  readonly pick: number;
}

/** Has the cast's client write, and start work that needs a lease. It stays at `node`, if given. */
export type Writes = (secs: number, cast: Cast, node?: number) => readonly Decision[];

export function drawCast(draw: Sequence, options: Options, startUs: number): Cast {
  const nodes = shuffled(draw, options.nodes);
  const number = draw.below(FIRST_PICK);
  return {
    draw,
    options,
    startUs,
    nodes,
    node: nodes[0]!,
    peer: nodes[1]!,
    client: number % options.clients,
    pick: FIRST_PICK + number,
  };
}

/**
 * Moves a script to its start. Undefined if it has a fault that is switched off, or does not fit
 * into the run: a script that is cut short would not undo its changes to the settings.
 */
export function scheduled(
  script: readonly Decision[],
  { options, startUs }: Cast,
): readonly Decision[] | undefined {
  const timed = script.map((decision) => retimed(decision, (atUs) => Math.round(startUs + atUs)));
  const fits = (one: Decision): boolean => {
    const firstUs = 'backupUs' in one ? one.backupUs : one.atUs;
    return firstUs >= 0 && happens(one, options) && isEnabled(one, options);
  };
  return timed.every(fits) ? timed : undefined;
}

export function when<D extends Decision>(window: string, decision: D): D {
  return { ...decision, when: window };
}

/** The fault hits the first node at which the window opens. */
export function atAnyNode<D extends Decision>(window: string, fault: D): D {
  return { ...when(window, fault), anyNode: true };
}

export function flow(
  secs: number,
  { client }: Pick<Cast, 'client'>,
  operation: string,
  members: JsonObject = {},
): ClientDecision {
  return { kind: 'client', atUs: Math.round(secs * SECOND), client, operation, with: members };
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

export function crash(secs: number, node: number, downSecs = 1): CrashDecision {
  const times = { atUs: secs * SECOND, downUs: downSecs * SECOND };
  return { kind: 'crash', ...times, node, boundary: 0, unsynced: false };
}

export function pause(secs: number, node: number, forSecs: number): Decision {
  return { kind: 'pause', atUs: secs * SECOND, forUs: forSecs * SECOND, node, suspend: false };
}

export function empty(secs: number, node: number): Decision {
  return { kind: 'empty', atUs: secs * SECOND, node, downUs: DOWN_US };
}

export function restore(secs: number, node: number, backupSecs: number): Decision {
  return {
    kind: 'restore',
    atUs: secs * SECOND,
    node,
    backupUs: backupSecs * SECOND,
    downUs: DOWN_US,
  };
}

/** A node is rebuilt on an empty disk, and gets its old disk back after `awaySecs`. */
export function oldDiskReturns(secs: number, node: number, awaySecs: number): readonly Decision[] {
  return [empty(secs, node), restore(secs + awaySecs, node, secs - 1)];
}

export function damage(secs: number, node: number, pick: number): Decision {
  return { kind: 'damage', atUs: secs * SECOND, node, loses: 'any', pick, downUs: DOWN_US };
}

export function shiftClock(secs: number, node: number, hours: number): Decision {
  const steady = { forUs: 0, monoByUs: 0, wallPpm: 0, monoPpm: 0 };
  return { kind: 'clock', atUs: secs * SECOND, node, wallByUs: hours * HOUR, ...steady };
}

export function partition(
  secs: number,
  from: readonly number[],
  to: readonly number[],
  forSecs: number,
): PartitionDecision {
  const times = { atUs: secs * SECOND, forUs: forSecs * SECOND };
  return { kind: 'partition', ...times, from, to, bothWays: true, firewall: 'none' };
}

/** Cuts the cast's node off from the others. */
export function isolate(secs: number, { node, nodes }: Cast, forSecs: number): PartitionDecision {
  const others = nodes.filter((other) => other !== node);
  return partition(secs, [node], others, forSecs);
}
