// Finds the certificates whose renewal is overdue, and those that recently expired without one.
// Invariant: findings, statistics and searches all use this file, so each count matches its list.
// Never here: what counts as a renewal (renewals.ts).

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { workloadOf } from '../../../../core/features/acme/records/enrolled.ts';
import { ACCOUNT } from '../../../../core/features/acme/records/kinds.ts';
import {
  certificateSpec,
  issuedMsOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import { isOperatorManaged } from '../../../../core/features/acme/records/same-holder.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { canceledMsOf } from '../../../../core/features/acme/star/auto-renewal.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { LONG_LIST, loadRecords, type Position } from '../../../api/find.ts';
import type { Named } from './names.ts';
import { affectedByExpiries, DIALECTS, namedAs, Renewals } from './renewals.ts';
import { MISSED_DAYS, type RenewalState } from './states.ts';

export interface Unrenewed extends Named {
  readonly serial: string;
  readonly ca: string;
  readonly issuedMs: number;
  readonly notAfterMs: number;
  readonly renewal: RenewalState;
  /** When it became overdue, or expired. */
  readonly sinceMs: number;
  /** False if no client or operator is expected to renew it. */
  readonly needsRenewal: boolean;
  /** When its STAR order ends. Infinity if it has none. */
  readonly orderEndMs: number;
}

/** A certificate that will be overdue from `overdueMs` on, unless it has been renewed. */
interface Candidate {
  readonly serial: string;
  readonly overdueMs: number;
  readonly notAfterMs: number;
}

/** The result of a search, and what it takes to bring that up to date. */
export interface UnrenewedScan {
  readonly asOfMs: number;
  readonly found: readonly Unrenewed[];
  /** Those that had not expired by `asOfMs`. */
  readonly candidates: readonly Candidate[];
}

const NO_SCAN: UnrenewedScan = { asOfMs: -Infinity, found: [], candidates: [] };

/** Clients renew in the last third of a lifetime, so one that has not by the last sixth is broken. */
const LIFETIME_DIVISOR = 6;
const MAX_OVERDUE_MS = 14 * DAY_MS;
/** Other searches get their turn between batches. */
const SCAN_BATCH = 2_000;

export async function findUnrenewed(reader: Reader, nowMs: number): Promise<readonly Unrenewed[]> {
  return (await scanUnrenewed(reader, nowMs)).found;
}

/**
 * Pass `previous` if no certificate, account or order has changed since. Then it reads only the
 * certificates that the time in between has affected.
 */
export async function scanUnrenewed(
  reader: Reader,
  nowMs: number,
  previous?: UnrenewedScan,
): Promise<UnrenewedScan> {
  const affected = previous && (await affectedByExpiries(reader, previous.asOfMs, nowMs));
  const known = previous && affected ? previous : NO_SCAN;
  const hasJustPassed = (atMs: number): boolean => known.asOfMs < atMs && atMs <= nowMs;
  const { afterMs } = expiryRange('missed', nowMs);
  const scannedToMs = Math.max(afterMs, known.asOfMs + MAX_OVERDUE_MS);
  const candidates = (await findCandidates(reader, scannedToMs, nowMs)).concat(known.candidates);
  const changed = [
    ...candidates.filter(({ serial, overdueMs }) => {
      return hasJustPassed(overdueMs) || (overdueMs <= nowMs && affected?.has(serial));
    }),
    ...known.found.filter(({ orderEndMs }) => hasJustPassed(orderEndMs)),
  ];
  const serials = new Set(changed.map(({ serial }) => serial));
  const found = known.found
    .filter(({ serial }) => !serials.has(serial))
    .concat(await unrenewedAmong(reader, [...serials], nowMs));
  return {
    asOfMs: nowMs,
    found: found.filter(({ notAfterMs }) => notAfterMs > afterMs),
    candidates: candidates.filter(({ notAfterMs }) => notAfterMs > nowMs),
  };
}

/** The certificates in one state that need an operator's attention. */
export function needingRenewal(
  found: readonly Unrenewed[],
  state: RenewalState,
): readonly Unrenewed[] {
  return found.filter(({ renewal, needsRenewal }) => needsRenewal && renewal === state);
}

/** A certificate in this state expires after `afterMs`, and no later than `untilMs`. */
export function expiryRange(state: RenewalState, nowMs: number) {
  return state === 'overdue'
    ? { afterMs: nowMs, untilMs: nowMs + MAX_OVERDUE_MS }
    : { afterMs: nowMs - MISSED_DAYS * DAY_MS, untilMs: nowMs };
}

/** Returns a filter for the batches of one search, which keeps the certificates in `state`. */
export async function renewalFilter(
  reader: Reader,
  state: RenewalState,
  nowMs: number,
  cas: readonly string[] | undefined,
) {
  const candidates = await findCandidates(reader, expiryRange(state, nowMs).afterMs, nowMs, cas);
  const due = new Set(
    candidates.filter(({ overdueMs }) => overdueMs <= nowMs).map(({ serial }) => serial),
  );
  return async <T extends Position>(batch: readonly T[]): Promise<readonly T[]> => {
    const serials = batch.map(({ id }) => id).filter((id) => due.has(id));
    const found = await unrenewedAmong(reader, serials, nowMs, cas);
    const kept = new Set(needingRenewal(found, state).map(({ serial }) => serial));
    return batch.filter(({ id }) => kept.has(id));
  };
}

function overdueFromMs(notBeforeMs: number, notAfterMs: number): number {
  const leftMs = Math.floor((notAfterMs - notBeforeMs) / LIFETIME_DIVISOR);
  return notAfterMs - Math.min(MAX_OVERDUE_MS, leftMs);
}

/**
 * The unrevoked certificates that expire after `afterMs`, and soon enough that they may be overdue.
 * Most short-lived ones have a successor with the same account and names, and are ruled out here
 * without loading their records.
 */
async function findCandidates(
  reader: Reader,
  afterMs: number,
  nowMs: number,
  cas?: readonly string[],
): Promise<readonly Candidate[]> {
  const dialect = DIALECTS[reader.dialect];
  const sql = `SELECT id, expires_ms, ${dialect.notBeforeMs}, owner, name
    FROM ${dialect.recordsByExpiry} WHERE kind = 'certificate' AND state <> 'revoked' AND expires_ms > ?
      AND expires_ms <= ? AND (expires_ms < ? OR id < ?)
    ORDER BY expires_ms DESC, id DESC LIMIT ${SCAN_BATCH}`;
  const candidates: Candidate[] = [];
  const latest = new Map<string, { readonly notBeforeMs: number; readonly notAfterMs: number }>();
  let cursor: Position = { atMs: nowMs + MAX_OVERDUE_MS + 1, id: '' };
  for (;;) {
    const rows = await reader.rows(sql, [afterMs, cursor.atMs, cursor.atMs, cursor.id]);
    for (const [id, notAfter, notBefore, account, names] of rows) {
      const notBeforeMs = Number(notBefore);
      const notAfterMs = Number(notAfter);
      cursor = { atMs: notAfterMs, id: String(id) };
      // The row is damaged.
      if (notBefore === null) continue;
      const key = `${account} ${names}`;
      const next = latest.get(key);
      if (next && next.notBeforeMs > notBeforeMs && next.notAfterMs > notAfterMs) continue;
      // These rows do not show whether a successor belongs to one of `cas`, or what its subject is.
      if (cas === undefined && !isOperatorManaged(String(account))) {
        latest.set(key, { notBeforeMs, notAfterMs });
      }
      const overdueMs = overdueFromMs(notBeforeMs, notAfterMs);
      candidates.push({ serial: cursor.id, overdueMs, notAfterMs });
    }
    if (rows.length < SCAN_BATCH) return candidates;
  }
}

async function unrenewedAmong(
  reader: Reader,
  candidates: readonly string[],
  nowMs: number,
  cas?: readonly string[],
): Promise<readonly Unrenewed[]> {
  const found: Unrenewed[] = [];
  const ofValid = new Renewals(reader, nowMs, cas);
  // Revoking a retired host's last certificate must not bring up the one before it.
  const ofExpired = new Renewals(reader, nowMs, cas, { countsRevoked: true });
  for (let at = 0; at < candidates.length; at += LONG_LIST) {
    const serials = candidates.slice(at, at + LONG_LIST);
    const records = await loadRecords(reader, 'certificate', serials);
    // Keeping the candidates' order, which is by expiry, makes the result cheap to sort.
    const ordered = serials
      .flatMap((serial) => records.get(serial) ?? [])
      // A job or a pod leaves its certificate to expire.
      .filter((record) => workloadOf(record) === undefined);
    const valid = ordered.filter((record) => certificateSpec(record).notAfterMs > nowMs);
    const expired = ordered.filter((record) => certificateSpec(record).notAfterMs <= nowMs);
    const left = [
      ...(await ofValid.notRenewedAmong(valid)),
      ...(await ofExpired.notRenewedAmong(expired)),
    ];
    found.push(...(await classify(reader, left, nowMs)));
  }
  return found;
}

async function classify(
  reader: Reader,
  records: readonly StoredRecord[],
  nowMs: number,
): Promise<readonly Unrenewed[]> {
  const accountIds = records.map((record) => certificateSpec(record).account);
  const orderIds = records.flatMap((record) => certificateSpec(record).renewalOf ?? []);
  const accounts = await loadRecords(reader, 'account', accountIds);
  const orders = await loadRecords(reader, 'order', orderIds);
  return records.map((record) => {
    const { account, ca, renewalOf, notBeforeMs, notAfterMs } = certificateSpec(record);
    const isExpired = notAfterMs <= nowMs;
    const orderEndMs = renewalOf === undefined ? Infinity : endMsOf(orders.get(renewalOf));
    const isLastOfOrder = orderEndMs <= Math.max(nowMs, notAfterMs);
    return {
      serial: record.id,
      ca,
      issuedMs: issuedMsOf(record),
      notAfterMs,
      renewal: isExpired ? 'missed' : 'overdue',
      sinceMs: isExpired ? notAfterMs : overdueFromMs(notBeforeMs, notAfterMs),
      // Akamu renews its own certificates, and leaves one behind when a node or a name is removed.
      needsRenewal: account !== SERVER && !isClosed(accounts.get(account)) && !isLastOfOrder,
      orderEndMs,
      ...namedAs(record),
    };
  });
}

/** A manually issued certificate has no account, and still needs renewing. */
function isClosed(account: StoredRecord | undefined): boolean {
  return account !== undefined && ACCOUNT.read(account, 'status') !== 'valid';
}

/** When a STAR order ends, or 0 if it is over. Its record is deleted some time after it ends. */
function endMsOf(order: StoredRecord | undefined): number {
  if (order === undefined || canceledMsOf(order) !== undefined) return 0;
  return orderSpec(order).autoRenewal?.endMs ?? 0;
}
