// Checks that a new node's download from a peer never starts over, whichever of the two restarts.
// It may if that peer has restarted twice, had its disk replaced, or was itself catching up.
// Misses: a download that resumes too far back, or that runs from several peers at once.

import type { RecordKey } from '../../core/crdt/record.ts';
import type { JsonObject } from '../../core/lib/json.ts';
import { type Checker, type Finding, type Observed, on, perDisk } from '../check/checker.ts';
import { recordsIn } from '../check/deltas.ts';
import { nodeFinding } from '../check/explanation.ts';
import { ESTABLISHED, hasAheadKey } from '../world/disk.ts';
import type { Volume } from '../world/ledger-view.ts';
import type { NodeView, WorldView } from '../world/world.ts';
import { isDisplaced } from './history.ts';

const INVARIANT = 'an interrupted download resumes';

/** One of its records, and the process and disk that it came from. */
interface Delta {
  readonly key: RecordKey;
  readonly boot: number;
  readonly volume: Volume;
}

/** A download from one peer. */
interface Transfer {
  /** The latest request. */
  request: { readonly monoMs: number | undefined; readonly atUs: number };
  /** A delta that the download could resume from, once it is on disk. */
  pending?: Delta | undefined;
  /** The last such delta to reach the disk. */
  resumable?: Delta;
}

export function downloadCost(): Checker {
  const transfersOf = perDisk(() => new Map<string, Transfer>());
  /** By node: when it last started, got another disk, or changed its records beyond its vector. */
  const unsteadyUs: number[] = [];

  /** Whether the peer can have put a checkpoint into any delta since then. */
  const isSteady = ({ index, disk }: NodeView, sinceUs: number): boolean => {
    return unsteadyUs[index]! < sinceUs && !hasAheadKey(disk.metadata);
  };

  const judge = ({ node, input }: Observed<'step'>, world: WorldView): Finding | undefined => {
    if (input.kind !== 'sync-response') return undefined;
    const { nodes, ledger } = world;
    const transfer = transfersOf(node, world).get(input.from);
    const peer = nodes.find(({ id }) => id === input.from);
    if (!transfer || !peer || transfer.request.monoMs !== input.requestMonoMs) return undefined;
    const { since, complete, isEstablished } = input.page as JsonObject;
    if (complete) transfersOf(node, world).delete(peer.id);
    if (complete || !isEstablished) return undefined;

    const isStored = ({ kind, id }: RecordKey) => nodes[node]!.disk.get(kind, id) !== undefined;
    if (transfer.pending && isStored(transfer.pending.key)) {
      transfer.resumable = transfer.pending;
      transfer.pending = undefined;
    }
    const mustResume = peer.boot - (transfer.resumable?.boot ?? -Infinity) <= 1;
    if (mustResume) world.judged();
    if (since === null) {
      transfersOf(node, world).delete(peer.id);
      if (!mustResume) return undefined;
      if (isDisplaced(peer.id, world)) return undefined;
      if (world.excused('lost-disk', transfer.resumable!.volume.isReplaced)) return undefined;
      const action = `downloads the data of n${peer.index} from the beginning again`;
      return nodeFinding(world, INVARIANT, node, action);
    }
    const key = recordsIn(input).find((record) => !isStored(record));
    if (key && isSteady(peer, transfer.request.atUs))
      transfer.pending ??= { key, boot: peer.boot, volume: ledger.volume(peer.index) };
    return undefined;
  };

  const hooks = on({
    start: ({ node, atUs }, world) => {
      unsteadyUs[node] = atUs;
      for (const transfer of transfersOf(node, world).values()) transfer.pending = undefined;
    },
    // A delta that is still in flight came from the old disk.
    disk: ({ node, atUs }) => {
      unsteadyUs[node] = atUs;
    },
    durable: ({ node, atUs, changes }) => {
      if (changes.some(({ metadata }) => hasAheadKey(metadata))) unsteadyUs[node] = atUs;
    },
    step: (seen, world) => {
      const { node, atUs, effects } = seen;
      if (world.nodes[node]!.disk.metadata.has(ESTABLISHED)) return undefined;
      const finding = judge(seen, world);
      const transfers = transfersOf(node, world);
      for (const effect of effects) {
        if (effect.kind !== 'send-sync') continue;
        const request = { monoMs: effect.requestMonoMs, atUs };
        transfers.set(effect.peer, { ...transfers.get(effect.peer), request });
      }
      return finding;
    },
  });
  return { name: 'download-cost', assumesHonestPeers: true, ...hooks };
}
