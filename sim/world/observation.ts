// What can be seen of a run, in the order it happens: the only thing that checkers, the trace and
// its hash read. Observations are plain data that nobody may change.
// Invariant: whatever makes a difference to the outcome of a run is observed.
//
// Legend: `node`, `client` count from 0; times are virtual microseconds; `boot` counts the starts
// of a node from 1. Reads as: step (the core got an input and returned effects), durable (a commit
// is on disk), visible (an effect was performed), crash / stop (a process died of a
// fault / of itself), start (a process begins with what its disk holds), disk (somebody put another
// disk in), sent / delivered / dropped (a message), call / reply (a request as its client sees it),
// fault (a decision takes effect, or ends), phase, mark (a situation worth reaching), note.

import type { Effect, WebResponse } from '../../core/contract/effect.ts';
import type { WebRequest } from '../../core/contract/input.ts';
import type { RangeQuery, Selection } from '../../core/crdt/columns.ts';
import type { Record } from '../../core/crdt/record.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Input } from '../../core/modules.ts';
import type { Changes } from '../../core/runtime/commit-log.ts';
import type { Boundary } from '../../core/runtime/executor.ts';
import type { Decision } from '../plan/plan.ts';
import type { Message } from './message.ts';

/** A disk as others may see it. */
export interface DiskView {
  readonly size: number;
  readonly metadata: ReadonlyMap<string, string>;
  get(kind: string, id: string): Record | undefined;
  /** All records, in no order that means anything but the same in every run. */
  records(): IterableIterator<Record>;
  /** As a database answers it: whole records, by id, at most `limit`. */
  select(selection: Selection): readonly Record[];
  /** Records of one origin beyond a number, by number. */
  range(query: RangeQuery): readonly Record[];
}

export type { Changes };

/** Where a process was when it crashed. `idle`: between two events. */
export type CrashPoint = Boundary | { readonly at: 'idle' };

/** What came of a call: an answer, or a connection that was refused or broke. */
export type Reply =
  | { readonly kind: 'response'; readonly response: WebResponse }
  | { readonly kind: 'refused' }
  | { readonly kind: 'reset' };

export const PHASES = ['safety', 'liveness', 'end'] as const;
export type Phase = (typeof PHASES)[number];

/** Why a disk is another than before. */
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
      readonly disk: DiskView;
    })
  | (AtNode & {
      readonly kind: 'step';
      readonly now: Now;
      readonly input: Input;
      readonly effects: readonly Effect[];
    })
  /** The disk already holds it. */
  | (AtNode & { readonly kind: 'durable'; readonly changes: readonly Changes[] })
  | (AtNode & { readonly kind: 'visible'; readonly effect: Effect })
  /** `lost`: changes that were not durable, oldest first. */
  | (AtNode & {
      readonly kind: 'crash';
      readonly point: CrashPoint;
      readonly lost: readonly Changes[];
    })
  | (AtNode & {
      readonly kind: 'stop';
      readonly reason: string;
      readonly lost: readonly Changes[];
    })
  /** The node is down, and its disk is another from now on. */
  | (AtNode & {
      readonly kind: 'disk';
      readonly how: DiskExchange;
      readonly disk: DiskView;
      /** For a restored one: when the backup was taken. */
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
  /** What an actor wants to be read in the trace; `node` and `client` are -1 when there is none. */
  | (AtNode & { readonly kind: 'note'; readonly client: number; readonly text: string });

export type ObservationKind = Observation['kind'];
