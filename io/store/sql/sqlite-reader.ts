// Reads a SQLite file that a node is writing to. Queries run in their own thread, so a slow one
// blocks neither the node nor its commits.
// Invariant: the thread finishes its query before it exits, even after a timeout. Terminating it
// while libsql builds a row would abort the process.

import { Worker } from 'node:worker_threads';
import type { Connection, Rows } from '../reader.ts';
import { StoreError } from '../store.ts';
import type { Answer, Question } from './sqlite-reader-worker.ts';

/** The same as the statement timeout on database servers. */
const ANSWER_MS = 30_000;
// The path of the compiled module, which is next to this one.
const WORKER = new URL('./sqlite-reader-worker.js', import.meta.url);

/** Runs one query at a time. Rejects with a `StoreError`, also if the file cannot be opened. */
export function readSqlite(file: string, answerMs: number = ANSWER_MS): Connection {
  const worker = new Worker(WORKER, { workerData: file, name: 'sqlite-reader' });
  const exited = new Promise((resolve) => worker.once('exit', resolve));
  let settle: ((answer: Answer) => void) | undefined;
  let failure: string | undefined;
  const fail = (reason: string): void => {
    failure ??= reason;
    settle?.({ error: failure });
  };
  worker.on('message', (answer: Answer) => settle?.(answer));
  worker.on('error', (error: Error) => fail(error.message));
  worker.on('exit', () => fail('its worker thread exited'));
  // The thread only reads, so nothing is lost if the process exits first.
  worker.unref();
  const query = (question: Question): Promise<Answer> =>
    new Promise((resolve) => {
      settle = resolve;
      if (failure === undefined) worker.postMessage(question);
      else resolve({ error: failure });
    });
  return {
    query: async (sql, values): Promise<Rows> => {
      const timer = setTimeout(() => {
        fail(`timed out after ${answerMs / 1000} s; narrow the query`);
      }, answerMs);
      const answer = await query({ sql, values });
      clearTimeout(timer);
      if ('rows' in answer) return answer.rows;
      throw new StoreError('failed', answer.error);
    },
    close: async () => {
      worker.ref();
      worker.postMessage('close');
      await exited;
    },
  };
}
