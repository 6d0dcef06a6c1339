// The worker thread that runs SQLite, so that fsync never blocks the event loop.
// Invariant: one response per request, in request order, so messages need no ids.

import { parentPort, workerData } from 'node:worker_threads';
import type { Explained } from '../../../core/lib/explanation.ts';
import type { StoreErrorKind } from '../store.ts';
import { SqliteDatabase } from './sqlite-database.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import { explainSqlite } from './sqlite-remedies.ts';

/** The worker's startup data. */
export interface WorkerStart {
  readonly file: string;
  readonly options: SqliteOptions;
}

type Method = Exclude<keyof SqliteDatabase, 'info'>;

/** A method of the database, followed by its arguments. */
export type Request = { [M in Method]: readonly [M, ...Parameters<SqliteDatabase[M]>] }[Method];

/** The response to a failed request. Any other response is the bare value, or null for none. */
export interface WorkerFailure {
  readonly fault: StoreErrorKind;
  readonly detail: Explained;
}

/** The first message is the `SqliteInfo` of the opened database, or a `WorkerFailure`. */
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

function failureOf(error: unknown): WorkerFailure {
  const { fault, detail } = explainSqlite((workerData as WorkerStart).file, error);
  return { fault, detail };
}

if (parentPort !== null) main(parentPort);
