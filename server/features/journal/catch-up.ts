// Brings a newly opened database up to date with the journals on its host.
// Invariant: a journal is continued only if it is intact and has seen the database's last commit.

import { randomBytes } from 'node:crypto';
import { type Explained, explanationText } from '../../../core/lib/explanation.ts';
import type { Log } from '../../../io/log.ts';
import type { Config } from '../../config/config.ts';
import { type Header, hasReached } from '../../node/journal/lines.ts';
import type { Location } from '../../node/journal/sources.ts';
import type { StampedStore } from '../../node/journal/stamped-store.ts';
import type { JournalWriter } from '../../node/journal/writer.ts';
import type { HeldJournals } from './held.ts';
import { findJournals, type History, type Journals, readHeld, readHistory } from './history.ts';
import { recover, takeNewOrigin } from './recovery.ts';
import type { RowCheck } from './row-check.ts';

/** What opening a database has found. */
export type Opened =
  | { readonly kind: 'current'; readonly journals: Journals }
  | {
      readonly kind: 'replayed';
      readonly journals: Journals;
      readonly history?: History;
      readonly reapplied?: string;
    }
  | { readonly kind: 'unreadable'; readonly reason: string };

interface Parts {
  readonly config: Config;
  readonly log: Log;
  readonly held: HeldJournals;
  readonly rows: RowCheck;
  /** That of the previous connection, if there was one. */
  readonly writer: JournalWriter | undefined;
}

/** Replays what the database needs, and holds what it may need. */
export async function catchUp(
  { config, log, held, rows, writer }: Parts,
  store: StampedStore,
  wasInUse: boolean,
): Promise<Opened> {
  const warn = (warning: Explained): void => log.warn('node', explanationText(warning));
  const journals = (await findJournals(config, store, warn, writer?.memory))!;
  held.replace(await readHeld(config, store, warn, journals));
  const isCurrent =
    !wasInUse && writer?.error === undefined && (await isOrdinaryStart(store, journals));
  if (!wasInUse && writer?.error === undefined) await rows.repair(store, journals.replay);
  const history = isCurrent ? undefined : await readHistory(config, store, warn, journals);
  const replayed = history && (await recover(config, store, history, wasInUse, log));
  if (journals.isMissing && !replayed) await takeNewOrigin(store);
  if (journals.error !== undefined) {
    // A new journal would cut the database off from the one that cannot be read.
    if (journals.isMissing || !journals.continued) throw new Error(journals.error);
    warn(`cannot read a journal that may be another node's: ${journals.error}`);
  }
  return isCurrent ? { kind: 'current', journals } : { kind: 'replayed', journals, ...replayed };
}

/** Whether there is one intact journal, which has seen the database's last commit. */
async function isOrdinaryStart(store: StampedStore, journals: Journals): Promise<boolean> {
  const { continued, replay, newer, marker, missingSinceMs } = journals;
  if (continued?.header === undefined || replay.length > 1 || newer.length > 0) return false;
  if (marker || missingSinceMs !== undefined) return false;
  const { stamp, isComplete, damagedLines } = continued.summary;
  const isSame = hasReached(store.stamp, stamp) && hasReached(stamp, store.stamp);
  // A release without a journal, up to 0.5, may have been the last to use the database.
  const isLastBoot = stamp?.boot === (await store.meta()).get('boot');
  return isSame && isLastBoot && isComplete && damagedLines === 0;
}

export function headerFor(
  { owner }: Location,
  caKeyIds: readonly string[],
  journals: Journals,
): Header {
  const { continued, replay, ancestry } = journals;
  const earlier = replay.flatMap(({ header }) => header?.caKeyIds ?? []);
  return {
    id: continued?.journal ?? randomBytes(8).toString('hex'),
    owner,
    caKeyIds: [...new Set([...earlier, ...caKeyIds])],
    ...ancestry,
    lost: continued?.header?.lost ?? [],
  };
}
