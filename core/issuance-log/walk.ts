// Finds certificates that the log lacks in the database: those from before the log was switched on,
// or that came while this node was not there. The first time all are looked through, side by side with
// their places in the log, by serial. From then on the node notes now and then what the log lacks, and the
// version vector that goes with it. A certificate that is new since then has an event which that vector does
// not cover, so the next start looks through such events alone.
// Invariant: a page at a time, and none while there is no room for it; what is noted speaks for all
// certificates that the vector covers.

import type { Transaction } from '../contract/akamu.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Fields } from '../crdt/record.ts';
import { storedVector, vectorOf } from '../crdt/replica.ts';
import type { Page } from '../runtime/module.ts';
import { FORMAT } from './format.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { knownKey, placeKey } from './rows.ts';

const limit = LIMITS.selectionPage;

/** The row of what is known. */
type Known = {
  /** The version vector. */
  readonly seen: { readonly [origin: string]: number };
  /** Serial numbers that the log lacked. */
  readonly lacking: readonly string[];
  /** When all certificates were looked through, Unix ms. */
  readonly walkedMs: number;
};

/** Notes what the log lacks, if that is known and not much, and was not noted lately. */
export function noteKnown(tx: Transaction, log: IssuanceLog): void {
  const { backlog, policy, walkedMs } = log;
  const isKnown = log.walkedTo === undefined && log.news.length === 0 && !backlog.isIncomplete;
  if (!isKnown || backlog.size > FORMAT.tileWidth || tx.now.monoMs < log.noteMonoMs) return;
  const seen = Object.fromEntries(vectorOf(tx.replica));
  const { kind, id } = knownKey(policy.id);
  tx.create(kind, id, { seen, lacking: backlog.first(backlog.size), walkedMs } satisfies Known);
  log.noteMonoMs = tx.now.monoMs + LIMITS.logNoteMs;
}

/** After a start: `fields` are what was noted last. */
export function goOnFrom(tx: Transaction, log: IssuanceLog, fields: Fields | undefined): void {
  const { seen, lacking, walkedMs } = (fields ?? { walkedMs: 0 }) as Known;
  const agoMs = tx.now.wallMs - walkedMs;
  if (agoMs < 0 || agoMs > LIMITS.logWalkMs || !log.backlog.takeIncomplete()) return;
  log.walkedMs = walkedMs;
  for (const serial of lacking) log.lacks(serial, tx.now.monoMs);
  log.news = [...storedVector(tx.replica)].flatMap(([origin, seq]) => {
    const afterSeq = seen[origin] ?? 0;
    return seq > afterSeq ? [{ origin, afterSeq, limit }] : [];
  });
}

/** The chore that looks for what the log may lack; undefined when all is known, or one is under way. */
export function beginWalk(log: IssuanceLog, chore: Page): (Page & { job: string }) | undefined {
  if (log.walkedTo !== undefined) return undefined;
  if (log.backlog.takeIncomplete()) log.news = [];
  else if (log.news.length === 0) return undefined;
  log.walkedTo = '';
  return { ...chore, job: 'log-walk', afterId: '' };
}

/** Looks at one page. Returns the chore for the next one. */
export function walk(tx: Transaction, log: IssuanceLog, chore: Page): Page | undefined {
  // Begun for a log that was switched off meanwhile.
  if (log.walkedTo !== chore.afterId) return undefined;
  const isOfNews = log.news.length > 0;
  log.walkedTo = isOfNews ? lookAtNews(tx, log) : lookAtAll(tx, log, chore.afterId);
  if (log.walkedTo !== undefined) return { ...chore, afterId: log.walkedTo };
  if (!isOfNews) log.walkedMs = chore.nowMs;
  noteKnown(tx, log);
  return undefined;
}

/** Of one origin what is new. Returns what is next; undefined: nothing. */
function lookAtNews(tx: Transaction, log: IssuanceLog): string | undefined {
  const [range, ...rest] = log.news;
  const [rows] = tx.ranges([range!]);
  for (const { kind, id, fields } of rows!) {
    if (kind === 'certificate' && fields['made'] !== undefined) log.lacks(id, tx.now.monoMs);
  }
  const afterSeq = rows!.at(-1)?.dot.seq;
  log.news = rows!.length < limit ? rest : [{ ...range!, afterSeq: afterSeq! }, ...rest];
  const [next] = log.news;
  return next && `${next.origin} ${next.afterSeq}`;
}

/** Of all certificates those after this serial number. Returns up to where; undefined: to the end. */
function lookAtAll(tx: Transaction, log: IssuanceLog, afterId: string): string | undefined {
  const { id } = log.policy;
  const selections = [
    { kind: 'certificate', ...(afterId !== '' && { afterId }), limit },
    { kind: 'log.place', afterId: placeKey(id, afterId).id, limit },
  ] as const;
  tx.need([], selections);
  const [certificates, all] = selections.map((selection) => tx.select(selection));
  const prefix = placeKey(id, '').id;
  const places = all!.filter((place) => place.id.startsWith(prefix));
  const known = new Set(places.map((place) => place.id.slice(prefix.length)));
  // Of what comes after its last row a full page says nothing: the one that ends first ends both.
  const ends = [
    ...(certificates!.length === limit ? [certificates!.at(-1)!.id] : []),
    ...(places.length === limit ? [places.at(-1)!.id.slice(prefix.length)] : []),
  ];
  const [end] = ends.sort();
  const page = certificates!.filter(({ id }) => end === undefined || id <= end);
  for (const { id: serial, fields } of page) {
    if (!known.has(serial) && fields['made'] !== undefined) log.lacks(serial, tx.now.monoMs);
  }
  const isLast = page.length === certificates!.length && certificates!.length < limit;
  return isLast ? undefined : end!;
}
