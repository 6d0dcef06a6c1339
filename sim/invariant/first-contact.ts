// Checks that a node with a new database finishes its initial sync before it serves: by then it
// must hold everything that some peer held when both were first up.
// Detects: serving partway through the first sync. Misses: nodes without configured peers.
// A peer whose disk is replaced meanwhile counts as empty.

import type { Checker, Finding, Observed } from '../check/checker.ts';
import { nodeFinding, vectorOfDisk } from '../check/explanation.ts';
import type { Volume } from '../world/ledger-view.ts';
import { mayCall } from '../world/peer-urls.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a new node serves when it knows what others knew';
const ESTABLISHED = 'replica/established';

type Vector = ReadonlyMap<string, number>;

/** By disk: each peer's vector when it was first up together with this process. */
type Others = Map<Volume, Vector>;

export function firstContact(): Checker {
  /** By node, until it starts serving. */
  const had = new Map<number, Others>();
  return {
    name: 'first-contact',
    watches: ['start', 'durable'],
    assumesHonestPeers: true,
    observe: (observation, world) => {
      if (observation.kind === 'start') begin(observation, had, world);
      return observation.kind === 'durable' ? judge(observation, had, world) : undefined;
    },
  };
}

function begin(
  { node, disk }: Observed<'start'>,
  had: Map<number, Others>,
  world: WorldView,
): void {
  const volume = world.ledger.volume(node);
  for (const [other, others] of had) {
    if (other !== node && !others.has(volume)) others.set(volume, vectorOfDisk(disk));
  }
  const isInformed = world.nodes.some(({ index }) => {
    return index !== node && mayCall(node, index, world.options);
  });
  if (disk.metadata.has(ESTABLISHED) || !isInformed) {
    had.delete(node);
    return;
  }
  const others = world.nodes.filter(({ index, isUp }) => index !== node && isUp);
  had.set(
    node,
    new Map(others.map((other) => [world.ledger.volume(other.index), vectorOfDisk(other.disk)])),
  );
}

function judge(
  { node, changes }: Observed<'durable'>,
  had: Map<number, Others>,
  world: WorldView,
): Finding | undefined {
  const others = had.get(node);
  if (others === undefined) return undefined;
  if (!changes.some(({ metadata }) => metadata.get(ESTABLISHED) === '1')) return undefined;
  had.delete(node);
  const { id, disk } = world.nodes[node]!;
  // A removed node ends its initial sync, but never serves.
  if (disk.get('node', id)?.fields['status'] === 'removed') return undefined;
  world.judged();
  const own = vectorOfDisk(disk);
  const isCovered = [...others.values()].some((vector) => {
    return [...vector].every(([origin, seq]) => (own.get(origin) ?? 0) >= seq);
  });
  if (isCovered || others.size === 0) return undefined;
  if (
    world.excused(
      'lost-disk',
      [...others.keys()].some(({ isReplaced }) => isReplaced),
    )
  )
    return undefined;
  const what = `starts to serve, but its vector is behind the one that each peer had when it started`;
  return nodeFinding(world, INVARIANT, node, what);
}
