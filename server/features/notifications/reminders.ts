// The reminder job: asks the core whose certificates are due, and mails them the link to their login.
// Invariant: a reminder ends only when the mail server accepts it, or permanently rejects its
// recipient. Until then it is retried, and the job counts as failing.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Reminder } from '../../../core/features/notifications/reminders.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Config } from '../../config/config.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ClusterTask, JobContext } from '../../node/jobs.ts';
import { MailError, sendMail } from '../acme/validate/mailer.ts';
import { reminderMail } from './message.ts';
import { reminderDays } from './settings.ts';

const FIRST_PAUSE_MS = 15_000;
const MAX_PAUSE_MS = 5 * 60_000;
/** A wrong password or an outage must not cause a connection for every person in every run. */
const MAX_FAILURES_PER_RUN = 3;

export function reminderTask(context: Pick<JobContext, 'config' | 'tlsFor'>): ClusterTask {
  /** By serial number. */
  const retries = new Map<string, { reason: string; pauseMs: number; monoMs: number }>();
  /** The mail server's rejection, if any, until it is recorded. A failed write repeats no mail. */
  const unsaved = new Map<string, string | undefined>();
  const retryMonoMs = ({ serial }: Reminder) => retries.get(serial)?.monoMs ?? 0;
  const deliver = async (node: OperatorSide, config: Config, reminder: Reminder) => {
    const { serial } = reminder;
    if (!unsaved.has(serial)) {
      const server = { url: config.notices.smtpUrl!, tls: context.tlsFor('smtp') };
      const sent = sendMail(server, reminderMail(config, reminder));
      unsaved.set(serial, await sent.then(() => undefined, recipientRejection));
    }
    const rejection = unsaved.get(serial);
    const result = await node.command({ kind: 'note-reminder', serial, rejection });
    if (!result?.ok) throw new Error('the node cannot record that it has sent the reminder');
    unsaved.delete(serial);
    retries.delete(serial);
  };
  const run = async (node: OperatorSide): Promise<void> => {
    const config = context.config();
    const due = await findDue(node, config);
    const serials = new Set(due.map(({ serial }) => serial));
    for (const serial of retries.keys()) if (!serials.has(serial)) retries.delete(serial);
    let failures = 0;
    for (const reminder of due.toSorted((a, b) => retryMonoMs(a) - retryMonoMs(b))) {
      if (failures === MAX_FAILURES_PER_RUN || performance.now() < retryMonoMs(reminder)) break;
      const { serial } = reminder;
      await deliver(node, config, reminder).catch((error: unknown) => {
        failures++;
        const lastMs = retries.get(serial)?.pauseMs;
        const pauseMs = lastMs ? Math.min(MAX_PAUSE_MS, 2 * lastMs) : FIRST_PAUSE_MS;
        const reason = `certificate ${serial}: ${errorMessage(error)}`;
        retries.set(serial, { reason, pauseMs, monoMs: performance.now() + pauseMs });
      });
    }
    const [retry] = retries.values();
    if (retry) throw new Error(retry.reason);
  };
  return {
    what: 'send reminders',
    isWanted: async () => reminderDays(context.config()).length > 0,
    run,
  };
}

async function findDue(node: OperatorSide, config: Config): Promise<readonly Reminder[]> {
  const leads = reminderDays(config).map(([name, days]) => [name, days * DAY_MS]);
  const leadsMs = Object.fromEntries(leads);
  for (;;) {
    const skewedPeers = node.cluster?.calls.skewedPeers ?? [];
    const result = await node.command({ kind: 'due-reminders', leadsMs, skewedPeers });
    if (!result?.ok) throw new Error('the node cannot read its certificates');
    if (!result.value.hasMore) return result.value.due;
    await sleep(LIMITS.jobPauseMs, undefined, { ref: false });
  }
}

/** The server's reply, if it has permanently rejected the recipient. Rethrows any other error. */
function recipientRejection(error: unknown): string {
  if (error instanceof MailError && error.kind === 'recipient') return error.message;
  throw error;
}
