// Counts the records that differ between the disks of a cluster's members, after every commit.
// A node is a member from its first start until it is removed or destroyed, even while it is down.
// Invariant: it only reads the simulation, and a commit rereads only the rows that it changed.

import { sameJson } from '../../core/crdt/canonical.ts';
import { isLocal, keyText, type RecordKey } from '../../core/crdt/record.ts';
import { deletedMs, trueMs } from '../check/content.ts';
import type { Series } from '../trace/diagram.ts';
import type { DiskView, Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

export class Divergence {
  readonly series: Series = { atUs: [0], count: [0] };
  readonly #differing = new Set<string>();
  #disks: readonly DiskView[] = [];

  observe({ kind, atUs }: Observation, world: WorldView): void {
    if (kind === 'durable' || kind === 'replayed') {
      for (const { key } of world.ledger.lastCommit) this.#compare(key, world);
    } else if (kind === 'start' || kind === 'disk' || kind === 'mark' || kind === 'phase') {
      // Only a mark announces a removal.
      const disks = world.cluster.filter(({ boot }) => boot > 0).map(({ disk }) => disk);
      const isSame =
        disks.length === this.#disks.length && disks.every((disk, at) => disk === this.#disks[at]);
      // Records also expire without a commit, so each phase ends with a full count.
      if (!isSame || kind === 'phase') this.#recount(disks, world);
    }
    this.#sample(atUs);
  }

  #recount(disks: readonly DiskView[], world: WorldView): void {
    this.#disks = disks;
    this.#differing.clear();
    const keys = new Map<string, RecordKey>();
    for (const disk of disks)
      for (const record of disk.records()) keys.set(keyText(record), record);
    for (const key of keys.values()) this.#compare(key, world);
  }

  #compare(key: RecordKey, world: WorldView): void {
    if (!isLocal(key) && differs(key, this.#disks, world)) this.#differing.add(keyText(key));
    else this.#differing.delete(keyText(key));
  }

  /** Keeps the last count of each instant, so that a state that lasts no time is not a peak. */
  #sample(nowUs: number): void {
    const { atUs, count } = this.series;
    if (count.at(-1) === this.#differing.size) return;
    if (atUs.at(-1) !== nowUs) atUs.push(nowUs);
    count[atUs.length - 1] = this.#differing.size;
  }
}

/**
 * The start of the first period without a difference that lasts beyond `afterUs`. Later writes do
 * not move it, although each differs until it has replicated. Undefined if there is no such period.
 */
export function firstAgreementUs({ atUs, count }: Series, afterUs: number): number | undefined {
  return atUs.find((_, at) => count[at] === 0 && (atUs[at + 1] ?? Infinity) > afterUs);
}

/** Each node collects garbage on its own schedule, so garbage is no difference. */
function differs({ kind, id }: RecordKey, disks: readonly DiskView[], world: WorldView): boolean {
  const { schema, ledger, options, nowUs } = world;
  const held = disks.map((disk) => disk.get(kind, id)).filter((record) => record !== undefined);
  const areEqual = held.every(({ fields }) => sameJson(fields, held[0]!.fields));
  if (areEqual && held.length === disks.length) return false;
  if (held.every((record) => schema.isTombstone(record))) {
    const purgedBeforeMs = trueMs(nowUs) - options.tombstoneTtlSecs * 1000;
    return !areEqual && held.every((record) => deletedMs(record) > purgedBeforeMs);
  }
  return held.some((record) => {
    return !schema.isTombstone(record) && !ledger.mayBeSwept(record) && !ledger.wasPruned(record);
  });
}
