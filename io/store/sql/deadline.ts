// Bounds the time of a search, on every kind of database.
// Invariant: a query fails at its deadline and `close` returns promptly, whatever the database does.

import { within } from '../../timeout.ts';
import type { Connection, Rows } from '../reader.ts';
import { StoreError } from '../store.ts';
import { STATEMENT_MS, withTimeout } from './session.ts';

export interface AbortableConnection extends Pick<Connection, 'query'> {
  /** Closes an idle connection gracefully. */
  end(): Promise<void>;
  /** Drops the connection at once. A server ends its query at its own statement timeout. */
  destroy(): void;
}

/** How long a graceful close may take. */
const END_MS = 2_000;

/** The first query's deadline also covers `open`. A timeout drops the connection. */
export function withDeadline(
  open: () => Promise<AbortableConnection>,
  answerMs: number = STATEMENT_MS,
): Connection {
  let opened: Promise<AbortableConnection> | undefined;
  /** Rejects the query in flight, if there is one. */
  let abort: (() => void) | undefined;
  const timedOut = () =>
    new StoreError('failed', {
      problem: `timed out after ${answerMs / 1000} s`,
      fix: 'narrow the query',
    });
  const destroy = (): void => {
    opened?.then((each) => each.destroy()).catch(() => {});
    opened = undefined;
  };
  return {
    query: (sql, values) => {
      const answer = new Promise<Rows>((resolve, reject) => {
        abort = () => reject(new StoreError('closed'));
        opened ??= open();
        opened.then((each) => each.query(sql, values)).then(resolve, reject);
      });
      return withTimeout(answerMs, timedOut, destroy, answer).finally(() => {
        abort = undefined;
      });
    },
    close: async () => {
      if (abort !== undefined) abort();
      else if (opened !== undefined) {
        const ended = opened.then((each) => each.end());
        await within(END_MS, ended).catch(() => {});
      }
      destroy();
    },
  };
}
