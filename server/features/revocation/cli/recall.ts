// `akamu recall …`: starts, shows and ends recalls, which ask clients to renew certificates now.
// Invariant: exactly the certificates that were shown and confirmed are recalled.
// Never here: carrying out a recall (server/features/revocation/recall-job.ts).

import { pluralize } from '../../../../core/lib/time.ts';
import { formatDate, shellWord } from '../../../../io/printable.ts';
import type { Api } from '../../../api/route.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { daysOption, showFound } from '../../../cli/search-results.ts';
import { confirm, findServer, show } from '../../../cli/server-command.ts';
import { parseReason } from '../../ca/cli/reason.ts';
import { queryOf } from '../../certificates/cli/certificates.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import { REVOKE_IN_DAYS, recallOf } from '../actions.ts';
import type { RecallItem } from '../queries.ts';
import { select } from '../selection.ts';
import { printSelected, printWarnings } from './preview.ts';

type Unlisted = Api['POST /admin/recalls/{recall}']['response']['unlisted'];

/** The interval between progress messages. */
const PROGRESS_MS = 5_000;
const TITLES = ['RECALL', 'WAITING', 'REPLACED', 'REVOKED', 'TOTAL', 'REVOCATION'];

export async function startRecall(values: OptionValues, context: Context): Promise<ExitCode> {
  const query = queryOf(values);
  const reason = parseReason(textOption(values, 'reason') ?? 'superseded');
  if (typeof reason !== 'number') throw new UsageError(reason);
  const revokeInDays = daysOption(values, 'revoke-in', REVOKE_IN_DAYS);
  if (Object.values(query).every((value) => value === undefined)) {
    throw new UsageError({
      problem: 'select certificates with a filter',
      fix: '--ca ID selects all of one CA',
    });
  }
  const options = {
    name: textOption(values, 'as'),
    reason,
    explanation: textOption(values, 'explanation'),
    revokeInDays,
    revokeReplaced: values.has('revoke-replaced'),
  };
  const { name, ...action } = recallOf(options, Date.now());
  const server = await findServer(values, context);
  const { items, warnings } = await select(server, query, action);
  printSelected(context, items, query.name);
  printWarnings(context, warnings);
  if (items.length === 0) {
    await checkFilters(server, query);
    throw new AdminFailure('no valid certificates match');
  }
  const question = `${action.question(pluralize(items.length, 'certificate'))} Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was recalled'))) return EXIT.failure;
  const bodies = action.bodies(items.map(({ serial }) => serial));
  const { recalled, unlisted } = await recall(server, context, name, bodies, items.length);
  context.stderr(
    `${pluralize(recalled, 'certificate')} recalled as ${name}; track progress with: akamu recall list\n`,
  );
  if (values.has('json')) show(values, context, { recall: name, recalled, unlisted }, () => '');
  if (unlisted === undefined) return EXIT.ok;
  const { count, cause, fix } = unlisted;
  throw new AdminFailure({
    problem: `no CRL would list ${count} of them once revoked, because ${cause}`,
    fix,
  });
}

export async function listRecalls(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const { items } = await callRoute(server, 'GET /admin/recalls', {}, 'items');
  showFound(values, context, { items, next: null }, TITLES, rowOf);
  if (items.length > 0 && !values.has('json')) {
    context.stderr(
      'list the certificates with: akamu cert list --recall RECALL --progress waiting\n',
    );
  }
}

export async function endRecall(values: OptionValues, context: Context): Promise<void> {
  const name = textOption(values, 'RECALL')!;
  const server = await findServer(values, context);
  const answer = await callRoute(server, 'POST /admin/recalls/{recall}/end', { recall: name });
  show(values, context, answer, ({ changed, isEnding }) => {
    const more = '; the rest follow in the background, see: akamu recall list\n';
    return `${pluralize(changed, 'certificate')} no longer recalled${isEnding ? more : '\n'}`;
  });
}

/** Progress is kept, so an interrupted run prints how to resume. */
async function recall(
  server: AdminServer,
  context: Context,
  name: string,
  bodies: readonly Omit<Api['POST /admin/recalls/{recall}']['input'], 'recall'>[],
  total: number,
): Promise<{ readonly recalled: number; readonly unlisted: Unlisted }> {
  let current = 0;
  let unlisted: Unlisted;
  let lastReportMs = performance.now();
  for (const body of bodies) {
    if (performance.now() >= lastReportMs + PROGRESS_MS) {
      context.stderr(`recalled ${current} of ${total}\n`);
      lastReportMs = performance.now();
    }
    try {
      const batch = await callRoute(server, 'POST /admin/recalls/{recall}', {
        ...body,
        recall: name,
      });
      current += batch.current;
      if (batch.unlisted !== undefined) {
        unlisted = { ...batch.unlisted, count: batch.unlisted.count + (unlisted?.count ?? 0) };
      }
    } catch (error) {
      if (current > 0) {
        context.stderr(
          `${pluralize(current, 'certificate')} recalled as ${name}; to recall the rest, run again with --as ${shellWord(name)}\n`,
        );
      }
      throw error;
    }
  }
  return { recalled: current, unlisted };
}

function rowOf(item: RecallItem): readonly string[] {
  const { id, waiting, replaced, revoked, total, revokeMs, revokesReplaced, isOver, isEnding } =
    item;
  const fate = [
    ...(revokesReplaced ? ['on renewal'] : []),
    ...(revokeMs === undefined ? [] : [formatDate(revokeMs)]),
  ];
  return [
    id,
    ...[isOver ? 0 : waiting, replaced, revoked, total].map(String),
    isOver ? (isEnding ? 'ending' : 'ended') : (item.valid !== 0 && fate.join(' or ')) || 'none',
  ];
}
