// Scans the database for unlogged certificates: those from before the log was enabled, or that
// arrived while it was not running. The first scan compares all certificates with the log's index
// rows, in serial order. After that, the node periodically saves its backlog with the matching
// version vector. Any newer certificate has a dot that the vector does not cover, so the next
// startup scans only those dots.
// Invariant: the scan reads one page at a time and pauses while the backlog is full. A saved
// backlog accounts for every certificate that its vector covers.

import type { Fields, StoredRecord } from '../../crdt/record.ts';
import { storedVector, vectorOf } from '../../crdt/replica.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Page } from '../../runtime/module.ts';
import type { Transaction as RuntimeTransaction } from '../../runtime/transaction.ts';
import { isImported } from '../ca/imported.ts';
import type { Context, Transaction, WithLog } from './app.ts';
import { FORMAT } from './format.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import { logOf } from './replica.ts';
import { indexKey, knownKey } from './rows.ts';

/** The saved backlog. It is stored, so its fields keep their names. */
type Known = {
  /** The version vector. */
  readonly seen: { readonly [origin: string]: number };
  /** The serial numbers that were not logged yet. */
  readonly lacking: readonly string[];
  /** When the last full scan ran, Unix ms. */
  readonly walkedMs: number;
};

/** A record may hold only the order that replaces its certificate, or one issued elsewhere. */
export function needsEntry(fields: Fields): boolean {
  return fields['made'] !== undefined && !isImported({ fields });
}

/** Saves the backlog if it is complete, small, and was not saved recently. */
export function saveBacklog(tx: Transaction, log: IssuanceLog): void {
  const { backlog, policy, walkedMs } = log;
  const isKnown = log.scannedTo === undefined && log.news.length === 0 && !backlog.isIncomplete;
  if (!isKnown || backlog.size > FORMAT.tileWidth || tx.now.monoMs < log.noteMonoMs) return;
  const seen = Object.fromEntries(vectorOf(tx.replica));
  tx.write(knownKey(policy.id), {
    seen,
    lacking: backlog.first(backlog.size),
    walkedMs,
  } satisfies Known);
  log.noteMonoMs = tx.now.monoMs + LOG_LIMITS.logNoteMs;
}

/** Resumes from the saved backlog (`fields`) at startup. */
export function resumeBacklog(tx: Transaction, log: IssuanceLog, fields: Fields | undefined): void {
  const { seen, lacking, walkedMs } = (fields ?? { walkedMs: 0 }) as Known;
  const agoMs = tx.now.wallMs - walkedMs;
  if (agoMs < 0 || agoMs > LOG_LIMITS.logWalkMs || !log.backlog.takeIncomplete()) return;
  log.walkedMs = walkedMs;
  for (const serial of lacking) log.enqueue(serial, tx.now.monoMs);
  log.news = [...storedVector(tx.replica)].flatMap(([origin, seq]) => {
    const afterSeq = seen[origin] ?? 0;
    return seq > afterSeq ? [{ origin, afterSeq, limit: LIMITS.selectionPage }] : [];
  });
}

/** Starts the scan job; undefined if no scan is needed or one is already running. */
export function beginScan(log: IssuanceLog, cursor: Page): (Page & { job: string }) | undefined {
  if (log.scannedTo !== undefined) return undefined;
  if (log.backlog.takeIncomplete()) log.news = [];
  else if (log.news.length === 0) return undefined;
  log.scannedTo = '';
  return { ...cursor, job: 'log-walk', afterId: '' };
}

/** Scans one page. Returns the next one, if any. */
export function scan(tx: Transaction, log: IssuanceLog, cursor: Page): Page | undefined {
  // This scan was started for a log that has since been disabled.
  if (log.scannedTo !== cursor.afterId) return undefined;
  const isOfNews = log.news.length > 0;
  log.scannedTo = isOfNews ? scanNewWrites(tx, log) : scanCertificates(tx, log, cursor.afterId);
  if (log.scannedTo !== undefined) return { ...cursor, afterId: log.scannedTo };
  if (!isOfNews) log.walkedMs = cursor.nowMs;
  saveBacklog(tx, log);
  return undefined;
}

/** The certificates that no scan needs to find: logged and imported ones, or all if there is no log. */
export function onlyLogged(
  tx: RuntimeTransaction<WithLog>,
  certificates: readonly StoredRecord[],
): readonly StoredRecord[] {
  const { log } = tx.policy;
  if (log === undefined) return certificates;
  const entries = tx.records(certificates.map(({ id }) => indexKey(log.id, id)));
  return certificates.filter((record, at) => entries[at] !== undefined || isImported(record));
}

/** Lets this node write briefly without the writer lease, whose holder lacks these certificates. */
export function logOverdue(node: Context, certificates: readonly StoredRecord[]): void {
  const log = logOf(node)?.log;
  if (log === undefined) return;
  // The first attempt is usually outvoted.
  log.overdueUntilMonoMs = node.now.monoMs + 3 * LOG_LIMITS.logRetryMs;
  log.writeMonoMs = node.now.monoMs;
  for (const { id } of certificates) log.enqueue(id, node.now.monoMs);
}

/** Scans a page of one origin's new writes. Returns the next cursor; undefined at the end. */
function scanNewWrites(tx: Transaction, log: IssuanceLog): string | undefined {
  const [range, ...rest] = log.news;
  const [rows] = tx.ranges([range!]);
  for (const { kind, id, fields } of rows!) {
    if (kind === 'certificate' && needsEntry(fields)) log.enqueue(id, tx.now.monoMs);
  }
  const afterSeq = rows!.at(-1)?.dot.seq;
  log.news =
    rows!.length < LIMITS.selectionPage ? rest : [{ ...range!, afterSeq: afterSeq! }, ...rest];
  const [next] = log.news;
  return next && `${next.origin} ${next.afterSeq}`;
}

/** Scans a page of certificates after this serial. Returns the next cursor, if any. */
function scanCertificates(tx: Transaction, log: IssuanceLog, afterId: string): string | undefined {
  const { id } = log.policy;
  const selections = [
    { kind: 'certificate', ...(afterId !== '' && { afterId }), limit: LIMITS.selectionPage },
    { kind: 'log.place', afterId: indexKey(id, afterId).id, limit: LIMITS.selectionPage },
  ] as const;
  tx.need([], selections);
  const [certificates, all] = selections.map((selection) => tx.select(selection));
  const prefix = indexKey(id, '').id;
  const indexRows = all!.filter((row) => row.id.startsWith(prefix));
  const known = new Set(indexRows.map((row) => row.id.slice(prefix.length)));
  // A full page says nothing about later rows, so stop where the first full page ends.
  const ends = [
    ...(certificates!.length === LIMITS.selectionPage ? [certificates!.at(-1)!.id] : []),
    ...(indexRows.length === LIMITS.selectionPage
      ? [indexRows.at(-1)!.id.slice(prefix.length)]
      : []),
  ];
  const [end] = ends.sort();
  const page = certificates!.filter(({ id }) => end === undefined || id <= end);
  for (const { id: serial, fields } of page) {
    if (!known.has(serial) && needsEntry(fields)) log.enqueue(serial, tx.now.monoMs);
  }
  const isLast =
    page.length === certificates!.length && certificates!.length < LIMITS.selectionPage;
  return isLast ? undefined : end!;
}
