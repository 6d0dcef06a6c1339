// Checks lease safety. A node may take over only after seeing a lease unchanged for its whole TTL
// on its own monotonic clock. Only the holder may start the work or write its result.
// Detects: early takeovers, work started twice, late results that are accepted.
// Misses: faulty clocks; a clock jump lets two nodes work at once, which only wastes work.
// Also reports the run's smallest gap between lease expiry, on the owner's clock, and takeover.

import { LATTICES, type Lease } from '../../core/crdt/lattice.ts';
import { keyText, type Record, type RecordKey } from '../../core/crdt/record.ts';
import { leaseOf } from '../../core/lease/leases.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { type AnsweredCommand, CommandAnswers } from '../check/command-answers.ts';
import { recordsIn } from '../check/deltas.ts';
import { explainRecord, recordFinding, recordText } from '../check/explanation.ts';
import { asSeenBy } from '../world/release.ts';
import type { Effect, Input } from '../world/types.ts';
import type { NodeView, WorldView } from '../world/world.ts';

const INVARIANT = 'nobody takes over work before its lease has lapsed';
const BEGUN = 'only who holds the lease begins the work';
const RESULT = 'only who holds the lease writes what came of the work';

/** What a workload does under leases. */
export interface LeaseUse {
  /** Whether the lease on this record is checked. */
  isLeased(record: Record): boolean;
  /** The record whose lease an effect needs, if it starts work. */
  workOf?(effect: Effect): RecordKey | undefined;
  /** Whether an input brings the result of such work. */
  isResult?(input: Input): boolean;
  /** The lease that the response to a command claims to hold. */
  claimIn?(answer: AnsweredCommand): RecordKey | undefined;
}

/** A version of a lease as one node knows it. */
interface Known {
  readonly lease: Lease;
  /** When the node first saw this version, on its own clock. */
  readonly sinceMonoMs: number;
  /** This version was on the disk when the process started. */
  readonly isInherited?: true;
}

/** When an owner wrote a version, on its own clock. */
type Written = Map<string, number>;

export function leaseChecker(use: LeaseUse): Checker {
  const nodes: Map<string, Known>[] = [];
  const written: Written = new Map();
  /** Lease versions that their owner received from a peer, and so did not claim in that step. */
  const received = new Set<string>();
  const answers = new CommandAnswers();
  let smallestMs: number | undefined;
  return {
    name: 'leases',
    watches: ['step', 'start'],
    observe: (observation, world) => {
      answers.see(observation);
      if (observation.kind === 'start')
        nodes[observation.node] = knownAtStart(use, observation, world);
      if (observation.kind !== 'step') return undefined;
      const known = (nodes[observation.node] ??= new Map());
      for (const version of leasesIn(observation.input, world.nodes[observation.node]!.id)) {
        received.add(version);
      }
      let finding: Finding | undefined;
      for (const effect of observation.effects) {
        finding ??= begun(known, world, observation.node, use.workOf?.(effect));
        const answered = answers.match(observation.node, effect);
        finding ??= answered && claimed(known, world, observation.node, use.claimIn?.(answered));
        if (effect.kind !== 'persist') continue;
        for (const record of effect.records) {
          const taken = follow(use, known, written, received, world, observation, record);
          if (taken === undefined) continue;
          if (taken.gapMs !== undefined)
            smallestMs = Math.min(smallestMs ?? taken.gapMs, taken.gapMs);
          finding ??= taken.finding;
        }
      }
      return finding;
    },
    figures: () => {
      return smallestMs === undefined
        ? new Map()
        : new Map([['smallest lease gap ms', smallestMs]]);
    },
  };
}

/** A process sees the leases on its disk when it starts. */
function knownAtStart(
  use: LeaseUse,
  { node, disk }: Observed<'start'>,
  { nodes }: WorldView,
): Map<string, Known> {
  const { release } = nodes[node]!;
  const sinceMonoMs = nodes[node]!.now().monoMs;
  const known = new Map<string, Known>();
  for (const record of disk.records()) {
    const lease = leaseOn(use, asSeenBy(release, record));
    if (lease === undefined) continue;
    known.set(keyText(record), { lease, sinceMonoMs, isInherited: true });
  }
  return known;
}

/** Records a lease version, and checks takeovers and late results. */
function follow(
  use: LeaseUse,
  known: Map<string, Known>,
  written: Written,
  received: ReadonlySet<string>,
  world: WorldView,
  { node, now, input }: Observed<'step'>,
  record: Record,
): { readonly gapMs?: number; readonly finding?: Finding } | undefined {
  const view = world.nodes[node]!;
  const key = keyText(record);
  const lease = leaseOn(use, asSeenBy(view.release, record));
  const before = known.get(key);
  if (lease === undefined) {
    known.delete(key);
    const isResult = use.isResult?.(input);
    if (before === undefined || !isResult || isForeign(record, world, node)) return undefined;
    const late = lateResult(world, node, now.monoMs, before, record);
    return late && { finding: late };
  }
  if (before !== undefined && LATTICES.lease.leq(lease, before.lease)) return undefined;
  known.set(key, { lease, sinceMonoMs: now.monoMs });
  if (lease.node !== view.id || isForeign(record, world, node)) return undefined;
  // A local dot does not prove a local claim: a join gets one, and a peer can forge one. A restored
  // node also gets its earlier claims back from its peers.
  const version = versionText(key, lease);
  if (received.has(version) || written.has(version)) return undefined;
  written.set(version, now.monoMs);
  if (before === undefined || before.lease.node === lease.node) return undefined;
  if (before.lease.released) return undefined;
  world.judged();
  const gapMs = gapOf(written, world, key, before.lease);
  const quietMs = now.monoMs - before.sinceMonoMs;
  const ttlMs = world.options.ownershipTtlSecs * 1000;
  if (quietMs >= ttlMs) return gapMs === undefined ? {} : { gapMs };
  const end = `n${node} takes over ${recordText(record)} ${quietMs} ms after it saw the lease of ${before.lease.node}, whose TTL is ${ttlMs} ms`;
  const finding = { invariant: INVARIANT, nodes: [node], ...explainRecord(world, record, end) };
  return gapMs === undefined ? { finding } : { gapMs, finding };
}

/** The lease versions naming `owner` in the delta that an input carries. It may be malformed. */
function leasesIn(input: Input, owner: string): readonly string[] {
  return recordsIn(input).flatMap((record) => {
    const lease = leaseOf(record);
    return lease?.node === owner ? [versionText(keyText(record), lease)] : [];
  });
}

/** Reports work that a node starts under another node's lease, or under one of unknown age. */
function begun(
  known: Map<string, Known>,
  world: WorldView,
  node: number,
  key: RecordKey | undefined,
): Finding | undefined {
  if (key === undefined) return undefined;
  const { kind, id } = key;
  const { lease, isInherited } = known.get(keyText({ kind, id })) ?? {};
  if (lease === undefined) return undefined;
  world.judged();
  const isOwn = lease.node === world.nodes[node]!.id;
  // A new process cannot tell how old its lease is, so the others may be about to take over.
  if (isOwn && !isInherited) return undefined;
  const why = isOwn
    ? 'has not renewed its lease since it started'
    : `${lease.node} holds the lease`;
  const end = `n${node} starts work on ${kind} ${id}, but ${why}`;
  return { invariant: BEGUN, nodes: [node], ...explainRecord(world, { kind, id }, end) };
}

/** Reports a result written by a node that no longer held the lease. */
function lateResult(
  world: WorldView,
  node: number,
  monoMs: number,
  { lease, sinceMonoMs }: Known,
  record: Record,
): Finding | undefined {
  const view = world.nodes[node]!;
  const isOver = monoMs - sinceMonoMs >= world.options.ownershipTtlSecs * 1000;
  if (lease.node === view.id && !isOver) return undefined;
  const holder = lease.node === view.id ? 'its own, which has expired' : `that of ${lease.node}`;
  const what = `writes ${recordText(record)}, but the lease it knows is ${holder}`;
  return recordFinding(world, RESULT, node, record, what);
}

function leaseOn(use: LeaseUse, record: Record): Lease | undefined {
  return use.isLeased(record) ? leaseOf(record) : undefined;
}

/** Reports a node that claims the singleton jobs although it knows of another holder. */
function claimed(
  known: Map<string, Known>,
  world: WorldView,
  node: number,
  key: RecordKey | undefined,
): Finding | undefined {
  if (key === undefined) return undefined;
  const lease = known.get(keyText(key))?.lease;
  const own = world.nodes[node]!.id;
  // Single-node mode needs no lease.
  if (lease === undefined || lease.node === own) return undefined;
  const what = `runs the cluster-wide jobs, but ${lease.node} holds the lease`;
  return recordFinding(world, BEGUN, node, key, what);
}

/** Whether a record was merged from a peer rather than written locally. */
function isForeign({ dot }: Record, { nodes }: WorldView, node: number): boolean {
  return !dot.origin.startsWith(`${nodes[node]!.id}.`);
}

/** Time since the lease expired, on its owner's clock; undefined if the owner is gone. */
function gapOf(
  written: Written,
  { nodes, options }: WorldView,
  key: string,
  lease: Lease,
): number | undefined {
  const writtenMs = written.get(versionText(key, lease));
  const owner = nodes.find((node: NodeView) => node.id === lease.node);
  if (writtenMs === undefined || owner === undefined) return undefined;
  return owner.now().monoMs - writtenMs - options.ownershipTtlSecs * 1000;
}

function versionText(key: string, { node, epoch, claimedAt, renewals }: Lease): string {
  return `${key} ${node} ${epoch} ${claimedAt} ${renewals}`;
}
