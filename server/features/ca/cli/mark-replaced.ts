// `akamu ca mark-replaced`: corrects which subordinate CA has replaced another.
// Invariant: it changes only whether Akamu warns of an expiry, so it needs no root key.

import { callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { messageText } from '../../../cli/layout.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import { chooseCa } from './show.ts';

export async function markReplaced(values: OptionValues, context: Context): Promise<void> {
  const replacedBy = textOption(values, 'by');
  if (!replacedBy) throw new UsageError('--by needs the serial number of the new CA, or "none"');
  const server = await findServer(values, context);
  const { items } = await callRoute(server, 'GET /admin/ca', {}, 'items');
  const { id } = chooseCa(items, textOption(values, 'ca'));
  const input = { ca: id, serial: textOption(values, 'SERIAL')!, replacedBy };
  const marked = await callRoute(server, 'PUT /admin/ca/{ca}/subordinates/{serial}', input);
  show(values, context, marked, ({ serial, successor }) => {
    const state =
      successor === null
        ? 'is not replaced'
        : `is replaced by ${successor}, so Akamu no longer warns of its expiry`;
    return messageText(`the subordinate CA ${serial} ${state}`, context.widths?.print);
  });
}
