// The inputs and effects of the runtime, as plain data, and the types that an application adds.
// Invariant: the same inputs at the same `now` give the same effects, so a recording of the inputs
// is a recording of the node.

import type { RangeQuery, Selection } from '../crdt/columns.ts';
import type { DigestKey } from '../crdt/digest.ts';
import type { RecordKey, StoredRecord } from '../crdt/record.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import type { NetworkEffect, NetworkInput, Release } from '../gossip/contract.ts';
import type { GossipOptions } from '../gossip/gossip.ts';
import type { LogEffect, MarkEffect } from '../lib/log.ts';
import type { Sender } from '../lib/sender.ts';
import type { Changes } from './commit-log.ts';
import type { Result } from './result.ts';

export interface ClusterOptions extends GossipOptions {
  /** The TTL of a lease. */
  readonly ownershipTtlMs?: number;
}

export interface Options {
  readonly node: string;
  /** The replica state that was durable. */
  readonly replica: Omit<ReplicaState, 'schema'>;
  /** The stored doubt about the clock, if any (clock-guard.ts). */
  readonly clockDoubt?: string | undefined;
  /** Absent in single-node mode. */
  readonly gossip?: ClusterOptions;
  /** Takes the place of `gossip.digestKey` in single-node mode. Without either, no digest is kept. */
  readonly digestKey?: DigestKey;
  /** The application's settings. A `configure` input replaces them. */
  readonly policy: unknown;
  readonly primitives: { sha256(data: string): Uint8Array };
  readonly limits?: { readonly cacheRecords?: number; readonly parkedInputs?: number };
}

/** The types that an application plugs into the runtime. A module that needs none uses `App`. */
export interface App {
  readonly options: Options;
  readonly input: { readonly kind: string };
  readonly effect: { readonly kind: string };
  readonly response: unknown;
  readonly event: string;
}

/** The answer to a `load`, in the order of its questions. */
export interface Loaded {
  readonly records: readonly (StoredRecord | undefined)[];
  readonly selections: readonly (readonly StoredRecord[])[];
  readonly ranges: readonly (readonly StoredRecord[])[];
}

export type RuntimeInput<A extends App, Command> =
  | NetworkInput
  /** `boot` is the first input. `tick` answers the last `wake`. */
  | { readonly kind: 'boot' }
  | { readonly kind: 'tick' }
  | { readonly kind: 'loaded'; readonly load: number; readonly loaded: Loaded }
  /** The client of this request has gone. */
  | { readonly kind: 'abandon'; readonly request: number }
  | {
      readonly kind: 'configure';
      readonly policy: A['options']['policy'];
      /** The URLs of the peers; undefined keeps them. */
      readonly peers?: readonly string[] | undefined;
      /** As in `GossipOptions`; undefined keeps it. */
      readonly isInvited?: boolean | undefined;
    }
  /** Answered with `result`. `by` names the operator, and is absent for a caller on this host. */
  | {
      readonly kind: 'command';
      readonly request: number;
      readonly command: Command;
      readonly by?: string;
      readonly sender?: Sender;
    };

/** Makes all of this durable in one transaction. */
export interface Persist extends Changes {
  readonly kind: 'persist';
}

/** Reads from the database, after every earlier `persist` and before every later one. */
export interface Load {
  readonly kind: 'load';
  readonly load: number;
  readonly keys: readonly RecordKey[];
  readonly selections: readonly Selection[];
  readonly ranges: readonly RangeQuery[];
}

/** The answer to a client's request, or to a command. */
export type Answer<A extends Pick<App, 'response'> = App> = {
  readonly request: number;
  /** It waits for the `release` of its request, as well as for the disk. */
  readonly isHeld?: true;
} & (
  | { readonly kind: 'respond'; readonly response: A['response'] }
  | { readonly kind: 'result'; readonly result: Result }
);

export type RuntimeEffect<A extends Pick<App, 'effect' | 'response' | 'event'>> =
  | A['effect']
  | Persist
  | Load
  | NetworkEffect
  | LogEffect<A['event']>
  | MarkEffect
  | Answer<A>
  | Release
  /** Send `tick` at this monotonic time. Replaces the previous `wake`. */
  | { readonly kind: 'wake'; readonly monoMs: number };
