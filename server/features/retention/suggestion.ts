// The retention that `akamu config check` suggests.
// Invariant: it creates no database, and stays silent if it cannot read one.

import { existsSync } from 'node:fs';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { ConfigError } from '../../config/error.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { openReader } from '../../node/store.ts';
import { isWorthPruning } from './queries.ts';

export async function suggestRetention(loaded: LoadedConfig): Promise<readonly ConfigError[]> {
  const { config, file = 'the built-in defaults' } = loaded;
  const target = parseDatabaseUrl(config.database.url);
  const hasRunHere = existsSync(target?.kind === 'sqlite' ? target.path : config.ca[0]!.certFile);
  if (config.server.certificateRetentionDays !== undefined || !hasRunHere) return [];
  const reader = openReader(config.database);
  const isSuggested = await isWorthPruning(reader, Date.now()).catch(() => false);
  await reader.close();
  const message = 'expired certificates are piling up in the database';
  const fix = 'set certificate_retention_days; see: akamu cert prune --dry-run';
  return isSuggested ? [{ file, line: 0, column: 0, message, fix, excerpt: [] }] : [];
}
