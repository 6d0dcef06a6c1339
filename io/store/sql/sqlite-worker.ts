// The thread in which SQLite runs, so that no fsync ever blocks the event loop.
// Invariant: one answer per request, in the order of the requests; so neither carries a number.

import { parentPort, workerData } from 'node:worker_threads';
import type { StoreFault } from '../store.ts';
import { SqliteDatabase } from './sqlite-database.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import { explainSqlite } from './sqlite-remedies.ts';

/** What the thread is started with. */
export interface WorkerStart {
  readonly file: string;
  readonly options: SqliteOptions;
}

type Method = 'commit' | 'load' | 'select' | 'after' | 'read' | 'meta' | 'check' | 'close';

/** A method of the database, followed by its arguments. */
export type Request = { [M in Method]: readonly [M, ...Parameters<SqliteDatabase[M]>] }[Method];

/** A request that failed; every other answer is the bare value, null for none. */
export interface Failure {
  readonly fault: StoreFault;
  readonly detail: string;
}

/** The first message is the `SqliteInfo` of the opened database, or a `Failure`. */
function main(port: NonNullable<typeof parentPort>): void {
  const { file, options } = workerData as WorkerStart;
  let database: SqliteDatabase;
  try {
    database = new SqliteDatabase(file, options);
  } catch (error) {
    port.postMessage(failureOf(error));
    return;
  }
  port.postMessage(database.info);
  port.on('message', (request: Request) => {
    port.postMessage(answer(database, request));
    if (request[0] === 'close') port.close();
    else if (request[0] === 'commit') database.checkpointWhenDue();
  });
}

function answer(database: SqliteDatabase, [method, ...args]: Request): unknown {
  try {
    return Reflect.apply(database[method], database, args) ?? null;
  } catch (error) {
    return failureOf(error);
  }
}

function failureOf(error: unknown): Failure {
  const { fault, detail } = explainSqlite((workerData as WorkerStart).file, error);
  return { fault, detail };
}

if (parentPort !== null) main(parentPort);
