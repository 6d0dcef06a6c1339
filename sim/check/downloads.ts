// Follows the deltas that one process sends to each peer, so that a checker can tell whether a new
// peer's download is too slow to confirm a write.
// Invariant: it learns from messages and disks only, never from what the process believes.

import { nodeOf } from '../../core/crdt/record.ts';
import { countWrites, countWritesAhead, joinVectors } from '../../core/crdt/version-vector.ts';
import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { WorldView } from '../world/world.ts';
import type { Observed } from './checker.ts';
import { vectorOfDisk } from './explanation.ts';
import type { Link } from './syncs.ts';

/** Where a partial delta has ended, and when it was sent. */
interface Position {
  readonly passed: ReadonlyMap<string, number>;
  readonly monoMs: number;
}

interface Download {
  /** The last three, oldest first. */
  readonly positions: readonly Position[];
  /** The first step that found the download finished, from another source. */
  finishedAt?: number;
}

export class Downloads {
  /** By exchange, the sender of each sync request that has no reply yet. */
  readonly #callers = new Map<number, string>();
  readonly #byPeer = new Map<string, Download>();

  see({ input, effects, now: { monoMs } }: Observed<'step'>): void {
    if (input.kind === 'sync-request') this.#callers.set(input.exchange, input.from);
    for (const effect of effects) {
      if (effect.kind !== 'reply') continue;
      const peer = this.#callers.get(effect.exchange);
      this.#callers.delete(effect.exchange);
      if (peer !== undefined) this.#noteDelta(peer, effect.page, monoMs);
    }
  }

  /**
   * Whether the peer's vector has none of the node's writes, and the rest would arrive after the
   * deadline at the pace of each of the last two deltas. `stepNumber` is that of `Syncs`.
   */
  isTooSlow(link: Link, step: Observed<'step'>, stepNumber: number, { nodes }: WorldView): boolean {
    const download = this.#byPeer.get(link.peer);
    if (download?.positions.length !== 3) return false;
    const { id, disk } = nodes[step.node]!;
    const peer = nodes.find((each) => each.id === link.peer);
    if (
      peer &&
      vectorOfDisk(peer.disk)
        .keys()
        .some((origin) => nodeOf(origin) === id)
    ) {
      // The node learns of that from its next sync, and has taken that in once it starts another.
      download.finishedAt ??= stepNumber;
      if (link.answered > download.finishedAt && link.requested > link.answered) return false;
    }
    const held = vectorOfDisk(disk);
    return download.positions.slice(1).every(({ passed, monoMs }, at) => {
      const before = download.positions[at]!;
      const gained = countWrites(passed) - countWrites(before.passed);
      const leftMs = countWritesAhead(held, passed) * ((monoMs - before.monoMs) / gained);
      return gained > 0 && monoMs + leftMs > step.now.monoMs + LIMITS.acknowledgeMs;
    });
  }

  #noteDelta(peer: string, delta: Json, monoMs: number): void {
    if (!isJsonObject(delta) || delta['base'] === undefined) return;
    const base = originalVector(delta['base']);
    const bulk = isJsonObject(delta['next']) && originalVector(delta['next']['bulk']!);
    if (!base || !bulk) {
      this.#byPeer.delete(peer);
      return;
    }
    const earlier = this.#byPeer.get(peer)?.positions.slice(-2) ?? [];
    const positions = [...earlier, { passed: joinVectors(base, bulk), monoMs }];
    this.#byPeer.set(peer, { positions });
  }
}
