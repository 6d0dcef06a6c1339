// `akamu audit`: shows and exports the audit log of all nodes, and verifies that no line was changed
// or removed. Invariant: hash chains are verified here, from the stored lines, not by the queried
// node. Never here: which events are logged (server/features/audit/audit-log.ts).

import { isFork } from '../../../core/features/audit/page.ts';
import type { NodeNames } from '../../../core/gossip/contract.ts';
import { plainJson, printable, quote, truncateList, wrap } from '../../../io/printable.ts';
import { MAX_ITEMS } from '../../api/find.ts';
import { AdminFailure } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  printsToTerminal,
  textOption,
  UsageError,
} from '../../cli/command.ts';
import { splitPhrase, wrapLine } from '../../cli/layout.ts';
import { writeNewFile } from '../../cli/new-file.ts';
import { withProgress } from '../../cli/progress.ts';
import { readRouteOptions } from '../../cli/route-options.ts';
import { fetchPages, timeOption } from '../../cli/search-results.ts';
import { findServer, printError, warnIfGiven } from '../../cli/server-command.ts';
import { downloadChain, fetchNodeNames, listChains, resolveNodeId } from './download.ts';
import { positionLines } from './feed.ts';
import { chainLabel, withNodeNames, writerName } from './node-names.ts';
import { AUDIT_FILTERS } from './parameters.ts';
import { type AuditLine, isSelected } from './queries.ts';
import { newestFirst, otherFields, sentenceText, valueText } from './sentences.ts';
import { verifyChains } from './verify-chain.ts';
import { type Verdict, verifyFile } from './verify-copy.ts';

const MAX_SHOWN_ERRORS = 10;
const LINES = 50;
const INDENT = '    ';

export async function showAudit(values: OptionValues, context: Context): Promise<void> {
  const limit = Number(textOption(values, 'limit') ?? LINES);
  if (!Number.isInteger(limit) || limit < 1) {
    throw new UsageError('--limit must be a positive integer');
  }
  const config = await findServer(values, context);
  const node = textOption(values, 'node');
  const query = {
    ...readRouteOptions(AUDIT_FILTERS, values),
    text: textOption(values, 'text')?.split(' '),
    node: node && (await resolveNodeId(config, node)),
  };
  const names = await fetchNodeNames(config);
  const print = (lines: readonly AuditLine[]): void => {
    for (const line of lines) context.print(entryText(line, names, context.widths?.print));
  };
  let waiting: AuditLine[] = [];
  let left = limit;
  let isMore = false;
  for await (const { items, next } of fetchPages(config, 'GET /admin/audit', query, limit)) {
    if (values.has('json')) for (const item of items) context.print(`${plainJson(item)}\n`);
    else {
      // The oldest entries wait for the next page, which may have newer ones.
      waiting = newestFirst([...waiting, ...items]);
      print(waiting.splice(0, waiting.length - MAX_ITEMS));
    }
    left -= items.length;
    isMore = next !== null;
    if (!context.isRead()) break;
  }
  print(waiting);
  if (left === limit && !values.has('json')) {
    const hint = node ? ' for this node; to see the nodes, run: akamu cluster status' : '';
    context.stderr(`no results${hint}\n`);
  }
  if (left === 0 && isMore)
    context.stderr(
      `showing the first ${limit === 1 ? 'entry' : `${limit} entries`}; use --limit to see more\n`,
    );
}

/** Exits with 1 if a chain is broken. Verifying a file needs no server. */
export async function verifyAudit(values: OptionValues, context: Context): Promise<ExitCode> {
  const file = textOption(values, 'file');
  if (file !== undefined) {
    warnIfGiven(values, context, ['server', 'token-file', 'root-file'], '--file needs no server');
    const { verdicts, skipped } = await withProgress(context, 'verifying', (progress) =>
      verifyFile(file, progress),
    );
    if (skipped > 0) context.stderr(`other syslog messages skipped: ${skipped}\n`);
    return showVerdicts(verdicts, {}, values, context);
  }
  const config = await findServer(values, context);
  const { chains, headless } = await listChains(config);
  const verdicts = await withProgress(context, 'verifying', (progress) =>
    verifyChains(chains, (name) => downloadChain(config, name), progress),
  );
  const lost = headless.map((node) => {
    return { node, first: 0, last: 0, hash: '', faults: ['the last page is missing'] };
  });
  return showVerdicts([...verdicts, ...lost], await fetchNodeNames(config), values, context);
}

function showVerdicts(
  verdicts: readonly Verdict[],
  names: NodeNames,
  values: OptionValues,
  context: Context,
): ExitCode {
  if (values.has('json')) context.print(`${plainJson(verdicts)}\n`);
  else {
    for (const verdict of verdicts) {
      context.print(`${wrapLine(verdictText(verdict, names), printsToTerminal(context))}\n`);
    }
  }
  if (verdicts.length === 0) context.stderr('there is no audit log yet\n');
  if (verdicts.some(({ node }) => isFork(node))) {
    context.stderr('the -fork- chains keep lines displaced by a restore, a clone or data loss\n');
  }
  return verdicts.every(({ faults }) => faults.length === 0) ? EXIT.ok : EXIT.failure;
}

function verdictText({ node, first, last, hash, faults }: Verdict, names: NodeNames): string {
  if (node === '') {
    const [error = '', ...more] = faults;
    return `${error}${more.length === 0 ? '' : ` (and ${more.length} more)`}`;
  }
  const chain = printable(chainLabel(node, names));
  const range = `lines ${first} to ${last}`;
  if (faults.length === 0) return `${chain}  ${range} are intact; final hash ${hash}`;
  const shown = truncateList(faults, MAX_SHOWN_ERRORS).map((error) => printable(error));
  return `${chain}  ${last === 0 ? '' : `${range}: `}${shown.join('; ')}`;
}

/** The time, the node and the console's sentence, then the other fields. A pipe gets one line. */
function entryText(line: AuditLine, names: NodeNames, width: number | undefined): string {
  const event = withNodeNames(line.event, names);
  const time = line.event.at.replace(/\.\d{3}Z$/, 'Z');
  const sentence = printable(`${time} ${writerName(line.node, names)} ${sentenceText(event)}`);
  const fields = Object.entries(otherFields(event)).map(([name, value]) => {
    const text = printable(valueText(value));
    return `${printable(name)}=${/^[^\s"]+$/.test(text) ? text : JSON.stringify(text)}`;
  });
  if (width === undefined) return `${[sentence, ...fields].join('  ')}\n`;
  const room = width - INDENT.length;
  // A field is broken only if it is longer than a line.
  const pieces = fields.flatMap((field) => splitPhrase(field, room));
  const words = sentence.split(' ').flatMap((word) => splitPhrase(word, room));
  const lines = [...wrap(words, room), ...wrap(pieces, room)];
  return `${lines.filter(Boolean).join(`\n${INDENT}`)}\n`;
}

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
