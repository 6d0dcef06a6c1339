// `akamu notify test`: has the running server send a test notification, and reports the outcome
// for each channel. Never here: sending (server/features/notifications/channels.ts).

import { AdminFailure, requestAdmin } from '../../cli/admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from '../../cli/command.ts';
import { definitions } from '../../cli/layout.ts';
import { findServer, read, show } from '../../cli/server-command.ts';
import type { ChannelTest } from './channels.ts';

interface Tested {
  readonly channels: readonly ChannelTest[];
}

const NO_CHANNELS =
  'no channels are configured; set webhook_url or mail_to in [notices], then run: akamu reload';

export async function testNotifications(values: OptionValues, context: Context): Promise<ExitCode> {
  const config = await findServer(values, context);
  const answer = await requestAdmin(config, 'POST', '/admin/notifications/test');
  const tested = read<Tested>(answer, 'channels');
  if (tested.channels.length === 0) throw new AdminFailure(NO_CHANNELS);
  show(values, context, tested, pageOf);
  return tested.channels.every(({ ok }) => ok) ? EXIT.ok : EXIT.failure;
}

function pageOf({ channels }: Tested): string {
  const rows = channels.flatMap(({ channel, target, ok, detail }) => [
    [channel, target] as const,
    ['', `${ok ? 'sent' : 'FAILED'}: ${detail}`] as const,
  ]);
  return `${definitions(rows, 0).join('\n')}\n`;
}
