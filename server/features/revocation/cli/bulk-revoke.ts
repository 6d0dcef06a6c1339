// `akamu cert revoke`. Invariant: exactly the confirmed certificates are revoked, and repeating the
// command is not an error.

import { distinctExplanations, withContext } from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printableData, truncateList } from '../../../../io/printable.ts';
import {
  AdminFailure,
  type AdminServer,
  callRoute,
  inParallel,
  withKeepAlive,
} from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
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
import { queryOf } from '../../certificates/cli/certificates.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import { certificateNamedBy } from '../../certificates/cli/serial.ts';
import { accessLines } from '../../certificates/enrollment-text.ts';
import type { CertificateItem } from '../../certificates/queries/certificates.ts';
import { revocationOf } from '../actions.ts';
import { select } from '../selection.ts';
import { PREVIEW } from '../selection-warnings.ts';
import { printSelected, printWarnings } from './preview.ts';
import { isUnlisted, revokeCertificate, warnOfSameKey } from './revoke.ts';

type Failure = { readonly serial: string; readonly error: AdminFailure };

const MAX_HOLDERS = 5;

/** Revokes the given certificate, or all matching ones after a preview and confirmation. */
export async function revokeCertificates(
  values: OptionValues,
  context: Context,
): Promise<ExitCode> {
  const query = queryOf(values);
  const filters = values.has('without-certificate') ? { ...query, ca: undefined } : query;
  const hasFilter = Object.values(filters).some((value) => value !== undefined);
  const reason = parseReason(textOption(values, 'reason') ?? 'unspecified');
  if (typeof reason !== 'number') throw new UsageError(reason);
  if (values.has('SERIAL')) {
    if (hasFilter) throw new UsageError('give either a serial number or filters, not both');
    if (values.has('dry-run')) return previewOne(values, context, reason);
    await revokeCertificate(values, context);
    return EXIT.ok;
  }
  const stray = ['without-certificate', 'force'].find((name) => values.has(name));
  if (stray !== undefined) throw new UsageError(`--${stray} needs a serial number`);
  if (!hasFilter) {
    throw new UsageError(
      'give a serial number, or select certificates with a filter, such as --exact-name, --account or --key',
    );
  }
  const server = await findServer(values, context);
  const action = revocationOf(reason);
  const { items, warnings, lostPeriods } = await select(server, query, action);
  printSelected(context, items, query.name);
  printWarnings(context, warnings);
  // A typo must not look like a revocation that is already done.
  if (items.length === 0) await checkFilters(server, query);
  if (values.has('dry-run')) return reportDryRun(values, context, items, lostPeriods);
  if (items.length === 0) {
    const state = query.renewal === 'missed' ? 'expired' : 'valid';
    context.stderr(`no ${state} certificates match; nothing to revoke\n`);
    if (values.has('json'))
      show(values, context, { revoked: [], failed: [], lostPeriods }, () => '');
    return EXIT.ok;
  }
  return (await revokeFound(withKeepAlive(server), values, context, items, action, lostPeriods))
    ? EXIT.ok
    : EXIT.failure;
}

async function previewOne(
  values: OptionValues,
  context: Context,
  reason: number,
): Promise<ExitCode> {
  if (values.has('without-certificate'))
    throw new UsageError('--without-certificate has no dry run');
  const server = await findServer(values, context);
  const { stored } = await certificateNamedBy(server, textOption(values, 'SERIAL')!, context);
  printSelected(context, [stored]);
  await warnOfSameKey(server, context, stored.serial, reason);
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
  action: ReturnType<typeof revocationOf>,
  lostPeriods: readonly LostPeriod[] | undefined,
): Promise<boolean> {
  const question = `${action.question(pluralize(items.length, 'certificate'))} Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was revoked'))) return false;
  const revoked: string[] = [];
  const holders = new Map<string, Set<string>>();
  const failed: Failure[] = [];
  const unlisted: Failure[] = [];
  await inParallel(action.bodies(items.map(({ serial }) => serial)), async (body) => {
    const { serial } = body;
    try {
      const response = await callRoute(server, 'POST /admin/revoke', body);
      revoked.push(serial);
      const { names, ...holder } = printableData(response);
      const access = accessLines(holder).join('\n');
      if (access) holders.getOrInsert(access, new Set()).add(names[0] ?? serial);
    } catch (error) {
      if (!(error instanceof AdminFailure)) throw error;
      (isUnlisted(error) ? unlisted : failed).push({ serial, error });
    }
  });
  for (const { serial, error } of failed.slice(0, PREVIEW))
    printError(context, withContext(serial, error));
  if (failed.length > PREVIEW) printError(context, `and ${failed.length - PREVIEW} more`);
  for (const error of distinctExplanations(unlisted.map((each) => each.error)))
    printError(context, error);
  const counts = [
    `${pluralize(revoked.length, 'certificate')} revoked`,
    ...(unlisted.length > 0 ? [`${unlisted.length} stored but on no CRL`] : []),
    ...(failed.length > 0 ? [`${failed.length} failed; run the command again to retry`] : []),
    ...(lostPeriods ? ['but any that the restore has lost stay valid'] : []),
  ];
  context.stderr(`${counts.join(', ')}\n`);
  const advice = [...holders].map(([access, names]) => {
    return `${truncateList([...names], MAX_HOLDERS).join(', ')}: ${access}`;
  });
  for (const line of truncateList(advice, MAX_HOLDERS)) note(context, line);
  const result = {
    revoked,
    failed: [...failed, ...unlisted].map(({ serial, error }) => ({
      serial,
      reason: error.message,
    })),
    lostPeriods,
  };
  if (values.has('json')) show(values, context, result, () => '');
  return result.failed.length === 0;
}
