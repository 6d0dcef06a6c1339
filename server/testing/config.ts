// Reads configurations with the settings of all features, for tests. A server or command that is
// given such a configuration searches SQLite in the test's own process.

import { readSqliteInProcess } from '../../io/store/testing/in-process-reader.ts';
import type { Settings } from '../config/config.ts';
import { loadConfig as load } from '../config/load.ts';
import type { DatabaseConfig } from '../config/node/settings.ts';
import { readConfig as read } from '../config/read.ts';
import { loadSchema } from '../config/schema.ts';
// Tests compile against declaration files, which do not follow the features' lazy imports.
import type {} from '../features/acme/settings/server.ts';
import type {} from '../features/audit/settings.ts';
import type {} from '../features/retention/settings.ts';
import { FEATURES } from '../features.ts';

const IN_PROCESS_SEARCH: Settings = {
  complete: (config) => ({
    ...config,
    database: { ...config.database, readSqlite: readSqliteInProcess },
  }),
};

export const SCHEMA = await loadSchema([...FEATURES, { settings: async () => IN_PROCESS_SEARCH }]);

export const readConfig = read.bind(undefined, SCHEMA);
export const loadConfig = load.bind(undefined, SCHEMA);

export function databaseConfig(url: string): DatabaseConfig {
  return { url, maxConnections: 1, requireTls: false, readSqlite: readSqliteInProcess };
}
