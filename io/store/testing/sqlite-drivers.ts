// Which SQLite drivers the tests can use on this Node.js.

import { loadDriver, SQLITE_DRIVERS, type SqliteDriver } from '../sql/sqlite-driver.ts';

/** In order of preference. sqlite-driver.test.ts fails if one is missing that should be here. */
export const LOADED_DRIVERS: readonly SqliteDriver[] = SQLITE_DRIVERS.filter(
  (name) => typeof loadDriver(name) !== 'string',
);
