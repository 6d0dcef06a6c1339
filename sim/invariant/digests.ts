// Checks after each commit that the stored digest is that of the stored records, and that nodes
// with equal version vectors hold equal live records.
// Detects: a write, merge, removal or scrub that miscounts; a divergence, at the commit that makes
// the vectors equal. Misses: tombstones (convergence.ts).

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText } from '../../core/crdt/record.ts';
import { sameVector } from '../../core/crdt/version-vector.ts';
import type { Checker, Commit, Finding, Observed } from '../check/checker.ts';
import { DigestModel, NEVER, type Term, ZERO } from '../check/digest-model.ts';
import { explainRecord, horizonOf, nodeHistory, vectorOfDisk } from '../check/explanation.ts';
import { explainVersions } from '../check/versions.ts';
import { AHEAD, SEEN } from '../world/disk.ts';
import type { DiskView } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

const DIGEST = 'replica/digest/';
const SEQ = 'replica/seq';
const UNCOUNTED = 'replica/uncounted';

interface Replica {
  readonly node: number;
  readonly disk: DiskView;
  readonly model: DigestModel;
  /** The digest is known to be wrong, so it is not reported again. */
  isWrong: boolean;
  /** The stored entries of the vector, and their sum, which equal vectors share. */
  readonly entries: Map<string, number>;
  total: number;
  /** The origins of which it holds records beyond its vector. */
  readonly ahead: Set<string>;
}

export function digests(): Checker {
  const replicas = new Map<number, Replica>();
  const latest = new Map<string, Term>();
  return {
    name: 'digests',
    watches: ['start', 'disk', 'durable', 'replayed'],
    observe: (seen, world) => {
      if (seen.kind === 'disk') replicas.delete(seen.node);
      if (seen.kind === 'start' && !replicas.has(seen.node)) {
        replicas.set(seen.node, replicaOn(seen, new DigestModel(seen.disk, world, latest)));
      }
      if (seen.kind === 'replayed' && replicas.has(seen.node))
        follow(replicas.get(seen.node)!, seen);
      if (seen.kind !== 'durable') return undefined;
      world.judged();
      const replica = replicas.get(seen.node)!;
      const days = follow(replica, seen);
      return miscounted(replica, days, seen, world) ?? diverged(replica, replicas, world);
    },
    unsettled: ({ cluster }) => {
      const wrong = cluster.find(({ index }) => replicas.get(index)?.isWrong);
      return wrong && `n${wrong.index} has not rebuilt its digest`;
    },
  };
}

function replicaOn({ node, disk }: Observed<'start'>, model: DigestModel): Replica {
  const vector = { entries: new Map(), total: 0, ahead: new Set<string>() };
  const replica: Replica = { node, disk, model, isWrong: false, ...vector };
  for (const [name, value] of disk.metadata) noteEntry(replica, name, value);
  replica.isWrong = wrongDay(replica, allDays(replica)) !== undefined;
  return replica;
}

/** Applies a commit. Returns the days whose records or stored sums it touched. */
function follow(replica: Replica, { changes }: Commit): Iterable<number> {
  const days = new Set<number>();
  let isAll = replica.isWrong;
  for (const { records, forget, metadata } of changes) {
    for (const key of records) replica.model.refresh(key, days);
    for (const key of forget) replica.model.refresh(key, days);
    for (const [name, value] of metadata) {
      if (name.startsWith(DIGEST)) days.add(Number(name.slice(DIGEST.length)));
      else if (name === UNCOUNTED) isAll = true;
      else noteEntry(replica, name, value);
    }
  }
  return isAll ? allDays(replica) : days;
}

function noteEntry(replica: Replica, name: string, value: string | null): void {
  if (name === SEQ || name.startsWith(SEEN)) {
    replica.total += Number(value) - (replica.entries.get(name) ?? 0);
    replica.entries.set(name, Number(value));
  } else if (name.startsWith(AHEAD)) replica.ahead[value === null ? 'delete' : 'add'](name);
}

function allDays({ disk, model }: Replica): readonly number[] {
  const stored = [...disk.metadata.keys()].filter((name) => name.startsWith(DIGEST));
  return [...model.days, ...stored.map((name) => Number(name.slice(DIGEST.length)))];
}

function wrongDay({ disk, model }: Replica, days: Iterable<number>) {
  if (disk.metadata.has(UNCOUNTED)) return undefined;
  const horizon = horizonOf(disk);
  for (const day of days) {
    const stored = disk.metadata.get(DIGEST + day) ?? ZERO;
    const expected = isBefore(day, horizon) ? ZERO : model.textOf(day);
    if (stored !== expected) return { day, stored, expected };
  }
  return undefined;
}

function miscounted(
  replica: Replica,
  days: Iterable<number>,
  { node, changes }: Observed<'durable'>,
  world: WorldView,
): Finding | undefined {
  const wrong = wrongDay(replica, days);
  const wasWrong = replica.isWrong;
  replica.isWrong = wrong !== undefined;
  if (wrong === undefined || wasWrong) return undefined;
  const { day, stored, expected } = wrong;
  const keys = changes.flatMap(({ records, forget }) => [...records, ...forget]);
  const suspects = keys.filter(
    (key) => (replica.model.terms.get(keyText(key))?.day ?? day) === day,
  );
  const which = day === NEVER ? 'never expire' : `expire on day ${day}`;
  const sums = `n${node} stores the digest ${stored} for the records that ${which}, but they sum to ${expected}`;
  const finding = {
    invariant: 'the stored digest matches the stored records',
    nodes: [node],
  } as const;
  if (suspects.length === 0) return { ...finding, explanation: nodeHistory(world, node, sums) };
  const changed = [...new Set(suspects.map(keyText))];
  const more = changed.length > 3 ? ` and ${changed.length - 3} more` : '';
  const end = `${sums}; the commit changed ${changed.slice(0, 3).join(', ')}${more}`;
  return { ...finding, ...explainRecord(world, suspects[0]!, end) };
}

function diverged(
  ours: Replica,
  replicas: ReadonlyMap<number, Replica>,
  world: WorldView,
): Finding | undefined {
  if (ours.ahead.size > 0) return undefined;
  for (const theirs of replicas.values()) {
    if (theirs === ours || theirs.total !== ours.total || theirs.ahead.size > 0) continue;
    const days = [...ours.model.days, ...theirs.model.days].filter((each) => {
      return ours.model.textOf(each) !== theirs.model.textOf(each);
    });
    if (days.length === 0 || !sameVector(vectorOfDisk(ours.disk), vectorOfDisk(theirs.disk)))
      continue;
    const firstDay = Math.max(firstDayOf(ours), firstDayOf(theirs), world.ledger.ignoredDay);
    for (const day of new Set(days)) {
      if (world.excused('swept', isBefore(day, firstDay))) continue;
      const finding = difference(ours, theirs, day, world) ?? difference(theirs, ours, day, world);
      if (finding !== undefined) return finding;
    }
  }
  return undefined;
}

/** The first day of expiry from which a node holds all the records that its vector covers. */
function firstDayOf({ disk }: Replica): number {
  return Math.max(horizonOf(disk), Number(disk.metadata.get('replica/peer-day') ?? 0));
}

function isBefore(day: number, other: number): boolean {
  return day !== NEVER && day < other;
}

function difference(a: Replica, b: Replica, day: number, world: WorldView): Finding | undefined {
  for (const [key, term] of a.model.terms) {
    const other = b.model.terms.get(key);
    if (term.day !== day || (other && sameJson(term.record.fields, other.record.fields))) continue;
    if (world.excused('disk-repair', world.ledger.isUnrepaired(key))) continue;
    if (world.excused('pruned', world.ledger.wasPruned(term.record))) continue;
    if (world.excused('forged-data', world.ledger.hasForgery)) return undefined;
    const held = b.disk.get(term.record.kind, term.record.id);
    const versions = { [`n${a.node} has`]: term.record, [`n${b.node} has`]: held };
    const end = `the vectors are equal, but n${a.node} and n${b.node} differ in ${key}`;
    return {
      invariant: 'nodes with equal vectors hold equal records',
      nodes: [a.node, b.node],
      ...explainVersions(world, versions, end),
    };
  }
  return undefined;
}
