// The ledger of a run: each durable write, the disks that held it, and since when. It alone decides
// whether a write may be gone, so no checker has its own rule for lost disks or garbage collection.
// Invariant: it sees each observation before the checkers do, and reads a disk's rows only when that
// disk is installed. From then on it follows the commits, so it knows what the disk should hold.

import { sameJson } from '../../core/crdt/canonical.ts';
import { WATERMARK_KEY, watermarkOf } from '../../core/crdt/pruning.ts';
import { DAYS_AHEAD } from '../../core/crdt/receive.ts';
import { type Dot, keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { LedgerView, RowChange, Volume, Write } from '../world/ledger-view.ts';
import type { DiskExchange, DiskView, Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import type { Commit, Observed } from './checker.ts';
import { ClockErrors } from './clock-errors.ts';
import { includes, trueMs } from './content.ts';
import { highestSeq, horizonOf, watermarkSeq } from './explanation.ts';
import { SustainedClocks } from './sustained-clocks.ts';

export class Ledger implements LedgerView {
  lastCommit: readonly RowChange[] = [];
  readonly replacements = new Set<DiskExchange>();
  readonly damagedKeys = new Set<string>();
  ignoredDay = 0;
  hasForgery = false;
  readonly clockErrors: ClockErrors = new ClockErrors();
  readonly #world: WorldView;
  readonly #clocks: SustainedClocks;
  readonly #volumes: Volume[] = [];
  readonly #byKey = new Map<string, Write[]>();
  /** By origin, then by sequence number. */
  readonly #byDot = new Map<string, Map<number, Write>>();
  readonly #displacedIds = new Set<string>();
  /** By node and key of a row that damage removed: the process that finds it missing. */
  readonly #finders = new Map<string, number>();
  /** The damaged rows that have been whole on all disks since a disk was last replaced. */
  readonly #repairedKeys = new Set<string>();
  #prunedBeforeMs = 0;
  #horizonDay = 0;

  constructor(world: WorldView) {
    this.#world = world;
    this.#clocks = new SustainedClocks(world.options.sweepCautionMs);
  }

  observe(seen: Observation): void {
    this.#clocks.observe(seen);
    if (seen.kind === 'step') this.clockErrors.observe(seen, this.#world);
    else if (seen.kind === 'durable' || seen.kind === 'replayed') this.#commit(seen);
    else if (seen.kind === 'disk') this.#replace(seen);
    else if (seen.kind === 'delivered') {
      this.clockErrors.observeDelivery(seen, this.#world);
      const { original, to } = seen.message;
      this.hasForgery ||= original !== undefined && this.#world.nodes[to]!.isUp;
    } else if (seen.kind === 'start') {
      const volume = this.volume(seen.node);
      if (volume.id !== undefined && volume.id !== seen.id) this.#displacedIds.add(volume.id);
      volume.id = seen.id;
      if (this.#volumes.filter(({ id }) => id === seen.id).length > 1)
        this.#displacedIds.add(seen.id);
    }
  }

  volume(node: number): Volume {
    return this.#volumes[node] ?? this.#install(node, this.#world.nodes[node]!.disk);
  }

  writesOf(key: RecordKey): readonly Write[] {
    return this.#byKey.get(keyText(key)) ?? [];
  }

  writeAt({ origin, seq }: Dot): Write | undefined {
    return this.#byDot.get(origin)?.get(seq);
  }

  holders(record: StoredRecord, atUs: number = this.#world.nowUs): readonly Volume[] {
    const volumes = new Set<Volume>();
    for (const write of this.writesOf(record)) {
      if (!includes(this.#world.schema, write.record, record)) continue;
      for (const [volume, sinceUs] of write.copies) if (sinceUs <= atUs) volumes.add(volume);
    }
    return [...volumes];
  }

  tombstonesOf(key: RecordKey): readonly Write[] {
    return this.writesOf(key).filter(({ record }) => this.#world.schema.isTombstone(record));
  }

  wasDisplaced(id: string): boolean {
    return this.#displacedIds.has(id);
  }

  isUnrepaired(key: string): boolean {
    return this.damagedKeys.has(key) && !this.#repairedKeys.has(key);
  }

  mayBeDamaged(node: number): boolean {
    const { past } = this.volume(node);
    return past.includes('damaged') || (this.damagedKeys.size > 0 && past.includes('cloned'));
  }

  sweepDueMs(record: StoredRecord): number {
    return (this.#world.schema.expiresMsOf(record) ?? Infinity) + LIMITS.expiredRetentionMs;
  }

  mayBeSwept(record: StoredRecord): boolean {
    return this.sweepDueMs(record) <= Math.max(trueMs(this.#world.nowUs), this.#clocks.latestMs);
  }

  wasPruned(record: StoredRecord): boolean {
    const { schema } = this.#world;
    if (this.#prunedBeforeMs === 0) return false;
    return [{ record }, ...this.writesOf(record)].some(({ record: version }) => {
      return (
        schema.prunableMsOf(version) < this.#prunedBeforeMs && includes(schema, version, record)
      );
    });
  }

  mayLack(node: number, record: StoredRecord, { isOnDisk = false } = {}): boolean {
    const world = this.#world;
    const { disk } = world.nodes[node]!;
    if (world.excused('swept', this.mayBeSwept(record))) return true;
    if (world.excused('pruned', this.wasPruned(record))) return true;
    // Peers adopt the vector of a damaged disk, so they can lack its lost row too.
    const isDamaged = this.isUnrepaired(keyText(record));
    if (isOnDisk) {
      // Digests are not compared during pruning.
      const isWaiting = isDamaged && this.#needsDigest(node, record) && isPruning(world);
      return world.excused('disk-repair', isWaiting);
    }
    const isPurged = this.tombstonesOf(record).some(({ record: { dot } }) => {
      return watermarkSeq(disk, dot.origin) >= dot.seq;
    });
    if (world.excused('purged', isPurged && !disk.get(record.kind, record.id))) return true;
    const isLost = this.writesOf(record).some((write) => write.isLost && isSame(write, record));
    return world.excused('lost-disk', isDamaged || isLost);
  }

  /** Only a digest shows that a row is missing if it never arrived, or a restart ended its repair. */
  #needsDigest(node: number, record: StoredRecord): boolean {
    const finder = this.#finders.get(`${node} ${keyText(record)}`);
    if (finder !== undefined) return finder !== this.#world.nodes[node]!.boot;
    // A damaged database is still the same one.
    const since = this.volume(node).past.findLastIndex((how) => how !== 'damaged');
    return !this.holders(record).some((one) => one.node === node && one.past.length > since);
  }

  #commit({ node, changes }: Commit): void {
    const volume = this.volume(node);
    const rows: RowChange[] = [];
    for (const { records, forget } of changes) {
      for (const record of records) rows.push(this.#store(volume, record));
      for (const key of forget) {
        rows.push({ key, before: volume.rows.get(keyText(key)), after: undefined });
        volume.rows.delete(keyText(key));
      }
    }
    this.lastCommit = rows;
    this.#noteHorizon(node);
    if (this.damagedKeys.size > 0) for (const { key } of rows) this.#noteRepair(key);
  }

  #noteRepair(row: RecordKey): void {
    const { nodes, schema } = this.#world;
    const key = keyText(row);
    if (!this.isUnrepaired(key)) return;
    const isWhole = nodes.every(({ index }) => {
      const held = this.#volumes[index]?.rows.get(key);
      return held && this.writesOf(row).every(({ record }) => includes(schema, held, record));
    });
    if (isWhole) this.#repairedKeys.add(key);
  }

  /** A node ignores an expiry watermark that is too far ahead of its clock. */
  #noteHorizon(node: number): void {
    const machine = this.#world.nodes[node]!;
    this.#horizonDay = Math.max(this.#horizonDay, horizonOf(machine.disk));
    if (this.#horizonDay === this.ignoredDay) return;
    const today = Math.floor(machine.now().wallMs / DAY_MS);
    if (this.#horizonDay >= today + DAYS_AHEAD) this.ignoredDay = this.#horizonDay;
  }

  #store(volume: Volume, record: StoredRecord): RowChange {
    const key = keyText(record);
    const { origin, seq } = record.dot;
    if (record.kind === WATERMARK_KEY.kind)
      this.#prunedBeforeMs = Math.max(this.#prunedBeforeMs, watermarkOf(record).beforeMs);
    const known = this.writeAt(record.dot);
    let write = known;
    if (write === undefined || !isSame(write, record)) {
      write = { record, copies: new Map(), isLost: false };
      this.#byDot.getOrInsert(origin, new Map()).set(seq, write);
      this.#byKey.getOrInsert(key, []).push(write);
    }
    if (!write.copies.has(volume)) write.copies.set(volume, this.#world.nowUs);
    const before = volume.rows.get(key);
    volume.rows.set(key, record);
    const clash = write === known ? undefined : known?.record;
    return { key: record, before, after: record, clash };
  }

  #install(node: number, disk: DiskView, how?: DiskExchange): Volume {
    const old = this.#volumes[node];
    const past = (old?.past ?? []).concat(how ?? []);
    const volume = { node, rows: new Map(), id: old?.id, past, isReplaced: false };
    this.#volumes[node] = volume;
    for (const record of disk.records()) {
      // Damage can leave a malformed row. It is not a write, and the node sets it aside.
      const { kind, id, fields } = record;
      if (!this.replacements.has('damaged') || !this.#world.schema.malformed(kind, id, fields))
        this.#store(volume, record);
      else this.damagedKeys.add(keyText(record));
    }
    return volume;
  }

  #replace({ node, disk, how }: Observed<'disk'>): void {
    const { nodes, schema } = this.#world;
    this.replacements.add(how);
    // A backup or a message in flight can bring earlier damage to the new disk.
    this.#repairedKeys.clear();
    const old = this.#volumes[node];
    const { rows } = this.#install(node, disk, how);
    if (old === undefined) return;
    old.isReplaced = true;
    for (const [key, row] of old.rows) {
      if (how === 'damaged' && !rows.has(key)) {
        this.damagedKeys.add(key);
        this.#finders.set(`${node} ${key}`, nodes[node]!.boot + 1);
      }
      const survives = (record: StoredRecord): boolean => {
        return this.#volumes.some((volume) => includes(schema, volume.rows.get(key), record));
      };
      if (survives(row)) continue;
      for (const write of this.writesOf(row)) write.isLost ||= !survives(write.record);
    }
    old.rows.clear();
    // A dot that no remaining disk knows is free again.
    for (const [origin, writes] of this.#byDot) {
      const lastSeq = Math.max(...nodes.map(({ disk }) => highestSeq(disk, origin)));
      for (const seq of writes.keys()) if (seq > lastSeq) writes.delete(seq);
    }
  }
}

function isPruning({ cluster, schema }: WorldView): boolean {
  return cluster.some(({ disk }) => {
    const { beforeMs } = watermarkOf(disk.get(WATERMARK_KEY.kind, WATERMARK_KEY.id));
    return [...disk.records()].some((record) => schema.prunableMsOf(record) < beforeMs);
  });
}

function isSame({ record: a }: Write, b: StoredRecord): boolean {
  return a === b || (a.id === b.id && a.kind === b.kind && sameJson(a.fields, b.fields));
}
