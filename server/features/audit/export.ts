// `akamu audit export`: streams the stored chains to a file, in the format of `audit_log_file`.

import { printable, quote } from '../../../io/printable.ts';
import { AdminFailure } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import { writeNewFile } from '../../cli/new-file.ts';
import { timeOption } from '../../cli/search-results.ts';
import { findServer, printError } from '../../cli/server-command.ts';
import { downloadChain, listChains, resolveNodeId } from './download.ts';
import { positionLines } from './feed.ts';
import { isSelected } from './queries.ts';
import { verifyChains } from './verify-chain.ts';

/** Exits with 1 if a stored chain is broken, which the file, with its fresh hashes, may not show. */
export async function exportAudit(values: OptionValues, context: Context): Promise<ExitCode> {
  const file = textOption(values, 'FILE')!;
  const sinceMs = timeOption(values, 'since') ?? 0;
  const server = await findServer(values, context);
  const prefix = textOption(values, 'node');
  const node = prefix && (await resolveNodeId(server, prefix));
  const stored = await listChains(server);
  const chains = stored.chains.filter((name) => isSelected(name, { node }));
  if (node && ![...chains, ...stored.headless].some((name) => name.startsWith(node))) {
    throw new AdminFailure({
      problem: `node ${quote(node)} has no audit log`,
      fix: 'to see the nodes, run',
      command: 'akamu cluster status',
    });
  }
  let count = 0;
  async function* chunks(): AsyncGenerator<string> {
    for (const chain of chains) {
      // Take every line after the first match, so that a clock that was set back leaves no gap.
      let hasStarted = false;
      for await (const { pages } of downloadChain(server, chain)) {
        const lines = pages
          .flatMap((page) => positionLines({ ...page, chain }))
          .filter(({ atMs }) => (hasStarted ||= atMs >= sinceMs));
        count += lines.length;
        yield lines.map(({ text }) => `${text}\n`).join('');
      }
    }
  }
  await writeNewFile(file, chunks());
  context.stderr(`wrote ${count} ${count === 1 ? 'entry' : 'entries'} to ${printable(file)}\n`);
  const verdicts = await verifyChains(chains, (chain) => downloadChain(server, chain));
  if (stored.headless.length === 0 && verdicts.every(({ faults }) => faults.length === 0))
    return EXIT.ok;
  printError(context, {
    problem: 'some stored entries are changed or missing',
    fix: 'run',
    command: 'akamu audit verify',
  });
  return EXIT.failure;
}
