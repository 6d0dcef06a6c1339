// Finds the other certificates of a certificate's holder, which keep working when it is revoked.
// Invariant: operators may revoke whatever this lists, so sharing a name is never enough. A certificate
// has the same holder, or `akamu cert renew` links the two.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { holderOf } from '../../../../core/features/acme/records/certificate-holder.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec, issuedMsOf } from '../../../../core/features/acme/records/records.ts';
import {
  acceptedKeys,
  type HolderIdentity,
  identifyHolder,
  isOperatorManaged,
  isSameHolder,
  offeredKeys,
  predecessorsOf,
  serialKey,
} from '../../../../core/features/acme/records/same-holder.ts';
import {
  successorTerm,
  TERMS,
  termOf,
} from '../../../../core/features/acme/records/search-terms.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { primaryNames } from '../../../../core/lib/names/imported-names.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { hasTerm, loadRecords, oneOf, paddedChunks, type Sql } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { SAME_HOLDER } from '../api/schemas/certificates.ts';
import { findCertificates, REVOKED } from './certificates.ts';
import { LACKS_SUCCESSOR_TERMS } from './holder-renewals.ts';

export type SameHolder = Infer<typeof SAME_HOLDER>;

const MAX_LISTED = 50;

/** Lists only certificates of `cas` that are neither expired nor revoked. */
export async function findSameHolder(
  reader: Reader,
  record: StoredRecord,
  nowMs: number,
  cas?: readonly string[],
): Promise<SameHolder> {
  const own = certificateSpec(record);
  // Akamu's other certificates for the same names belong to its other nodes.
  if (own.account === SERVER) return { items: [], isCapped: false };
  const holder = identifyHolder(own);
  const line = [...predecessorsOf(own), record.id];
  const isMatch = (other: StoredRecord): boolean => {
    if (other.id === record.id || CERTIFICATE.read(other, 'status') !== 'valid') return false;
    const spec = certificateSpec(other);
    if (spec.notAfterMs <= nowMs || !isWithin(cas, spec.ca)) return false;
    const isLinked = [other.id, ...predecessorsOf(spec)].some((serial) => line.includes(serial));
    return isLinked || isSameHolder(holder, identifyHolder(spec));
  };
  const found: StoredRecord[] = [];
  for (const serials of paddedChunks(await findCandidates(reader, holder, line, nowMs))) {
    const records = await loadRecords(reader, CERTIFICATE.name, serials);
    found.push(...[...records.values()].filter(isMatch));
    if (found.length > MAX_LISTED) break;
  }
  const items = found
    .sort((a, b) => issuedMsOf(a) - issuedMsOf(b))
    .slice(0, MAX_LISTED)
    .map((other) => ({
      serial: other.id,
      notAfterMs: certificateSpec(other).notAfterMs,
      isNewer: issuedMsOf(other) > issuedMsOf(record),
    }));
  const isCapped = found.length > MAX_LISTED;
  if (isCapped || !isOperatorManaged(own.account)) return { items, isCapped };
  const sharedName = await findSharedName(reader, record, found, nowMs, cas);
  return { items, isCapped, ...(sharedName && { sharedName }) };
}

/**
 * The common name, if a certificate other than the listed ones has it. That may be the same person's,
 * because a renewal before 0.7 could change the subject, and recorded no predecessor.
 */
async function findSharedName(
  reader: Reader,
  record: StoredRecord,
  listed: readonly StoredRecord[],
  nowMs: number,
  cas: readonly string[] | undefined,
): Promise<string | undefined> {
  const exactName = holderOf(certificateSpec(record).der).commonNames.at(-1);
  if (exactName === undefined) return undefined;
  const known = new Set([record, ...listed].map(({ id }) => id));
  const search = {
    exactName,
    cas,
    state: 'valid',
    source: 'users',
    limit: 2 * MAX_LISTED,
  } as const;
  const { items } = await findCertificates(reader, search, nowMs);
  return items.some(({ serial }) => !known.has(serial)) ? exactName : undefined;
}

async function findCandidates(
  reader: Reader,
  holder: HolderIdentity,
  line: readonly string[],
  nowMs: number,
): Promise<readonly string[]> {
  // The holder's certificates all have the same names, so one name finds them.
  const names = primaryNames(holder.names).slice(0, 1);
  const keys = [
    ...line.map(serialKey),
    ...acceptedKeys(holder, names),
    ...offeredKeys(holder, names),
  ];
  const conditions = [
    oneOf('t.term', keys.map(successorTerm)),
    ...names.map(({ value }) => byName(holder, termOf(TERMS.name, value))),
  ];
  const serials = new Set(line);
  for (const { sql, values } of conditions) {
    const select = `SELECT id FROM search_terms t WHERE ${sql} AND at_ms > ? AND NOT ${REVOKED}`;
    for (const [id] of await reader.rows(select, [...values, nowMs])) serials.add(String(id));
  }
  return [...serials];
}

/** The condition for the candidates that the holder's keys do not find. */
function byName({ account, subject }: HolderIdentity, term: string): Sql {
  if (isOperatorManaged(account)) {
    // A host may have an imported certificate without SANs, which offers other keys.
    return {
      sql: `t.term = ? AND ${subject === '' ? 'TRUE' : LACKS_SUCCESSOR_TERMS}`,
      values: [term],
    };
  }
  const sql = `t.term = ? AND (${hasTerm('?')} OR ${hasTerm('?')})`;
  return { sql, values: [term, TERMS.account + account, TERMS.account + IMPORTED] };
}
