// What listeners, routes and jobs see of a node's engine. server/serve/engine.ts implements it.

import type { Explanation } from '../../core/lib/explanation.ts';
import type { Sender } from '../../core/lib/sender.ts';
import type { WebRequest, WebResponse } from '../../core/lib/web.ts';
import type { Answered } from '../../core/runtime/host/host.ts';
import type { Store, TermRow } from '../../io/store/store.ts';

/** The interface of a running node for operators and jobs. Features declare further members. */
export interface OperatorSide {
  readonly id: string;
  readonly records: Pick<Store, 'load' | 'select'>;
  /** Grows whenever a record of this kind changes in `records`. A restart replaces both. */
  readonly changeCount: (kind: string) => number;
  /** Adds entries to the search index, which counts as a change to the records of this kind. */
  readonly addTerms: (kind: string, terms: readonly TermRow[]) => Promise<void>;
}

export type OperatorView = OperatorSide | 'stopped';

/** Handles a request, now or later. Returns a function to call if the client disconnects. */
export type RequestHandler = (web: WebRequest, answered: Answered<WebResponse>) => () => void;

export interface Engine {
  /** Fails the request immediately if the node cannot serve. */
  readonly answer: RequestHandler;
  /** Commands run in the name of `caller`, if one is given. */
  readonly operator: (caller?: string, sender?: Sender) => OperatorView;
  /** Undefined when the node is ready, else why it is not. */
  readonly unreadyReason: string | undefined;
  /** `unreadyReason` and its fix, if it has one. */
  readonly unreadyExplanation?: Explanation | undefined;
  /** Its durability is strict, and only its peers may be able to issue. That fails only `/readyz`. */
  readonly isCutOff?: boolean;
  /** Its durability is strict, and it reaches no peer, however many it has. */
  readonly rejectsWrites?: boolean;
  /** Set while peers refuse this node's cluster secret. It does not affect readiness. */
  readonly outdatedSecret?: Explanation | undefined;
  /** Whether `unreadyReason` reports a download or a catch-up. */
  readonly isDownloading: boolean;
  /** Whether `unreadyReason` reports a database that has failed or hangs. */
  readonly isDatabaseDown: boolean;
  /** The latest error, while the node keeps failing and recovering. */
  readonly repeatedFailure: string | undefined;
  /** Why irreversible jobs wait, if the clock cannot be trusted. */
  readonly clockDoubt: string | undefined;
  /** Error details from the database or peers. They name hosts, so only operators may see them. */
  readonly reason: string | undefined;
}
