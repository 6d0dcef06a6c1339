// An operator's request that the journal forget what a restored database lacks. `akamu journal forget`
// stores it in that database, and the node carries it out at its next start.
// Invariant: it applies only to the journal as the operator saw it, so a backup that holds a request
// cannot repeat it later. A CA revocation, and that an operator has existed, are never forgotten.

import { NO_EVENT, type RecordKey } from '../../../../core/crdt/record.ts';
import { flag, object, string, type TypeOf } from '../../../../core/crdt/shape.ts';
import { journalEvent } from '../../../../core/features/installation/events.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import {
  type JournalEntries,
  permanentPart,
  type Withdrawal,
} from '../../../../core/runtime/journal.ts';
import type { Store } from '../../../../io/store/store.ts';
import type { ServerSide } from '../../../api/route.ts';
import type { Engine } from '../../../node/engine.ts';
import { stampText } from '../../../node/journal/lines.ts';
import { previewReplay } from '../../../node/journal/replay.ts';
import type { Contents } from '../../../node/journal/sources.ts';

type Database = Pick<Store, 'load' | 'commit'>;

export interface ForgettingPlan {
  readonly forgotten: readonly Withdrawal[];
  readonly kept: readonly Withdrawal[];
  /** The journal's entries afterwards. */
  readonly entries: JournalEntries;
}

const REQUEST: RecordKey = { kind: 'journal.forget', id: 'request' };
const isRequest = object({
  /** The journal's last stamp. */
  stamp: string,
  withdrawals: string,
  user: string,
  time: string,
  isDone: flag,
});

/** Splits what a replay would do into what can be forgotten and what cannot. */
export async function planForgetting(
  all: JournalEntries,
  database: Pick<Store, 'load'>,
): Promise<ForgettingPlan> {
  const pending = await previewReplay(SCHEMA, all, database);
  const entries = new Map(all);
  const permanent: JournalEntries = new Map();
  for (const { entry: key } of pending) {
    const part = permanentPart(SCHEMA, all.get(key)!);
    entries.delete(key);
    if (part !== undefined) for (const each of [entries, permanent]) each.set(key, part);
  }
  const kept = await previewReplay(SCHEMA, permanent, database);
  const keptKeys = new Set(kept.map(({ entry }) => entry));
  return { forgotten: pending.filter(({ entry }) => !keptKeys.has(entry)), kept, entries };
}

export function saveRequest(store: Database, fields: TypeOf<typeof isRequest>): Promise<void> {
  const records = [{ ...REQUEST, fields, dot: NO_EVENT }];
  return store.commit({ records, forget: [], meta: new Map() });
}

/** The journal's entries, without those that an operator has asked it to forget. */
export async function applyRequest(
  store: Database,
  { entries, stamp }: Contents,
  warn: (message: string) => void,
): Promise<JournalEntries> {
  const request = await readRequest(store);
  if (request?.stamp === stampText(stamp)) {
    await saveRequest(store, { ...request, isDone: true });
    return (await planForgetting(entries, store)).entries;
  }
  if (request?.isDone === false) {
    warn('nothing is forgotten, because the journal has changed since akamu journal forget');
    await removeRequest(store);
  }
  return entries;
}

/** Moves a request that was carried out into the audit log. Call it once the node is ready. */
export async function auditForgetting(
  store: Database,
  engine: Pick<Engine, 'unreadyReason'>,
  audit: ServerSide['audit'],
): Promise<void> {
  const request = await readRequest(store);
  if (!request?.isDone) return;
  const { withdrawals, user, time } = request;
  const by = 'local operator';
  audit.report(journalEvent({ kind: 'withdrawals-forgotten', withdrawals, user, time, by }));
  await audit.settled();
  if (engine.unreadyReason === undefined) await removeRequest(store);
}

async function readRequest(store: Database): Promise<TypeOf<typeof isRequest> | undefined> {
  const fields: unknown = (await store.load([REQUEST]))[0]?.fields;
  return isRequest(fields) ? fields : undefined;
}

function removeRequest(store: Database): Promise<void> {
  return store.commit({ records: [], forget: [REQUEST], meta: new Map() });
}
