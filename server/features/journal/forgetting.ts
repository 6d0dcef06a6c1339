// An operator's request that the journal forget what a restored database lacks. `akamu journal forget`
// stores it in that database, and the node carries it out at its next start.
// Invariant: it applies only to the journal as the operator saw it, so a backup that holds a request
// cannot repeat it later.
// Never here: what is kept (core/features/journal/forgetting.ts).

import { registerMember } from '../../../core/crdt/fields.ts';
import { NO_EVENT, type RecordKey } from '../../../core/crdt/record.ts';
import { flag, object, optional, string, type TypeOf, time } from '../../../core/crdt/shape.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { journalEvent } from '../../../core/features/journal/events.ts';
import {
  decideForgetting,
  type LostSelection,
  type Restored,
} from '../../../core/features/journal/forgetting.ts';
import { revokedSerialOf } from '../../../core/features/journal/lost-certificates.ts';
import { summarize } from '../../../core/features/journal/withdrawals.ts';
import type { Explained } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { JournalEntries } from '../../../core/runtime/journal.ts';
import type { Store } from '../../../io/store/store.ts';
import type { ServerSide } from '../../api/route.ts';
import type { Engine } from '../../node/engine.ts';
import { stampText, unboundedList } from '../../node/journal/lines.ts';
import { previewReplay } from '../../node/journal/replay.ts';
import type { Contents } from '../../node/journal/sources.ts';

type Database = Pick<Store, 'load' | 'commit'>;

export const PAGE_SERIALS = 2000;
const REQUEST: RecordKey = { kind: 'journal.forget', id: 'request' };
const isRequest = object({
  /** The journal's last stamp. */
  stamp: string,
  withdrawals: string,
  user: string,
  time: string,
  isDone: flag,
  serials: optional(unboundedList(string)),
  sinceMs: optional(time),
  untilMs: optional(time),
});

/** Reads all that the decision needs to know about the database. */
export async function readRestored(
  entries: JournalEntries,
  database: Pick<Store, 'load'>,
): Promise<Restored> {
  const serials = new Set([...entries.values()].flatMap((entry) => revokedSerialOf(entry) ?? []));
  const keys = [...serials].map((id) => ({ kind: CERTIFICATE.name, id }));
  const issuers = new Map<string, string>();
  for (let start = 0; start < keys.length; start += PAGE_SERIALS) {
    for (const row of await database.load(keys.slice(start, start + PAGE_SERIALS))) {
      const ca = row && registerMember(row, 'made', 'ca');
      if (row && typeof ca === 'string') issuers.set(row.id, ca);
    }
  }
  return { entries, pending: await previewReplay(SCHEMA, entries, database), issuers };
}

/** Splits what a replay would do into what is forgotten and what is kept. */
export async function planForgetting(
  restored: Restored,
  selection: LostSelection,
  database: Pick<Store, 'load'>,
) {
  const { entries, pending, remainder, lost } = decideForgetting(SCHEMA, restored, selection);
  const remaining = await previewReplay(SCHEMA, remainder, database);
  const keptKeys = new Set(remaining.map(({ entry }) => entry));
  const forgotten = pending.filter(({ entry }) => !keptKeys.has(entry));
  return { forgotten, kept: pending.filter(({ entry }) => keptKeys.has(entry)), entries, lost };
}

export function saveRequest(store: Database, fields: TypeOf<typeof isRequest>): Promise<void> {
  const records = [{ ...REQUEST, fields, dot: NO_EVENT }];
  return store.commit({ records, forget: [], meta: new Map() });
}

/** The journal's entries, without those that an operator has asked it to forget. */
export async function applyRequest(
  store: Database,
  { entries, stamp }: Pick<Contents, 'entries' | 'stamp'>,
  warn: (warning: Explained) => void,
): Promise<JournalEntries> {
  const request = await readRequest(store);
  if (request?.stamp === stampText(stamp)) {
    const plan = await planForgetting(await readRestored(entries, store), request, store);
    if (request.isDone) return plan.entries;
    // A request that 0.6 has stored lists more, and the audit log must say what was really forgotten.
    const withdrawals = summarize(plan.forgotten) || 'nothing';
    if (withdrawals !== request.withdrawals) {
      warn(
        `akamu journal forget listed ${request.withdrawals}, but the node forgets ${withdrawals}`,
      );
    }
    await saveRequest(store, { ...request, withdrawals, isDone: true });
    return plan.entries;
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

export async function readRequest(store: Database): Promise<TypeOf<typeof isRequest> | undefined> {
  const fields: unknown = (await store.load([REQUEST]))[0]?.fields;
  return isRequest(fields) ? fields : undefined;
}

export function removeRequest(store: Database): Promise<void> {
  return store.commit({ records: [], forget: [REQUEST], meta: new Map() });
}
