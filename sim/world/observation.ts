// The observable events of a run, in order. They are immutable plain data, and the only input of
// checkers, the trace and the trace hash.
// Invariant: everything that affects the outcome of a run is observed.
//
// `node` and `client` count from 0, `boot` counts a node's starts from 1, and times are virtual
// microseconds. Kinds: step (the core got an input and returned effects), durable (a commit is on
// disk), visible (an effect was performed), crash / stop (a process was killed / stopped itself),
// start (a process starts from its disk), disk (a disk was replaced), replayed (the journal was merged
// into it), sent / delivered / dropped (a message), call / reply (a request as its client sees it),
// fault (a planned fault starts or ends), phase, mark (a coverage mark), note.

import type { RangeQuery, Selection } from '../../core/crdt/columns.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Now } from '../../core/lib/time.ts';
import type { WebRequest, WebResponse } from '../../core/lib/web.ts';
import type { Changes } from '../../core/runtime/commit-log.ts';
import type { Boundary } from '../../core/runtime/executor.ts';
import type { Decision } from '../plan/plan.ts';
import type { Message } from './message.ts';
import type { Effect, Input } from './types.ts';

/** A read-only view of a disk. */
export interface DiskView {
  readonly size: number;
  readonly metadata: ReadonlyMap<string, string>;
  get(kind: string, id: string): StoredRecord | undefined;
  /** All replicated records, in an arbitrary but deterministic order. */
  records(): IterableIterator<StoredRecord>;
  /** Like a database query: whole records, sorted by id, at most `limit`. */
  select(selection: Selection): readonly StoredRecord[];
  /** One origin's records after a sequence number, in sequence order. */
  range(query: RangeQuery): readonly StoredRecord[];
}

export type { Changes };

/** Where a process was when it crashed. `idle`: between two events. */
export type CrashPoint = Boundary | { readonly at: 'idle' };

/** The outcome of a call: a response, or a refused or reset connection. */
export type Reply =
  | { readonly kind: 'response'; readonly response: WebResponse }
  | { readonly kind: 'refused' }
  | { readonly kind: 'reset' };

export type Phase = 'safety' | 'outage' | 'liveness' | 'end';

/** How a disk was replaced. */
export type DiskExchange = 'restored' | 'emptied' | 'damaged' | 'cloned';

interface Seen {
  readonly atUs: number;
}
interface AtNode extends Seen {
  readonly node: number;
}

export type Observation =
  | (AtNode & {
      readonly kind: 'start';
      readonly boot: number;
      readonly id: string;
      readonly protocol?: number;
      readonly disk: DiskView;
    })
  | (AtNode & {
      readonly kind: 'step';
      readonly now: Now;
      readonly input: Input;
      readonly effects: readonly Effect[];
    })
  /** The disk already holds the changes. */
  | (AtNode & { readonly kind: 'durable'; readonly changes: readonly Changes[] })
  /** The same for a replay of the journal, just before a process starts. */
  | (AtNode & { readonly kind: 'replayed'; readonly changes: readonly Changes[] })
  | (AtNode & { readonly kind: 'visible'; readonly effect: Effect })
  /** `lost`: changes that were not durable, oldest first. */
  | (AtNode & {
      readonly kind: 'crash';
      readonly point: CrashPoint;
      /** What ended the process, such as a restore, unless it was a planned crash. Not hashed. */
      readonly cause?: string | undefined;
      readonly lost: readonly Changes[];
    })
  | (AtNode & {
      readonly kind: 'stop';
      readonly reason: string;
      readonly lost: readonly Changes[];
    })
  /** The node's disk was replaced while it was down. */
  | (AtNode & {
      readonly kind: 'disk';
      readonly how: DiskExchange;
      readonly disk: DiskView;
      /** For a restored disk: when the backup was taken. */
      readonly ofUs: number;
    })
  | (Seen & { readonly kind: 'sent'; readonly message: Message })
  | (Seen & { readonly kind: 'delivered'; readonly message: Message })
  | (Seen & { readonly kind: 'dropped'; readonly message: Message; readonly why: string })
  | (AtNode & {
      readonly kind: 'call';
      readonly client: number;
      readonly call: number;
      readonly web: WebRequest;
    })
  | (AtNode & {
      readonly kind: 'reply';
      readonly client: number;
      readonly call: number;
      readonly reply: Reply;
    })
  | (Seen & { readonly kind: 'fault'; readonly decision: Decision; readonly isOver: boolean })
  | (Seen & { readonly kind: 'phase'; readonly phase: Phase })
  | (Seen & { readonly kind: 'mark'; readonly name: string; readonly node: number })
  /** An actor's line for the trace; `node` and `client` are -1 when they do not apply. */
  | (AtNode & { readonly kind: 'note'; readonly client: number; readonly text: string });

export type ObservationKind = Observation['kind'];
