// Checks the replication metadata of each commit: the version vector, the GC watermark and the
// expiry watermark never go back, and no record has a dot beyond both the vector and `ahead`, where
// neither a delta nor the scrub would find it.
// Misses: whether the records behind a vector are there (vector.ts).

import { type Checker, type Commit, type Finding, perDisk } from '../check/checker.ts';
import {
  highestSeq,
  nodeFinding,
  originOf,
  recordFinding,
  recordText,
  seenSeq,
} from '../check/explanation.ts';
import { AHEAD, HORIZON, SEEN } from '../world/disk.ts';
import type { DiskView } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'vectors and watermarks never go back';
const FLOOR = 'replica/floor/';

/** The highest values on one disk. */
interface Reached {
  /** By origin. */
  readonly vector: Map<string, number>;
  /** By metadata key. */
  readonly watermarks: Map<string, number>;
  origin: string | undefined;
}

export function watermarks(): Checker {
  const reachedOn = perDisk((disk): Reached => {
    const reached = { vector: new Map(), watermarks: new Map(), origin: originOf(disk) };
    raise(reached, disk, disk.metadata.keys());
    return reached;
  });
  return {
    name: 'watermarks',
    watches: ['start', 'disk', 'durable', 'replayed'],
    observe: (seen, world) => {
      if (seen.kind === 'start' || seen.kind === 'disk') reachedOn(seen.node, world);
      if (seen.kind !== 'durable' && seen.kind !== 'replayed') return undefined;
      world.judged();
      const { node, changes } = seen;
      const { disk } = world.nodes[node]!;
      for (const { metadata } of changes) {
        const lowered = raise(reachedOn(node, world), disk, metadata.keys());
        if (lowered) return nodeFinding(world, INVARIANT, node, `lowers ${lowered}`);
      }
      return untracked(seen, world);
    },
  };
}

/** Notes the values that the disk has under these keys, and describes one that went back. */
function raise(reached: Reached, disk: DiskView, names: Iterable<string>): string | undefined {
  let lowered: string | undefined;
  const note = (values: Map<string, number>, name: string, value: number): void => {
    const before = values.get(name) ?? 0;
    values.set(name, value);
    if (value >= before) return;
    const what = values === reached.vector ? `its vector entry for ${name}` : name;
    lowered ??= `${what} from ${before} to ${value}`;
  };
  const noteOrigin = (origin: string | undefined): void => {
    if (origin !== undefined) note(reached.vector, origin, seenSeq(disk, origin));
  };
  for (const name of names) {
    if (name.startsWith(SEEN)) noteOrigin(name.slice(SEEN.length));
    else if (name === 'replica/seq') noteOrigin(originOf(disk));
    else if (name === 'replica/origin') {
      // A new incarnation must still cover the writes of the last one.
      noteOrigin(reached.origin);
      reached.origin = originOf(disk);
    } else if (name === HORIZON || name.startsWith(FLOOR)) {
      note(reached.watermarks, name, Number(disk.metadata.get(name) ?? 0));
    }
  }
  return lowered;
}

function untracked({ node, changes }: Commit, world: WorldView): Finding | undefined {
  const { disk } = world.nodes[node]!;
  const origins = new Set<string>();
  for (const { records, metadata } of changes) {
    for (const { dot } of records) origins.add(dot.origin);
    for (const name of metadata.keys()) {
      if (name.startsWith(AHEAD)) origins.add(name.slice(AHEAD.length));
    }
  }
  for (const origin of origins) {
    const afterSeq = highestSeq(disk, origin);
    const [record] = disk.range({ origin, afterSeq, limit: 1 });
    if (record === undefined) continue;
    const what = `holds ${recordText(record)}, but tracks ${origin} only up to ${afterSeq}`;
    const invariant = 'a node tracks the dot of every record that it holds';
    return recordFinding(world, invariant, node, record, what);
  }
  return undefined;
}
