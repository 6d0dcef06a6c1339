// Admin routes that show what this node's database has lost, and accept that loss.

import { journalEvent } from '../../../core/features/journal/events.ts';
import { countTexts } from '../../../core/features/journal/withdrawals.ts';
import { done } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import type { Journal } from './journal.ts';
import { asideLine, describeLoss, type Loss, lossLines, unlessStopped } from './loss.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    dataLoss: typeof DATA_LOSS_ROUTES;
  }
}

const DATA_LOSS = s.object('DataLoss', 'What this node had, and its database lacks.', {
  missing: s.texts(
    'One line for the period that was lost, and for each record known to be missing.',
  ),
  fromMs: s.nullable(s.time('Start of that period, if known')),
  toMs: s.nullable(s.time('End of that period, if known')),
  reapplied: s.texts('What the journal has put back in force, such as `2 revocations`.'),
});

const HOLDS_WITHDRAWALS = {
  problem: 'this node holds withdrawals, and accepting a loss does not apply them',
  fix: 'review them with',
  command: 'akamu journal held',
};

export const DATA_LOSS_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/data-loss',
    syncsFirst: false,
    minRole: 'administrator',
    description: "Show what this node's database has lost, and what the journal has reapplied.",
    returns: DATA_LOSS,
    warning: async ({ journal: { held } }) =>
      held.journals.some(({ withdrawals }) => withdrawals?.length) ? HOLDS_WITHDRAWALS : undefined,
    run: ({ server: { journal } }) =>
      journal.losses
        .current()
        .then((loss) => shownLoss(journal, loss))
        .then(done, unlessStopped),
  }),
  route({
    method: 'POST',
    path: '/admin/data-loss/accept',
    minRole: 'administrator',
    description: "Stop reporting what this node's database has lost.",
    returns: DATA_LOSS,
    run: async ({ caller, node, server: { journal, audit, unreadyReason } }) => {
      // Peers may still fill the gap, and the audit entry might not be stored.
      if (unreadyReason() !== undefined) return undefined;
      const loss = await journal.losses.current();
      const shown = await shownLoss(journal, loss);
      if (shown.missing.length > 0) {
        await journal.losses.storePeriods(node, true);
        await journal.losses.accept();
        const lost = loss ? describeLoss(loss) : shown.missing[0]!;
        audit.report(journalEvent({ kind: 'loss-accepted', lost, by: caller.name }));
      }
      return done(shown);
    },
  }),
];

async function shownLoss({ losses }: Journal, loss: Loss | undefined) {
  const { fromMs = null, toMs = null, reapplied = {} } = loss ?? {};
  const missing = [...(loss ? lossLines(loss) : []), ...(await losses.asideFiles()).map(asideLine)];
  return { missing, fromMs, toMs, reapplied: countTexts(reapplied) };
}
