// `akamu journal forget`: lists what the next start would reapply from the journal, and has it forget
// that instead (forgetting.ts). It is for the operator who has restored a backup to undo a thief's work.
// Invariant: it holds the database's lock, so the node is stopped, and it changes no journal itself.

import { summarize, withdrawalLines } from '../../../../core/features/installation/withdrawals.ts';
import { SCHEMA } from '../../../../core/modules.ts';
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
import { confirm, note, report, requireConfig, show, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { stampText } from '../../../node/journal/lines.ts';
import { openStore } from '../../../node/store.ts';
import { planForgetting, saveRequest } from './forgetting.ts';
import { readHistory } from './history.ts';
import { readLoss } from './loss.ts';

const QUESTION =
  'These certificates, keys and tokens will be valid again. Forget this? Type yes to confirm: ';
const TOO_LATE = 'restore the backup again, and run this command before you start the node';
const AFTERWARDS = 'then replace any stolen token, and repeat your own changes';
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
    const { forgotten, kept } = await planForgetting(history?.entries ?? new Map(), store);
    const plan = { forgotten: withdrawalLines(forgotten), kept: withdrawalLines(kept) };
    if (history === undefined || forgotten.length === 0) {
      if (Object.keys((await readLoss(store))?.reapplied ?? {}).length > 0) {
        throw new OperatorError(`the node has already replayed its journal; ${TOO_LATE}`);
      }
      const reason = history
        ? 'the next start would reapply nothing that can be forgotten'
        : 'this host has no journal for the node';
      report(values, context, plan, () => `nothing to forget: ${reason}`);
      return EXIT.ok;
    }
    show(values, context, plan, (shown) => {
      const lines = [
        ...shown.forgotten.map((each) => `forget ${each}\n`),
        ...shown.kept.map((each) => `keep ${each}\n`),
      ];
      return lines.join('');
    });
    if (config.gossip !== undefined) warn(context, PEERS_REMEMBER);
    const withdrawals = summarize(forgotten);
    if (values.has('dry-run')) {
      context.stderr(`would forget ${withdrawals}; nothing was changed\n`);
      return EXIT.ok;
    }
    if (!(await confirm(values, context, QUESTION, 'nothing was forgotten'))) return EXIT.failure;
    const run = { withdrawals, user: systemUser(context), time: new Date().toISOString() };
    await saveRequest(store, { ...run, stamp: stampText(history.stamp), isDone: false });
    note(context, `the next start will forget ${withdrawals}; ${AFTERWARDS}`);
    return EXIT.ok;
  } finally {
    await store.close();
  }
}

async function openStopped({ database }: Config): Promise<Store> {
  try {
    return await openStore(SCHEMA, database, { mustExist: true });
  } catch (error) {
    if (!(error instanceof StoreError) || error.fault !== 'locked') throw error;
    throw new OperatorError(`the node is running; stop it, ${TOO_LATE}`);
  }
}
