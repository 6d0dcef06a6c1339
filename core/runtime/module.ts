// What a feature exports to run on the runtime: kinds, commands and jobs, and optionally handlers for
// other inputs and a few hooks. core/features/kv/kv.ts is a complete example.
// Invariant: a handler may be stopped by a cache miss and run again from the start, so it changes
// memory only after its last read.

import type { Kind } from '../crdt/kind.ts';
import type { Metadata } from '../crdt/metadata.ts';
import type { Draft, RecordKey, StoredRecord } from '../crdt/record.ts';
import type { MembershipEvent } from '../gossip/contract.ts';
import type { Context } from './context.ts';
import type { App, Options } from './contract.ts';
import type { Result } from './result.ts';
import type { Transaction } from './transaction.ts';

/** Run the handler again when this key is written or notified, or after `ms`. */
export interface Wait {
  readonly key: RecordKey;
  readonly ms: number;
}

export interface Outcome<A extends App = App> {
  readonly response?: A['response'];
  /** Discards the writes and effects of the transaction. */
  readonly isRejected?: boolean;
  readonly wait?: Wait | undefined;
}

export type Handler<A extends App, I> = (tx: Transaction<A>, input: I) => Outcome<A> | void;

export interface Command<A extends App = App, Input = never, T = object> {
  /** `by` names the operator, and is undefined for a caller on this host. */
  readonly run: (tx: Transaction<A>, input: Input, by: string | undefined) => Result<T> | Wait;
  /** Otherwise the command is refused until the node is ready. */
  readonly runsUnready?: true;
  /** A successful result waits until a peer has every record that the command read or wrote. */
  readonly isAcknowledged?: true;
}

export interface Page {
  /** The time that all pages go by, Unix ms. */
  readonly nowMs: number;
  /** Where the previous page ended; empty for the first one. */
  readonly afterId: string;
}

export interface Job<A extends App = App> {
  /**
   * What starts it. The node is not ready until the `start` jobs have finished. `sweep` gives it a
   * time that has passed on every clock in the cluster.
   */
  readonly on?: readonly ('start' | 'background' | 'ready' | 'configure' | 'sweep')[];
  /** A timer of its own: when it is due next, and whether it starts at this tick. */
  readonly timer?: { nextMonoMs(node: Context<A>): number; takeDue(node: Context<A>): boolean };
  /** Whether to pause before this page, so that requests go first. */
  readonly pauses?: (tx: Transaction<A>, page: Page) => boolean;
  /** It reads a whole table, so its rows bypass the cache. */
  readonly isScan?: true;
  /** Does one page, and returns the next, which may belong to another job. */
  readonly run: (tx: Transaction<A>, page: Page) => (Page & { readonly job?: string }) | undefined;
}

/** Work that one node does under a lease while a record is `processing`. It must be idempotent. */
export interface Work<A extends App = App> {
  readonly kind: string;
  /** Starts the work: after a restart or a takeover, or to assist its holder. */
  readonly run: (tx: Transaction<A>, record: Draft) => void;
  /** After a restart, `needs` and then `prepare` load what `run` reads, for a page at once. */
  readonly needs?: (record: StoredRecord) => readonly RecordKey[];
  readonly prepare?: (tx: Transaction<A>, page: readonly StoredRecord[]) => void;
  /** Whether this node can do another node's work now. It applies to assists too. */
  readonly canTakeOver?: (tx: Transaction<A>, record: Draft) => boolean;
}

export interface Commit {
  readonly records: readonly StoredRecord[];
  readonly metadata: Metadata;
  /** It came from replication, not from a handler's writes. */
  readonly isMerge: boolean;
  /** It is too large to be worth caching. */
  readonly isBulk: boolean;
  /** Whether one of the records did not exist here before. */
  readonly isNew: (record: StoredRecord) => boolean;
  /** The version that one of the records replaces, if the transaction looked it up. */
  readonly previous: (record: StoredRecord) => StoredRecord | undefined;
}

/**
 * `overloaded`: too many tasks are already waiting. `unreplicated`: no peer has
 * stored its write, and the durability is `strict`. `invalid`: peers would reject its write.
 */
export type RequestFailure = 'overloaded' | 'unreplicated' | 'invalid';

export interface Module<A extends App = App> {
  readonly kinds?: readonly Kind[];
  readonly commands?: { readonly [name: string]: Command<A> };
  readonly jobs?: { readonly [name: string]: Job<A> };
  readonly work?: readonly Work<A>[];
  /** Its `lease` records, by the part of the ID before any slash, and what to do if one expires. */
  readonly leases?: {
    readonly [name: string]: ((tx: Transaction<A>, key: RecordKey) => void) | null;
  };
  readonly inputs?: {
    readonly [I in Exclude<A['input'], { method: string }> as I['kind']]?: Handler<A, I>;
  };
  /** The handlers for either end of its peer calls, by method. */
  readonly methods?: {
    readonly [M in Extract<A['input'], { method: string }>['method']]?: {
      readonly incoming?: Handler<A, Extract<A['input'], { kind: 'incoming-call'; method: M }>>;
      readonly ended: Handler<A, Extract<A['input'], { kind: 'call-ended'; method: M }>>;
    };
  };
  /** The response to a client request that the runtime has to fail. One module has this. */
  errorResponse?(node: Context<A>, input: A['input'], cause: RequestFailure): A['response'];
  /** Sees every commit, to maintain indexes. Returns local records to store with it. */
  committed?(node: Context<A>, commit: Commit): readonly Draft[] | void;
  /** The policy has been replaced. */
  configured?(node: Context<A>): void;
  membershipChanged?(tx: Transaction<A>, event: MembershipEvent): void;
  /** See Validator in core/gossip/contract.ts. */
  validate?(
    node: Context<A>,
    theirs: StoredRecord,
    ours: StoredRecord | undefined,
  ): string | undefined;
}

/** Declares a module that adds options, inputs or effects, so that `AppOf` can find them. */
export function defineModule<A extends App>() {
  return <M extends Module<A>>(module: M): M & { readonly app?: A } => module;
}

type Declared<M> = M extends { readonly app?: infer A extends App }
  ? 'app' extends keyof M
    ? A
    : never
  : never;
type AllOptions<A> = (A extends App ? (options: A['options']) => void : never) extends (
  options: infer All extends Options,
) => void
  ? All
  : never;

/** The application that these modules form: it needs all their options, and has any of their inputs. */
export interface AppOf<M> extends App {
  readonly options: AllOptions<Declared<M>>;
  readonly input: Declared<M>['input'];
  readonly effect: Declared<M>['effect'];
}

type Table<M> = M extends { readonly commands: infer C } ? C : never;
type InputOf<C> = C extends { run: (tx: never, input: infer I, by: never) => unknown } ? I : never;
type ValueOf<C> = C extends { run: (...args: never) => infer R }
  ? Extract<R, { readonly ok: true; readonly value: unknown }>['value']
  : never;
type Commands<C> = C extends unknown
  ? { [K in keyof C]: { readonly kind: K } & InputOf<C[K]> }[keyof C]
  : never;
type Values<C, K> = C extends unknown ? ValueOf<C[K & keyof C]> : never;

export type CommandOf<M> = Commands<Table<M>>;
export type CommandValue<M, K> = Values<Table<M>, K>;
