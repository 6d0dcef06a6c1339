// The reminder job: asks the core whose certificates are due, and mails them the link to their login.
// Invariant: a reminder ends only when the mail server accepts it, or permanently rejects its
// recipient. Until then it is retried, and the job counts as failing.

import { setTimeout as sleep } from 'node:timers/promises';
import type {
  NoteReminderCommand,
  Reminder,
} from '../../../core/features/notifications/reminders.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Config } from '../../config/config.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ClusterTask, JobContext } from '../../node/jobs.ts';
import { MailError, sendMail } from '../acme/validate/mailer.ts';
import { reminderMail } from './message.ts';

interface Retry {
  readonly reason: string;
  readonly failures: number;
  readonly monoMs: number;
}

const FIRST_PAUSE_MS = 15_000;
const MAX_PAUSE_MS = 5 * 60_000;
/** A wrong password or an outage must not cause a connection for every person in every run. */
const MAX_FAILURES_PER_RUN = 3;

export function reminderTask(context: Pick<JobContext, 'config' | 'tlsFor'>): ClusterTask {
  /** By serial number, like `unsaved`, which keeps a failed write from causing another mail. */
  const retries = new Map<string, Retry>();
  const unsaved = new Map<string, NoteReminderCommand>();
  const retryMonoMs = ({ serial }: Reminder) => retries.get(serial)?.monoMs ?? 0;
  const run = async (node: OperatorSide): Promise<void> => {
    const config = context.config();
    const due = await findDue(node, config);
    const serials = new Set(due.map(({ serial }) => serial));
    for (const serial of retries.keys()) if (!serials.has(serial)) retries.delete(serial);
    let failed = 0;
    for (const reminder of due.toSorted((a, b) => retryMonoMs(a) - retryMonoMs(b))) {
      if (failed === MAX_FAILURES_PER_RUN || performance.now() < retryMonoMs(reminder)) break;
      const { serial } = reminder;
      try {
        if (!unsaved.has(serial)) unsaved.set(serial, await send(context, config, reminder));
        const result = await node.command({ kind: 'note-reminder', ...unsaved.get(serial)! });
        if (!result?.ok) throw new Error('the node cannot record that it has sent the reminder');
        unsaved.delete(serial);
        retries.delete(serial);
      } catch (error) {
        failed++;
        const failures = (retries.get(serial)?.failures ?? 0) + 1;
        const pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (failures - 1));
        const reason = `certificate ${serial}: ${errorMessage(error)}`;
        retries.set(serial, { reason, failures, monoMs: performance.now() + pauseMs });
      }
    }
    const [retry] = retries.values();
    if (retry) throw new Error(retry.reason);
  };
  const isWanted = async () => leadsOf(context.config()).length > 0;
  return { what: 'send reminders', isWanted, run };
}

function leadsOf({ tokens }: Config): readonly (readonly [profile: string, ms: number])[] {
  return [...tokens].flatMap(([name, { remindDays }]) => {
    return remindDays === undefined ? [] : [[name, remindDays * DAY_MS] as const];
  });
}

async function findDue(node: OperatorSide, config: Config): Promise<readonly Reminder[]> {
  const leadsMs = Object.fromEntries(leadsOf(config));
  for (;;) {
    const skewedPeers = node.cluster?.calls.skewedPeers ?? [];
    const result = await node.command({ kind: 'due-reminders', leadsMs, skewedPeers });
    if (!result?.ok) throw new Error('the node cannot read its certificates');
    if (!result.value.hasMore) return result.value.due;
    await sleep(LIMITS.jobPauseMs, undefined, { ref: false });
  }
}

async function send(
  { tlsFor }: Pick<JobContext, 'tlsFor'>,
  config: Config,
  reminder: Reminder,
): Promise<NoteReminderCommand> {
  const { serial } = reminder;
  const server = { url: config.notices.smtpUrl!, tls: tlsFor('smtp') };
  try {
    await sendMail(server, reminderMail(config, reminder));
    return { serial };
  } catch (error) {
    if (!(error instanceof MailError) || error.kind !== 'recipient') throw error;
    return { serial, rejection: error.message };
  }
}
