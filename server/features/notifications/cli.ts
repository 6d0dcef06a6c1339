// `akamu notify test`: has the running server send a test notification, and reports the outcome
// for each channel. Never here: sending (server/features/notifications/channels.ts).

import { AdminFailure, callRoute } from '../../cli/admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from '../../cli/command.ts';
import { definitions } from '../../cli/layout.ts';
import { findServer, show } from '../../cli/server-command.ts';

const NO_CHANNELS = {
  problem: 'no channels are configured',
  fix: 'set webhook_url or mail_to in [notices], then run',
  command: 'akamu reload',
};

export async function testNotifications(values: OptionValues, context: Context): Promise<ExitCode> {
  const config = await findServer(values, context);
  const tested = await callRoute(config, 'POST /admin/notifications/test', {}, 'channels');
  if (tested.channels.length === 0) throw new AdminFailure(NO_CHANNELS);
  show(values, context, tested, ({ channels }) => {
    const rows = channels.flatMap(({ channel, target, ok, detail }) => [
      [channel, target] as const,
      ['', `${ok ? 'sent' : 'FAILED'}: ${detail}`] as const,
    ]);
    return `${definitions(rows, 0).join('\n')}\n`;
  });
  return tested.channels.every(({ ok }) => ok) ? EXIT.ok : EXIT.failure;
}
