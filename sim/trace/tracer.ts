// How a feature's inputs, effects and commands appear in a trace. Each method ignores those of other
// features. Without a tracer, only their kind is printed and hashed.

import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Json } from '../../core/lib/json.ts';
import type { RunningHash } from '../lib/hash.ts';
import type { Command, Effect, Input } from '../world/types.ts';

/** How a record belongs to an order. */
export interface OrderPart {
  readonly order: string;
  readonly name: string;
  /** The IDs of other records that the order depends on. */
  readonly uses: readonly string[];
  /** The record completes the order. */
  readonly isResult: boolean;
}

export interface Tracer {
  /** The text that follows the kind in a trace line. */
  details?(event: Input | Effect): string | undefined;
  commandDetails?(command: Command): string | undefined;
  pollDetails?(question: Json): string | undefined;
  /** Hashes whatever could differ between two runs, besides the kind. */
  fold?(hash: RunningHash, event: Input | Effect): void;
  /** The one record that an input refers to, as `kind/id`. */
  record?(input: Input): string | undefined;
  partOfOrder?(record: StoredRecord): OrderPart | undefined;
}
