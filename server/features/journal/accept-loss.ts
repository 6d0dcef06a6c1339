// `akamu node accept-loss`: shows what a node's database has lost, and ends the error about it.

import { callRoute } from '../../cli/admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from '../../cli/command.ts';
import { messageText } from '../../cli/layout.ts';
import { confirm, findServer, report, show } from '../../cli/server-command.ts';

const QUESTION = 'Accept this loss? Type yes to confirm: ';

export async function acceptLoss(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const loss = await callRoute(server, 'GET /admin/data-loss', {}, 'missing');
  if (loss.missing.length === 0) {
    report(values, context, loss, () => 'nothing is missing on this node');
    return EXIT.ok;
  }
  show(values, context, loss, ({ missing, reapplied }) => {
    const lines = [
      ...missing.map((each) => `lost: ${each}`),
      `reapplied from the journal: ${reapplied.join(', ') || 'nothing'}`,
    ];
    return lines.map((line) => messageText(line, context.widths?.print)).join('');
  });
  if (values.has('dry-run')) {
    context.stderr('would accept this loss; nothing was changed\n');
    return EXIT.ok;
  }
  if (!(await confirm(values, context, QUESTION, 'the loss was not accepted'))) return EXIT.failure;
  await callRoute(server, 'POST /admin/data-loss/accept', {}, 'missing');
  context.stderr('accepted the loss\n');
  return EXIT.ok;
}
