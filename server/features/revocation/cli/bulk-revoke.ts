// `akamu cert revoke`. Invariant: exactly the confirmed certificates are revoked, and repeating the
// command is not an error.

import { distinctExplanations, withContext } from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printableData, truncateList } from '../../../../io/printable.ts';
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
import { fetchFound } from '../../../cli/search-results.ts';
import {
  confirm,
  findServer,
  note,
  printError,
  report,
  show,
} from '../../../cli/server-command.ts';
import { parseReason } from '../../ca/cli/reason.ts';
import type { LostPeriod } from '../../certificates/api/schemas/certificates.ts';
import { fetchLive, queryOf } from '../../certificates/cli/certificates.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import { certificateNamedBy } from '../../certificates/cli/serial.ts';
import { accessLines } from '../../certificates/enrollment-text.ts';
import type { CertificateItem } from '../../certificates/queries/certificates.ts';
import type { SameKey } from '../../certificates/queries/same-key.ts';
import { isUnlisted, revokeCertificate } from './revoke.ts';
import { warnOfLostFiles } from './revoke-serial.ts';
import { warnOfSameKeys } from './same-key.ts';
import {
  fetchRenamed,
  MAX_REVOKED,
  PREVIEW,
  previewSelection,
  warnOfEnrolled,
  warnOfLostPeriods,
} from './selection.ts';

type Failure = { readonly serial: string; readonly error: AdminFailure };

export const AT_ONCE = 8;
const MAX_HOLDERS = 5;

/** Revokes the given certificate, or all matching ones after a preview and confirmation. */
export async function revokeCertificates(
  values: OptionValues,
  context: Context,
): Promise<ExitCode> {
  const query = queryOf(values);
  const filters = values.has('without-certificate') ? { ...query, ca: undefined } : query;
  const hasFilter = Object.values(filters).some((value) => value !== undefined);
  if (values.has('SERIAL')) {
    if (hasFilter) throw new UsageError('give either a serial number or filters, not both');
    if (values.has('dry-run')) return previewOne(values, context);
    await revokeCertificate(values, context);
    return EXIT.ok;
  }
  const stray = ['without-certificate', 'force'].find((name) => values.has(name));
  if (stray !== undefined) throw new UsageError(`--${stray} needs a serial number`);
  const reason = parseReason(textOption(values, 'reason') ?? 'unspecified');
  if (typeof reason !== 'number') throw new UsageError(reason);
  if (!hasFilter) {
    throw new UsageError(
      'give a serial number, or select certificates with a filter, such as --exact-name, --account or --key',
    );
  }
  const server = await findServer(values, context);
  await requireAllowed(server, 'POST', '/admin/revoke');
  const lostPeriods = await warnOfLostPeriods(server, context);
  await warnOfLostFiles(server, context, query, reason);
  if (query.exactName !== undefined) await checkFilters(server, query);
  // Revoking an expired certificate dismisses the warning about it.
  const state = query.renewal === 'missed' ? 'expired' : 'valid';
  const { items: matches, next } =
    state === 'valid'
      ? await fetchLive(server, query, MAX_REVOKED)
      : await fetchFound(server, 'GET /admin/certs', { ...query, state }, MAX_REVOKED);
  if (next !== null)
    throw new AdminFailure({
      problem: `more than ${MAX_REVOKED} certificates match`,
      fix: 'use a narrower filter',
    });
  const items = [...(await fetchRenamed(server, context, query)), ...matches];
  await previewSelection(server, context, query, items);
  // A typo must not look like a revocation that is already done.
  if (items.length === 0) await checkFilters(server, query);
  if (values.has('dry-run')) return reportDryRun(values, context, items, lostPeriods);
  if (items.length === 0) {
    context.stderr(`no ${state} certificates match; nothing to revoke\n`);
    if (values.has('json'))
      show(values, context, { revoked: [], failed: [], lostPeriods }, () => '');
    return EXIT.ok;
  }
  // People get their own advice after the revocation.
  const machines = items.filter(({ person }) => !person);
  warnOfEnrolled(context, machines, 'revocation alone does not lock them out');
  return (await revokeFound(server, values, context, items, reason, lostPeriods))
    ? EXIT.ok
    : EXIT.failure;
}

async function previewOne(values: OptionValues, context: Context): Promise<ExitCode> {
  if (values.has('without-certificate'))
    throw new UsageError('--without-certificate has no dry run');
  const server = await findServer(values, context);
  const { stored } = await certificateNamedBy(server, textOption(values, 'SERIAL')!, context);
  await previewSelection(server, context, {}, [stored]);
  return reportDryRun(values, context, stored.state === 'revoked' ? [] : [stored]);
}

function reportDryRun(
  values: OptionValues,
  context: Context,
  items: readonly CertificateItem[],
  lostPeriods?: readonly LostPeriod[],
) {
  const result = {
    dryRun: true,
    revoked: items.map(({ serial }) => serial),
    failed: [],
    lostPeriods,
  };
  report(values, context, result, () => `would revoke ${pluralize(items.length, 'certificate')}`);
  return EXIT.ok;
}

async function revokeFound(
  server: AdminServer,
  values: OptionValues,
  context: Context,
  items: readonly CertificateItem[],
  reason: number,
  lostPeriods: readonly LostPeriod[] | undefined,
): Promise<boolean> {
  const question = `Permanently revoke ${pluralize(items.length, 'certificate')}? Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was revoked'))) return false;
  const revoked = new Map<string, SameKey | null | undefined>();
  const access = new Set<string>();
  const failed: Failure[] = [];
  const unlisted: Failure[] = [];
  const left = [...items];
  const work = async (): Promise<void> => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const { serial } = next;
      try {
        const response = await callRoute(server, 'POST /admin/revoke', { serial, reason });
        revoked.set(serial, response.sameKey);
        const { names = [], ...holder } = printableData(response);
        if (holder.enrollment) access.add(`${names[0]}: ${accessLines(holder).join('\n')}`);
      } catch (error) {
        if (!(error instanceof AdminFailure)) throw error;
        (isUnlisted(error) ? unlisted : failed).push({ serial, error });
      }
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  for (const { serial, error } of failed.slice(0, PREVIEW))
    printError(context, withContext(serial, error));
  if (failed.length > PREVIEW) printError(context, `and ${failed.length - PREVIEW} more`);
  for (const error of distinctExplanations(unlisted.map((each) => each.error)))
    printError(context, error);
  const counts = [
    `${pluralize(revoked.size, 'certificate')} revoked`,
    ...(unlisted.length > 0 ? [`${unlisted.length} stored but on no CRL`] : []),
    ...(failed.length > 0 ? [`${failed.length} failed; run the command again to retry`] : []),
    ...(lostPeriods ? ['but any that the restore has lost stay valid'] : []),
  ];
  context.stderr(`${counts.join(', ')}\n`);
  for (const line of truncateList([...access], MAX_HOLDERS)) note(context, line);
  const result = {
    revoked: [...revoked.keys()],
    failed: [...failed, ...unlisted].map(({ serial, error }) => ({
      serial,
      reason: error.message,
    })),
    lostPeriods,
  };
  if (values.has('json')) show(values, context, result, () => '');
  const stored = [...result.revoked, ...unlisted.map(({ serial }) => serial)];
  await warnOfSameKeys(server, context, stored, reason, revoked);
  return result.failed.length === 0;
}
