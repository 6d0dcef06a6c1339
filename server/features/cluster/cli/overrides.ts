// `akamu node stop-waiting` and `akamu node confirm-clock`: an operator overrules a node's caution.
// Invariant: each says what follows, and asks before it changes anything.

import { formatTime } from '../../../../core/lib/time.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from '../../../cli/command.ts';
import { confirm, findServer, report, warn } from '../../../cli/server-command.ts';

const STOP_WAITING =
  'This node will serve without the data that it is missing. Revoked certificates may then be ' +
  'reported as good. Stop waiting? Type yes to confirm: ';

export async function stopWaiting(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const { awaitsData, source } = await callRoute(server, 'GET /admin/gossip/status', {}, 'members');
  // Otherwise the server refuses, and says why.
  const mayStop = awaitsData && source === null;
  if (mayStop) await warnOfHeld(server, context);
  if (mayStop && !(await confirm(values, context, STOP_WAITING, 'the node is still waiting')))
    return EXIT.failure;
  const result = await callRoute(server, 'POST /admin/gossip/stop-waiting', {}, 'missingPeers');
  report(values, context, result, ({ missingPeers }) => {
    const next =
      missingPeers.length > 0
        ? '\nnext: start, remove or unlist the missing nodes; see: akamu status'
        : '';
    return `this node now serves, although its data may be incomplete${next}`;
  });
  return EXIT.ok;
}

/** The node's earlier journal may be all that is left of the cluster's revocations. */
async function warnOfHeld(server: AdminServer, context: Context): Promise<void> {
  const { journals } = await callRoute(server, 'GET /admin/journal/held', {}, 'journals');
  const summaries = journals.flatMap(({ summary }) => summary || []);
  if (summaries.length === 0) return;
  warn(context, {
    problem: `this node holds ${summaries.join(' and ')} from an earlier journal`,
    fix: "unless they are a thief's, put them in force before it serves",
    command: 'akamu journal held --apply',
  });
}

export async function confirmClock(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const question =
    `Is it ${formatTime(Date.now())} (UTC) now? The node will sign with this date even if its peers ` +
    'disagree, and carry out the recalls and pruning that are due. Type yes to confirm: ';
  if (!(await confirm(values, context, question, 'the clock was not confirmed')))
    return EXIT.failure;
  const body = { timeMs: Date.now() };
  const result = await callRoute(server, 'POST /admin/clock/confirm', body, 'timeMs');
  report(values, context, result, ({ timeMs }) => {
    return `the node trusts its clock, which shows ${formatTime(timeMs)}`;
  });
  return EXIT.ok;
}
