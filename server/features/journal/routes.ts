// Admin routes that show and settle what this node's database has lost, and the withdrawals that it holds.

import { journalEvent } from '../../../core/features/journal/events.ts';
import {
  countTexts,
  summarize,
  withdrawalLines,
} from '../../../core/features/journal/withdrawals.ts';
import { done, refusal } from '../../../core/runtime/result.ts';
import { truncateList } from '../../../io/printable.ts';
import { type RouteRequest, route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import { optionalText } from '../../api/shape.ts';
import type { HeldJournal } from './held.ts';
import type { Journal } from './journal.ts';
import { asideLine, describeLoss, type Loss, lossLines, unlessStopped } from './loss.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    journal: typeof JOURNAL_ROUTES;
  }
}

const MAX_LISTED = 10_000;

const HELD_JOURNAL = s.object('HeldJournal', 'A journal that may belong to another history.', {
  id: s.text("The journal's ID."),
  file: s.text("Its file on the node's host."),
  host: s.nullable(s.text('The host that wrote it, if known.')),
  lastMs: s.nullable(s.time('Its last write, if known')),
  summary: s.text('What it would withdraw, such as `2 revocations`. Empty if nothing.'),
  withdrawals: s.texts(`One line for each withdrawal, up to ${MAX_LISTED}.`),
});
export type ShownJournal = s.Infer<typeof HELD_JOURNAL>;

const HELD = s.object('HeldJournals', 'The journals that this node holds.', {
  journals: s.list(HELD_JOURNAL, 'The journals.'),
});
const SETTLED = s.object('SettledJournals', 'The outcome of applying or discarding.', {
  settled: s.text('What was applied or discarded, such as `2 revocations`. Empty if nothing.'),
  journals: s.list(HELD_JOURNAL, 'Those of the chosen journals that still hold withdrawals.'),
});

const CHOICE = { journal: optionalText('ID', "A held journal's ID. Default: all of them.") };
const NOT_HELD = refusal('conflict', 'this node holds no journal with that ID', {
  fix: 'list them with',
  command: 'akamu journal held',
});
const UNWRITABLE = refusal(
  'conflict',
  'this node cannot use its own journal, so it could not remember the decision',
  { fix: 'fix that first; see', command: 'akamu status' },
);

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

export const JOURNAL_ROUTES = [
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
  route({
    method: 'GET',
    path: '/admin/journal/held',
    minRole: 'administrator',
    description: 'List the withdrawals that this node holds, but has not applied.',
    query: CHOICE,
    returns: HELD,
    run: (request) =>
      withChosen(request, request.query.journal, async (chosen) =>
        done({ journals: chosen.map(shownJournal) }),
      ),
  }),
  route({
    method: 'POST',
    path: '/admin/journal/held/apply',
    minRole: 'administrator',
    description: 'Apply held withdrawals, except for removals of current members.',
    body: CHOICE,
    returns: SETTLED,
    run: (request) =>
      withChosen(request, request.body.journal, async (chosen) => {
        const { held } = request.server.journal;
        const settled = summarize(await held.apply(request.node, chosen));
        const left = chosen.filter(({ withdrawals = [] }) => withdrawals.length > 0);
        return done({ settled, journals: left.map(shownJournal) });
      }),
  }),
  route({
    method: 'POST',
    path: '/admin/journal/held/discard',
    minRole: 'administrator',
    description: 'Stop holding withdrawals, without applying them. Their files stay.',
    body: CHOICE,
    returns: SETTLED,
    run: (request) =>
      withChosen(request, request.body.journal, async (chosen) => {
        const { journal, audit } = request.server;
        if (journal.failures.length > 0) return UNWRITABLE;
        const settled = summarize(chosen.flatMap(({ withdrawals = [] }) => withdrawals));
        if (chosen.length > 0) {
          const fields = { withdrawals: settled || 'nothing', by: request.caller.name };
          audit.report(journalEvent({ kind: 'withdrawals-discarded', ...fields }));
        }
        await journal.held.discard(chosen);
        return done({ settled, journals: [] });
      }),
  }),
];

async function shownLoss({ losses }: Journal, loss: Loss | undefined) {
  const { fromMs = null, toMs = null, reapplied = {} } = loss ?? {};
  const missing = [...(loss ? lossLines(loss) : []), ...(await losses.asideFiles()).map(asideLine)];
  return { missing, fromMs, toMs, reapplied: countTexts(reapplied) };
}

/** Compares the held journals with the data, and passes on the one with this ID, or all. */
function withChosen<T>(
  { node, server }: Pick<RouteRequest, 'node' | 'server'>,
  id: string | undefined,
  respond: (chosen: readonly HeldJournal[]) => Promise<T>,
) {
  const { held } = server.journal;
  const choose = async () => {
    await held.compare(node);
    const chosen = held.journals.filter(({ source }) => source.journal === (id ?? source.journal));
    return id !== undefined && chosen.length === 0 ? NOT_HELD : respond(chosen);
  };
  return choose().catch(unlessStopped);
}

function shownJournal({ source, file, lastMs, withdrawals = [] }: HeldJournal): ShownJournal {
  return {
    id: source.journal,
    file,
    host: source.owner?.host ?? null,
    lastMs: lastMs ?? null,
    summary: summarize(withdrawals),
    withdrawals: truncateList(withdrawalLines(withdrawals), MAX_LISTED),
  };
}
