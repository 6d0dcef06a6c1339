// Selects the certificates whose chain no longer verifies.
// Invariant: the SQL agrees with `standingOf`, and reads no record while every issuer is trusted.

import { MAX_TIMESTAMP_MS, timestampBound } from '../../../../core/crdt/hlc.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { type IssuerStanding, isBroken } from '../../../../core/features/ca/standing.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { Sql } from '../../../api/find.ts';
import { DIALECTS } from './renewals.ts';

type Issuers = readonly IssuerStanding[];

/** The timestamp of a certificate's record; NULL for a damaged row. */
const ISSUED = {
  sqlite: `CASE WHEN json_valid(r.fields) THEN json_extract(r.fields, '$.made.at') END`,
  postgres: `(akamu_json(r.fields) #>> '{made,at}') COLLATE "C"`,
  mariadb: `JSON_VALUE(r.fields, '$.made.at')`,
};

const NEVER: Sql = { sql: '(1 = 0)', values: [] };

/** The issuers with a chain that no longer verifies, each with only the periods of such chains. */
export function brokenIssuers(issuers: Issuers, nowMs: number): Issuers {
  return issuers.flatMap(({ id, untrusted }) => {
    const broken = untrusted.filter((period) => isBroken(period, nowMs));
    return broken.length > 0 ? { id, untrusted: broken } : [];
  });
}

/** The condition that the certificate with the serial number `t.id` has an untrusted chain. */
export function hasUntrustedChain(reader: Reader, issuers: Issuers, nowMs: number): Sql {
  const untrusted = inPeriods(reader, issuers, nowMs);
  if (untrusted === NEVER) return NEVER;
  // A scalar subquery is evaluated for each row, where EXISTS might scan every certificate.
  const sql = `((SELECT count(*) FROM records r
    WHERE r.kind = 'certificate' AND r.id = t.id AND ${untrusted.sql}) > 0)`;
  return { sql, values: untrusted.values };
}

/** Counts the untrusted certificates, except Akamu's own and those that were untrusted `before`. */
export async function countUntrusted(
  reader: Reader,
  issuers: Issuers,
  nowMs: number,
  before: Issuers = [],
): Promise<number> {
  const untrusted = inPeriods(reader, issuers, nowMs);
  if (untrusted === NEVER) return 0;
  const excluded = inPeriods(reader, before, nowMs);
  const sql = `SELECT count(*) FROM records r WHERE kind = 'certificate' AND expires_ms > ?
    AND state <> 'revoked' AND owner <> '${SERVER}' AND ${untrusted.sql} AND NOT ${excluded.sql}`;
  const [row] = await reader.rows(sql, [nowMs, ...untrusted.values, ...excluded.values]);
  return Number(row?.[0]);
}

function inPeriods({ dialect }: Reader, issuers: Issuers, nowMs: number): Sql {
  const issued = ISSUED[dialect];
  const periods = brokenIssuers(issuers, nowMs).flatMap(({ id, untrusted }) => {
    return untrusted.map(({ fromMs, untilMs = MAX_TIMESTAMP_MS }) => {
      return [id, fromMs, untilMs, timestampBound(fromMs), timestampBound(untilMs)];
    });
  });
  if (periods.length === 0) return NEVER;
  const { ca, notBeforeMs, integer } = DIALECTS[dialect];
  const began = `CAST(${notBeforeMs} AS ${integer})`;
  const condition = `${ca} = ? AND CASE WHEN r.owner = '${IMPORTED}'
    THEN ${began} >= ? AND ${began} < ? ELSE ${issued} >= ? AND ${issued} < ? END`;
  const conditions = periods.map(() => condition);
  return { sql: `(${conditions.join(' OR ')})`, values: periods.flat() };
}
