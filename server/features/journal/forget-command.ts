// `akamu journal forget`: lists what the next start would reapply from the journal, and has it forget
// that instead (forgetting.ts). It is for the operator who has restored a backup to undo a thief's work.
// Invariant: it holds the database's lock, so the node is stopped, and it changes no journal itself.

import {
  decideForgetting,
  hasPeriod,
  isInPeriod,
  isSelected,
  type LostSelection,
  type Restored,
} from '../../../core/features/journal/forgetting.ts';
import { revokedSerialOf } from '../../../core/features/journal/lost-certificates.ts';
import { summarize, withdrawalLines } from '../../../core/features/journal/withdrawals.ts';
import { matchSerial, serialDigits, serialOf } from '../../../core/lib/serial.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { quote } from '../../../io/printable.ts';
import type { Store } from '../../../io/store/store.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  listOption,
  type OptionValues,
  systemUser,
  textOption,
  UsageError,
} from '../../cli/command.ts';
import { timeOption } from '../../cli/search-results.ts';
import {
  confirm,
  note,
  requireConfig,
  requireLocalNode,
  show,
  warn,
} from '../../cli/server-command.ts';
import type { Config } from '../../config/config.ts';
import { stampText } from '../../node/journal/lines.ts';
import { openStopped } from '../../node/store.ts';
import type { Warn } from '../ca/marker.ts';
import {
  planForgetting,
  readRequest,
  readRestored,
  removeRequest,
  saveRequest,
} from './forgetting.ts';
import { findJournals, readHeld, readHistory } from './history.ts';
import { readLoss } from './loss.ts';
import { previewHeld } from './preview.ts';

const LIST_THEM = { fix: 'list the revocations with', command: 'akamu journal forget --dry-run' };

const QUESTION =
  'The certificates, keys and tokens marked "forget" will be valid again. Forget this? Type yes to confirm: ';
const TOO_LATE = 'restore the backup again, and run this command before you start the node';
const AFTERWARDS = 'then replace any stolen token, and repeat your own changes';
const PEERS_REMEMBER = {
  problem: 'other nodes still have these changes, and would send them back',
  fix:
    'start this node only once the others are stopped, with their databases moved away. Once ' +
    'they run again, discard what they hold; see "Undo a thief\'s work" in ' +
    'docs/topics/security.md',
};
const DISCARD =
  'start it, list them with akamu journal held, repeat those that must stay, and discard the rest';
const REPLACES = 'this replaces the earlier run of akamu journal forget, and its options';

export async function forgetWithdrawals(values: OptionValues, context: Context): Promise<ExitCode> {
  requireLocalNode(values, context);
  const typed = parseSelection(values);
  const file = textOption(values, 'config');
  const { config } = requireConfig(await context.schema(), file, 'database');
  const store = await openStopped(SCHEMA, config.database, `stop it, ${TOO_LATE}`);
  try {
    const plan = await makePlan(config, store, typed, (warning) => warn(context, warning));
    const { history, selection, forgotten, kept, staying } = plan;
    const lines = { forgotten: withdrawalLines(forgotten), kept: withdrawalLines(kept) };
    show(values, context, lines, formatPlan);
    if (staying.length > 0) note(context, explainKept(staying.length));
    const isReplacing = !values.has('dry-run') && (await readRequest(store))?.isDone === false;
    if (isReplacing) warn(context, REPLACES);
    if (history === undefined || forgotten.length === 0) {
      if (isReplacing) await removeRequest(store);
      const reason = history
        ? `the next start would reapply nothing${kept.length > 0 ? ' else' : ''}`
        : 'this host has no journal that applies to the database';
      if (!values.has('json')) note(context, `nothing to forget: ${reason}`);
      return EXIT.ok;
    }
    if (config.gossip !== undefined) warn(context, PEERS_REMEMBER);
    const withdrawals = summarize(forgotten);
    if (values.has('dry-run')) {
      context.stderr(`would forget ${withdrawals}; nothing was changed\n`);
      return EXIT.ok;
    }
    const otherwise = isReplacing ? 'the earlier run still applies' : 'nothing was forgotten';
    if (!(await confirm(values, context, QUESTION, otherwise))) return EXIT.failure;
    const run = { withdrawals, user: systemUser(context), time: new Date().toISOString() };
    const stamp = stampText(history.stamp);
    await saveRequest(store, { ...run, ...selection, stamp, isDone: false });
    note(context, `the next start will forget ${withdrawals}; ${AFTERWARDS}`);
    return EXIT.ok;
  } finally {
    await store.close();
  }
}

/** Changes nothing. Throws if every withdrawal has been replayed already, or will be held. */
async function makePlan(config: Config, store: Store, typed: LostSelection, report: Warn) {
  const journals = await findJournals(config, store, report);
  const history = await readHistory(config, store, report, journals);
  const restored = await readRestored(history?.entries ?? new Map(), store);
  if (restored.pending.length === 0) await refuseIfReplayed(store);
  const doubtful = journals ? await readHeld(config, store, report, journals) : [];
  const held = await previewHeld(doubtful, restored.pending, store);
  if (held.length > 0) {
    const problem = `the node will hold ${summarize(held)}, which this command cannot forget`;
    if (restored.pending.length === 0) throw new OperatorError({ problem, fix: DISCARD });
    report({ problem, fix: DISCARD });
  }
  const selection = resolveSelection(typed, restored);
  const { forgotten, kept, lost } = await planForgetting(restored, selection, store);
  const staying = lost.filter((each) => !isSelected(selection, each));
  return { history, selection, forgotten, kept, staying };
}

function formatPlan({ forgotten, kept }: Record<'forgotten' | 'kept', readonly string[]>): string {
  const toForget = forgotten.map((each) => `forget ${each}\n`);
  const toKeep = kept.map((each) => `keep ${each}\n`);
  return [...toForget, ...toKeep].join('');
}

function explainKept(count: number): string {
  const fix =
    'if the thief revoked any of yours, select those with --serial, or --since and --until';
  return `${pluralize(count, 'certificate')} missing from the database will stay revoked; ${fix}`;
}

async function refuseIfReplayed(store: Store): Promise<void> {
  if (Object.keys((await readLoss(store))?.reapplied ?? {}).length === 0) return;
  throw new OperatorError({ problem: 'the node has already replayed its journal', fix: TOO_LATE });
}

/** The serial numbers are as the operator typed them. */
export function parseSelection(values: OptionValues): LostSelection {
  const serials = listOption(values, 'serial');
  const isEmpty = values.has('serial') && serials.length === 0;
  const invalid = isEmpty ? '' : serials.find((text) => serialOf(text) === undefined);
  if (invalid !== undefined) {
    throw new UsageError(`--serial must be a hexadecimal serial number, not ${quote(invalid)}`);
  }
  const sinceMs = timeOption(values, 'since');
  const untilMs = timeOption(values, 'until');
  if ((sinceMs ?? -Infinity) >= (untilMs ?? Infinity)) {
    throw new UsageError('--since must be earlier than --until');
  }
  return {
    serials,
    ...(sinceMs !== undefined && { sinceMs }),
    ...(untilMs !== undefined && { untilMs }),
  };
}

/** Completes the serial numbers. One that matches nothing, not even what is forgotten anyway, is an error. */
export function resolveSelection(typed: LostSelection, restored: Restored): LostSelection {
  const { lost, pending } = decideForgetting(SCHEMA, restored, {});
  if (hasPeriod(typed) && !lost.some((each) => isInPeriod(typed, each))) {
    throw new OperatorError({
      problem: 'no revocation that would be kept is in this period',
      ...LIST_THEM,
    });
  }
  const serials = new Set([
    ...lost.map(({ serial }) => serial),
    ...pending.flatMap(({ entry }) => revokedSerialOf(restored.entries.get(entry)!) ?? []),
  ]);
  const known = [...serials].map((serial) => ({ serial }));
  return { ...typed, serials: (typed.serials ?? []).map((text) => fullSerial(text, known)) };
}

function fullSerial(text: string, known: readonly { readonly serial: string }[]): string {
  const [only, other] = matchSerial(text, known);
  if (only === undefined) {
    throw new OperatorError({
      problem: `no revocation to forget matches --serial ${quote(text)}`,
      ...LIST_THEM,
    });
  }
  if (other === undefined) return only.serial;
  throw new OperatorError({
    problem: `more than one serial number starts with ${serialDigits(text)}`,
    fix: 'give more digits',
  });
}
