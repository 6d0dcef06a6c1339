// The worker thread in which sqlite-backup.ts copies a database, since that one statement blocks.

import { isMainThread, workerData } from 'node:worker_threads';
import { errorMessage } from '../../../core/lib/errors.ts';
import { connectSqlite } from './sqlite-driver.ts';

try {
  if (!isMainThread) {
    const { from, to, busyMs }: { from: string; to: string; busyMs: number } = workerData;
    using database = connectSqlite(from, busyMs);
    database.exec(`VACUUM INTO '${to.replaceAll("'", "''")}'`);
  }
} catch (error) {
  // A driver's own error class would lose its message between threads.
  throw new Error(errorMessage(error));
}
