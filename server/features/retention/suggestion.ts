// The retention that `akamu config check` suggests.
// Invariant: it creates no database, and stays silent if it cannot read one.

import type { ConfigError } from '../../config/error.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { peek } from '../ca/stored.ts';
import { isWorthPruning } from './queries.ts';

export async function suggestRetention(loaded: LoadedConfig): Promise<readonly ConfigError[]> {
  const { config, file = 'the built-in defaults' } = loaded;
  if (config.server.certificateRetentionDays !== undefined) return [];
  const reading = peek(config.database, (reader) => isWorthPruning(reader, Date.now()));
  const isSuggested = await reading.catch(() => false);
  const message = 'expired certificates are piling up in the database';
  const fix = 'set certificate_retention_days; see: akamu cert prune --dry-run';
  return isSuggested ? [{ file, line: 0, column: 0, message, fix, excerpt: [] }] : [];
}
