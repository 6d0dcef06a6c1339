// `akamu ready`: whether the running server can serve clients now, for health checks and people.
// Invariant: exit code 0 only when the server itself said so.

import { printable } from '../../io/printable.ts';
import { AdminFailure, callAdmin } from './admin-client.ts';
import type { Context, ExitCode, OptionValues } from './command.ts';
import { withConfig } from './server-command.ts';

export function showReadiness(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu ready', values, context, async (config) => {
    const { status, text } = await callAdmin(config, 'GET', '/readyz');
    const said = text
      .trim()
      .split('\n')
      .map((line) => printable(line))
      .join('\n  ');
    if (status !== 200) throw new AdminFailure(said);
    context.print(`${said}\n`);
  });
}
