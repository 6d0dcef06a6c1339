// `akamu notify test`: has the running server send a test notification, and reports the outcome
// for each channel. Never here: sending (server/jobs/channels.ts).

import type { ChannelTest } from '../jobs/channels.ts';
import { AdminFailure, askAdmin } from './admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from './command.ts';
import { definitions } from './layout.ts';
import { read, show, withConfig } from './server-command.ts';

interface Tested {
  readonly channels: readonly ChannelTest[];
}

const NO_CHANNELS =
  'no channels are configured; set webhook_url or mail_to in [notices], then run: akamu reload';

export async function testNotifications(values: OptionValues, context: Context): Promise<ExitCode> {
  let isDelivered = false;
  const code = await withConfig('akamu notify test', values, context, async (config) => {
    const answer = await askAdmin(config, 'POST', '/admin/notifications/test');
    const tested = read<Tested>(answer, 'channels');
    if (tested.channels.length === 0) throw new AdminFailure(NO_CHANNELS);
    show(values, context, tested, pageOf);
    isDelivered = tested.channels.every(({ ok }) => ok);
  });
  return isDelivered ? code : EXIT.failure;
}

function pageOf({ channels }: Tested): string {
  const rows = channels.flatMap(({ channel, target, ok, detail }) => [
    [channel, target] as const,
    ['', `${ok ? 'sent' : 'FAILED'}: ${detail}`] as const,
  ]);
  return `${definitions(rows, 0).join('\n')}\n`;
}
