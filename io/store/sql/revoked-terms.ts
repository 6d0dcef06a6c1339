// Restores missing `revoked` search terms whenever a database is opened. CRLs find their entries by these
// terms, and the scrub checks only records, so a lost term would otherwise hide a revocation permanently.
// While the database is open, a term commits together with its record. While it is closed, any program
// may change it, so no earlier check can be trusted.

import { MIGRATION_MS } from './session.ts';
import type { Dialect } from './views.ts';

const IS_REVOKED = "kind = 'certificate' AND state = 'revoked'";
/** In the order of the file. The index's own order jumps around in it, which is slower. */
const BY_ROWID = `rowid IN (SELECT rowid FROM records INDEXED BY records_by_state WHERE ${IS_REVOKED})`;

const terms = (
  hint = '',
  condition = IS_REVOKED,
): string => `search_terms SELECT 'revoked', expires_ms, id FROM records ${hint}
  WHERE ${condition} AND expires_ms BETWEEN 0 AND ${Number.MAX_SAFE_INTEGER}`;

/** With many revocations, this can take longer than an ordinary statement may. */
export const RESTORE_REVOKED_TERMS: { readonly [D in Dialect]: string } = {
  sqlite: `INSERT OR IGNORE INTO ${terms('NOT INDEXED', BY_ROWID)}`,
  postgres: `BEGIN; SET LOCAL statement_timeout = ${MIGRATION_MS};
    INSERT INTO ${terms()} ON CONFLICT DO NOTHING; COMMIT`,
  mariadb: `SET STATEMENT max_statement_time = ${MIGRATION_MS / 1000} FOR
    INSERT IGNORE INTO ${terms('FORCE INDEX (records_by_state)')}`,
};
