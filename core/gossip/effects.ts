// Collects the effects of one gossip step.

import type { ReplicaState, ReplicaUpdate } from '../crdt/replica.ts';
import { coversAll } from '../crdt/version-vector.ts';
import { assert } from '../lib/assert.ts';
import type { JsonObject } from '../lib/json.ts';
import type { LogLevel } from '../lib/log.ts';
import type { GossipEffect, MemoryInput } from './contract.ts';

export class Effects {
  readonly list: GossipEffect[] = [];

  push(...effects: readonly GossipEffect[]): void {
    this.list.push(...effects);
  }

  log(level: LogLevel, message: string, fields: JsonObject = {}): void {
    this.push({ kind: 'log', level, target: 'gossip', message, fields });
  }

  mark(name: string): void {
    this.push({ kind: 'mark', name });
  }

  afterCommit(input: MemoryInput): void {
    this.push({ kind: 'after-commit', input });
  }

  /** Replaces the replica state `before`. */
  commit(
    before: ReplicaState,
    update: Pick<ReplicaUpdate, 'state'> & Partial<ReplicaUpdate>,
  ): void {
    const { state, put = [], remove = [] } = update;
    assert(coversAll(state.seen, before.seen), 'the version vector must never go back');
    assert(coversAll(state.gcWatermark, before.gcWatermark), 'the GC watermark must never go back');
    assert(
      state.origin !== before.origin || state.seq >= before.seq,
      "an origin's sequence number must never go back",
    );
    assert(
      !state.seen.has(state.origin),
      "the vector of seen writes must not include this node's current origin",
    );
    this.push({ kind: 'commit', update: { state, put, remove } });
  }
}
