// Checks that a node with a new database finishes its initial sync before it serves: by then it
// must hold everything that some peer held when both were first up. A restart does not move that
// time, because a sync that a peer began for one process can reach the next in reverse.
// Detects: serving partway through the first sync, or with only the journal's records.
// Misses: nodes without configured peers, and those that an operator has told to stop waiting.
// A peer that is removed or unlisted, or whose disk is replaced meanwhile, counts as empty. So does one
// whose sync began for the node's previous disk, and may bring the new one an old delta.

import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { nodeFinding, vectorOfDisk } from '../check/explanation.ts';
import { ESTABLISHED } from '../world/disk.ts';
import type { Volume } from '../world/ledger-view.ts';
import { mayCall } from '../world/peer-urls.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a new node serves only after its initial sync';

type Vector = ReadonlyMap<string, number>;

/** By disk: each peer's vector when it was first up together with this database. */
type Others = Map<Volume, Vector>;

/** By caller and peer: the disk that the peer had when their unfinished sync began. */
type Syncs = Map<string, Volume>;

export function firstContact(): Checker {
  /** By disk, until its node starts serving. */
  const had = new Map<Volume, Others>();
  const syncs: Syncs = new Map();
  return {
    name: 'first-contact',
    assumesHonestPeers: true,
    ...on({
      start: (seen, world) => begin(seen, had, world),
      step: (seen, world) => {
        const { node, input } = seen;
        if (input.kind === 'command' && input.command.kind === 'stop-waiting')
          had.delete(world.ledger.volume(node));
        follow(seen, syncs, world);
      },
      durable: (seen, world) => judge(seen, had, syncs, world),
      replayed: ({ node, changes }, world) => {
        if (!changes.some(({ metadata }) => metadata.get(ESTABLISHED) === '1')) return undefined;
        return nodeFinding(world, INVARIANT, node, 'skips its initial sync after a replay');
      },
    }),
  };
}

function begin(
  { node, disk }: Observed<'start'>,
  had: Map<Volume, Others>,
  world: WorldView,
): void {
  const volume = world.ledger.volume(node);
  for (const [other, others] of had) {
    if (other.isReplaced) had.delete(other);
    else if (other.node !== node && !others.has(volume)) others.set(volume, vectorOfDisk(disk));
  }
  const peers = world.nodes.filter(({ index }) => index !== node);
  const hasPeers = peers.some(({ index }) => mayCall(node, index, world.options));
  if (disk.metadata.has(ESTABLISHED) || !hasPeers || had.has(volume)) return;
  const up = peers.filter(({ isUp }) => isUp);
  had.set(
    volume,
    new Map(up.map((one) => [world.ledger.volume(one.index), vectorOfDisk(one.disk)])),
  );
}

function follow({ node, input, effects }: Observed<'step'>, syncs: Syncs, world: WorldView): void {
  if (input.kind === 'sync-response') syncs.delete(`${node} ${input.from}`);
  if (input.kind === 'unreachable') syncs.delete(`${node} ${input.peer}`);
  for (const effect of effects) {
    if (effect.kind !== 'send-sync') continue;
    const peer = world.nodes.find(({ id }) => id === effect.peer);
    if (peer !== undefined) syncs.set(`${node} ${peer.id}`, world.ledger.volume(peer.index));
  }
}

function judge(
  { node, changes }: Observed<'durable'>,
  had: Map<Volume, Others>,
  syncs: Syncs,
  world: WorldView,
): Finding | undefined {
  const volume = world.ledger.volume(node);
  const others = had.get(volume);
  if (others === undefined) return undefined;
  if (!changes.some(({ metadata }) => metadata.get(ESTABLISHED) === '1')) return undefined;
  had.delete(volume);
  const { id, disk } = world.nodes[node]!;
  const isRemoved = (member = '') => disk.get('node', member)?.fields['status'] === 'removed';
  // A removed node ends its initial sync, but never serves.
  if (isRemoved(id)) return undefined;
  world.judged();
  const own = vectorOfDisk(disk);
  const isCovered = [...others.values()].some((vector) => {
    return [...vector].every(([origin, seq]) => (own.get(origin) ?? 0) >= seq);
  });
  if (isCovered || others.size === 0) return undefined;
  const isLost = [...others.keys()].some((peer) => {
    return peer.isReplaced || isRemoved(peer.id) || world.unlisted.has(peer.node);
  });
  const isLate = [...syncs.values()].some((called) => called.node === node && called.isReplaced);
  if (world.excused('lost-disk', isLost || isLate)) return undefined;
  const what = `starts to serve, but its vector is behind the one that each peer had when it started`;
  return nodeFinding(world, INVARIANT, node, what);
}
