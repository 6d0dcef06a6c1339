// Reads a SQLite file that a node is writing to. Queries run in a child process, so a slow one
// blocks neither the node nor its commits. A thread would not do: no driver can interrupt a query,
// so it would keep its core, and the process could not exit before it.

import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Connection, Rows } from '../reader.ts';
import { StoreError } from '../store.ts';
import { type AbortableConnection, withDeadline } from './deadline.ts';
import type { Answer, Question } from './sqlite-reader-process.ts';

const PROGRAM = fileURLToPath(new URL('./sqlite-reader-process.ts', import.meta.url));

/** Runs one query at a time. Rejects with a `StoreError`, also if the file cannot be opened. */
export function readSqlite(file: string, answerMs?: number): Connection {
  return withDeadline(async () => startProcess(file), answerMs);
}

function startProcess(file: string): AbortableConnection {
  const child = fork(PROGRAM, [file], {
    execArgv: [],
    // It needs no TLS, and Node.js takes longer to read these than to start.
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
    serialization: 'advanced',
    stdio: 'ignore',
  });
  let settle = (_: Answer): void => {};
  const ended = new Promise<string>((resolve) => {
    child.on('error', ({ message }) => resolve(`cannot run the search process: ${message}`));
    child.on('exit', (code, signal) => resolve(`the search process exited (${signal ?? code})`));
  });
  let failure: Answer | undefined;
  void ended.then((error) => {
    failure = { error };
    settle(failure);
  });
  child.on('message', (answer: Answer) => settle(answer));
  // It only reads, so nothing is lost if this process exits first.
  child.unref();
  child.channel?.unref();
  return {
    query: async (sql, values): Promise<Rows> => {
      const answer = await new Promise<Answer>((resolve) => {
        settle = resolve;
        if (failure !== undefined) resolve(failure);
        else if (child.connected) child.send({ sql, values } satisfies Question);
      });
      if ('rows' in answer) return answer.rows;
      throw new StoreError('failed', answer.error);
    },
    end: async () => {
      child.ref();
      if (child.connected) child.disconnect();
      await ended;
    },
    destroy: () => void child.kill('SIGKILL'),
  };
}
