// `akamu recall …`: starts, shows and ends recalls, which ask clients to renew certificates now.
// Invariant: exactly the certificates that were shown and confirmed are recalled.
// Never here: carrying out a recall (server/features/revocation/recall-job.ts).

import { DAY_MS, pluralize } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { formatDate, shellWord } from '../../../../io/printable.ts';
import type { Api } from '../../../api/route.ts';
import {
  AdminFailure,
  type AdminServer,
  callRoute,
  requireAllowed,
} from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { daysOption, formatTimestamp, showFound } from '../../../cli/search-results.ts';
import { confirm, findServer, show, warn } from '../../../cli/server-command.ts';
import { parseReason } from '../../ca/cli/reason.ts';
import { fetchLive, queryOf } from '../../certificates/cli/certificates.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import type { RecallItem } from '../queries.ts';
import { warnOfSameKeys } from './same-key.ts';
import { previewSelection, warnOfEnrolled, warnOfLostPeriods } from './selection.ts';

type Unlisted = Api['POST /admin/recalls/{recall}']['response']['unlisted'];

/** The most certificates that the server accepts per request. */
export const BATCH = 200;
const MAX_CERTIFICATES = 1_000_000;
/** The interval between progress messages. */
const PROGRESS_MS = 5_000;
const TITLES = ['RECALL', 'WAITING', 'REPLACED', 'REVOKED', 'TOTAL', 'REVOCATION'];
const KEYS_STAY_USABLE = {
  problem: 'a key is blocked only once its certificate is revoked, so a renewal may keep it',
  fix: 'make sure that these clients renew with new keys',
};

export async function startRecall(values: OptionValues, context: Context): Promise<ExitCode> {
  const query = queryOf(values);
  const reason = parseReason(textOption(values, 'reason') ?? 'superseded');
  if (typeof reason !== 'number') throw new UsageError(reason);
  const days = daysOption(values, 'revoke-in', { min: 0, max: 9_999 });
  if (Object.values(query).every((value) => value === undefined)) {
    throw new UsageError(
      `select certificates with a filter; --ca default selects all certificates ` +
        'of the default CA',
    );
  }
  const name =
    textOption(values, 'as') ?? `recall-${formatTimestamp(Date.now()).replace(/\D/g, '')}`;
  const terms = {
    reason,
    explanation: textOption(values, 'explanation'),
    revokeAt: days === undefined ? undefined : new Date(Date.now() + days * DAY_MS).toISOString(),
    revokeReplaced: values.has('revoke-replaced'),
  };
  const server = await findServer(values, context);
  await requireAllowed(server, 'POST', `/admin/recalls/${encodeURIComponent(name)}`);
  await warnOfLostPeriods(server, context);
  if (query.exactName !== undefined) await checkFilters(server, query);
  const { items, next } = await fetchLive(server, query, MAX_CERTIFICATES);
  if (next !== null) {
    throw new AdminFailure({
      problem: `more than ${MAX_CERTIFICATES} certificates match`,
      fix: 'recall them in batches with the same --as name',
    });
  }
  await previewSelection(server, context, query, items);
  if (items.length === 0) throw new AdminFailure('no valid certificates match');
  warnOfEnrolled(
    context,
    items,
    'a recall cannot notify them or lock them out',
    'make each one renew or enroll again before it is revoked, because a revoked certificate cannot renew; ',
  );
  const fate = fateOf(days, values.has('revoke-replaced'));
  const question = `Ask clients to renew ${pluralize(items.length, 'certificate')} now, and ${fate}? Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was recalled'))) return EXIT.failure;
  const serials = items.map(({ serial }) => serial);
  const { recalled, unlisted } = await recall(server, context, name, serials, terms);
  context.stderr(
    `${pluralize(recalled, 'certificate')} recalled as ${name}; track progress with: akamu recall list\n`,
  );
  if (values.has('json')) show(values, context, { recall: name, recalled, unlisted }, () => '');
  if (reason === REVOCATION_REASONS.keyCompromise) warn(context, KEYS_STAY_USABLE);
  await warnOfSameKeys(server, context, serials, reason);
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
  serials: readonly string[],
  terms: Omit<Api['POST /admin/recalls/{recall}']['input'], 'recall' | 'serials'>,
): Promise<{ readonly recalled: number; readonly unlisted: Unlisted }> {
  let current = 0;
  let unlisted: Unlisted;
  let lastReportMs = performance.now();
  for (let at = 0; at < serials.length; at += BATCH) {
    if (performance.now() >= lastReportMs + PROGRESS_MS) {
      context.stderr(`recalled ${at} of ${serials.length}\n`);
      lastReportMs = performance.now();
    }
    const input = { ...terms, recall: name, serials: serials.slice(at, at + BATCH) };
    try {
      const batch = await callRoute(server, 'POST /admin/recalls/{recall}', input);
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

function fateOf(days: number | undefined, isOnceReplaced: boolean): string {
  const when = [
    ...(isOnceReplaced ? ['an hour after it is replaced'] : []),
    ...(days === undefined ? [] : [`in ${days} days at the latest`]),
  ];
  return when.length === 0 ? 'revoke none' : `revoke each ${when.join(', ')}`;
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
    ...[waiting, replaced, revoked, total].map(String),
    isOver ? (isEnding ? 'ending' : 'ended') : fate.join(' or ') || 'none',
  ];
}
