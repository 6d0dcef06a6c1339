// `akamu journal forget`: removes from the journal what the next start would reapply, for the operator
// who has restored a backup to undo a thief's work.
// Invariant: it holds the database's lock, so the node is stopped. It never forgets that a CA key was
// revoked, or that an operator has existed.

import { rmSync, statSync } from 'node:fs';
import { SCHEMA } from '../../../../core/modules.ts';
import { type JournalEntries, permanentPart } from '../../../../core/runtime/journal.ts';
import { createNodeFile } from '../../../../io/files/ownership.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { type Store, StoreError } from '../../../../io/store/store.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  systemUser,
  textOption,
} from '../../../cli/command.ts';
import { requireThisHost } from '../../../cli/remote.ts';
import { confirm, report, requireConfig, show, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { entryLine, type Header, headerLine, stampLine } from '../../../node/journal/lines.ts';
import { previewReplay, type Withdrawal } from '../../../node/journal/replay.ts';
import { ownFile } from '../../../node/journal/sources.ts';
import { openStore } from '../../../node/store.ts';
import { journalLocation } from '../../ca/journal.ts';
import { type History, headerFor, lineageOf, readHistory } from './history.ts';
import { summarize, withdrawalText } from './loss.ts';

const QUESTION = 'Whatever these took away will work again. Forget them? Type yes to confirm: ';
const NOTHING =
  'there is nothing to forget: the database has all that the journal can forget. ' +
  'If the node has run since the restore, restore again and run this before you start it';
const PEERS_REMEMBER =
  'other nodes still have these changes, and will send them back unless you restore and forget there too';

export async function forgetWithdrawals(values: OptionValues, context: Context): Promise<ExitCode> {
  requireThisHost(values, context.env);
  const { config } = requireConfig(
    await context.schema(),
    textOption(values, 'config'),
    'database',
  );
  const store = await openStopped(config);
  try {
    const history = await readHistory(config, store, (message) => warn(context, message));
    const { forgotten, kept, entries } = await planForgetting(history?.entries ?? new Map(), store);
    const plan = { forgotten: forgotten.map(withdrawalText), kept: kept.map(withdrawalText) };
    if (history === undefined || forgotten.length === 0) {
      report(values, context, plan, () => NOTHING);
      return EXIT.ok;
    }
    show(values, context, plan, (shown) => {
      const lines = [
        ...shown.forgotten.map((each) => `forget ${each}\n`),
        ...shown.kept.map((each) => `keep ${each}\n`),
      ];
      return lines.join('');
    });
    if (history.isDamaged)
      warn(context, 'the journal has damaged lines, which would be dropped too');
    if (config.gossip !== undefined) warn(context, PEERS_REMEMBER);
    const withdrawals = summarize(forgotten);
    if (values.has('dry-run')) {
      context.stderr(`would forget ${withdrawals}; nothing was changed\n`);
      return EXIT.ok;
    }
    if (!(await confirm(values, context, QUESTION, 'nothing was forgotten'))) return EXIT.failure;
    const run = { withdrawals, user: systemUser(context), time: new Date().toISOString() };
    const { caKeyIds } = await lineageOf(config, store);
    writeJournal(config, caKeyIds, { ...history, entries }, run);
    context.stderr(`forgot ${withdrawals}\n`);
    return EXIT.ok;
  } finally {
    await store.close();
  }
}

/** Splits what a replay would do into what can be forgotten and what cannot. */
async function planForgetting(all: JournalEntries, store: Store) {
  const pending = await previewReplay(SCHEMA, all, store);
  const entries = new Map(all);
  const permanent: JournalEntries = new Map();
  for (const { entry: key } of pending) {
    const part = permanentPart(SCHEMA, all.get(key)!);
    entries.delete(key);
    if (part !== undefined) for (const each of [entries, permanent]) each.set(key, part);
  }
  const kept: readonly Withdrawal[] = await previewReplay(SCHEMA, permanent, store);
  const keptKeys = new Set(kept.map(({ entry }) => entry));
  return { forgotten: pending.filter(({ entry }) => !keptKeys.has(entry)), kept, entries };
}

async function openStopped({ database }: Config): Promise<Store> {
  try {
    return await openStore(SCHEMA, database, { mustExist: true });
  } catch (error) {
    if (!(error instanceof StoreError) || error.fault !== 'locked') throw error;
    throw new OperatorError(
      'the node is running, so it has already replayed its journal; stop it, restore the backup, and run this before you start it',
    );
  }
}

/** The journal is marked as incomplete, so the next start fills it from the database again. */
function writeJournal(
  config: Config,
  caKeyIds: readonly string[],
  history: History,
  run: Header['forgotten'][number],
): void {
  const { sources, entries, stamp, written, forgotten } = history;
  const location = journalLocation(config)!;
  const header = headerFor(location, caKeyIds, { ...history, forgotten: [...forgotten, run] });
  const lines = [
    headerLine(header),
    ...[...entries.values()].map(entryLine),
    ...(stamp ? [stampLine(stamp, written, false)] : []),
  ];
  const content = Buffer.from(lines.join('')).toString('latin1');
  const former = sources[0] && statSync(sources[0].file);
  createNodeFile({ path: ownFile(location), content, mode: 0o600 }, (path) =>
    path === ownFile(location) ? former : undefined,
  );
  for (const { file, role } of sources) if (role === 'former') rmSync(file);
}
