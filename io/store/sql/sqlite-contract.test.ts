// The store contract for SQLite, without the cost of threads. sqlite.slow.test.ts uses real ones.

import { EventEmitter } from 'node:events';
import { join } from 'node:path';
import threads from 'node:worker_threads';
import { SCHEMA } from '../../../core/modules.ts';
import { withStub } from '../../testing/builtin-stub.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { storeContract } from '../testing/store.contract.ts';
import { openSqlite } from './sqlite.ts';
import { SqliteDatabase } from './sqlite-database.ts';
import type { Request, WorkerStart } from './sqlite-worker.ts';

class InlineWorker extends EventEmitter {
  readonly #database: SqliteDatabase;

  constructor(_: URL, { workerData }: { workerData: WorkerStart }) {
    super();
    this.#database = new SqliteDatabase(workerData.file, workerData.options);
    setImmediate(() => this.emit('message', this.#database.info));
  }

  postMessage([method, ...args]: Request): void {
    const answer = Reflect.apply(this.#database[method], this.#database, args);
    setImmediate(() => this.emit('message', answer));
    if (method === 'close') setImmediate(() => this.emit('exit'));
  }
}

storeContract('SQLite in this thread', async () => {
  const file = join(tempDir(), 'akamu.db');
  const open = (): ReturnType<typeof openSqlite> =>
    new Promise((resolve) =>
      withStub(threads, 'Worker', InlineWorker as never, () => resolve(openSqlite(SCHEMA, file))),
    );
  return { open, dispose: async () => {} };
});
