// `akamu cert prune`: shows what a retention deletes, and confirms it.
// Invariant: it confirms the cutoff that it showed, however long the prompt was open.

import { withContext } from '../../../core/lib/explanation.ts';
import { CLOCK_GRACE_MS, pluralize } from '../../../core/lib/time.ts';
import { formatDate, formatMinute, printableData } from '../../../io/printable.ts';
import { AdminFailure, callRoute, requireAllowed } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  UsageError,
} from '../../cli/command.ts';
import { daysOption, formatDetails } from '../../cli/search-results.ts';
import { confirm, findServer, report, show } from '../../cli/server-command.ts';
import type { Preview, Retention } from './schemas.ts';
import { RETENTION_DAYS } from './settings.ts';
import { explainWait, waitingText } from './waiting.ts';

type Plan = Retention & { readonly preview: Preview };

const QUESTION = 'Permanently delete them on every node, and keep pruning? Type yes to confirm: ';

export async function pruneCertificates(values: OptionValues, context: Context): Promise<ExitCode> {
  const days = retentionOption(values);
  const server = await findServer(values, context);
  const plan = {
    ...(await callRoute(server, 'GET /admin/retention', {}, 'days')),
    preview: await callRoute(server, 'GET /admin/retention/preview', { days }, 'count'),
  };
  if (values.has('dry-run')) {
    show(values, context, plan, planText);
    return EXIT.ok;
  }
  await requireAllowed(server, 'POST', '/admin/retention/prune');
  if (plan.days === null) {
    throw new AdminFailure({
      problem: 'certificates are kept forever',
      fix: howToEnable(plan.preview),
    });
  }
  if (plan.waitsFor !== null && plan.waitsFor.reason !== 'confirmation') {
    const reason = explainWait(printableData(plan.waitsFor));
    throw new AdminFailure(withContext('cannot prune yet', reason));
  }
  context.stderr(formatDetails(previewRows('will delete', plan.preview)));
  if (!(await confirm(values, context, QUESTION, 'nothing was deleted'))) return EXIT.failure;
  const before = new Date(plan.preview.beforeMs).toISOString();
  const response = await callRoute(server, 'POST /admin/retention/prune', { before }, 'changed');
  report(values, context, response, () => {
    return 'pruning in the background; see what is left with: akamu cert prune --dry-run';
  });
  return EXIT.ok;
}

function retentionOption(values: OptionValues): number | undefined {
  if (values.has('retention') && !values.has('dry-run')) {
    throw new UsageError({
      problem: '--retention needs --dry-run',
      fix: 'to prune, set certificate_retention_days',
    });
  }
  return daysOption(values, 'retention', RETENTION_DAYS);
}

function planText(plan: Plan): string {
  const { days, beforeMs, preview } = plan;
  return formatDetails([
    ['retention', days === null ? 'forever' : `${days} days after expiry`],
    ['pruning', stateText(plan)],
    ['cutoff', beforeMs === null ? null : `${formatMinute(beforeMs)} UTC`],
    ...previewRows('would delete', preview),
    ['to enable', days === preview.days ? null : howToEnable(preview)],
  ]);
}

function stateText({ days, beforeMs, waitsFor, isPruning, preview }: Plan): string {
  if (waitsFor !== null) return waitingText(waitsFor);
  if (isPruning) return 'in progress';
  if (days === null) return 'off';
  const wasRaised = days === preview.days && (beforeMs ?? 0) > preview.beforeMs + CLOCK_GRACE_MS;
  return wasRaised ? 'automatic; the cutoff is from a shorter retention' : 'automatic';
}

function previewRows(
  label: string,
  { count, isCapped, beforeMs }: Preview,
): Parameters<typeof formatDetails>[0] {
  const certificates = `${isCapped ? 'over ' : ''}${pluralize(count, 'certificate')}`;
  // The cutoff keeps moving, so the archive takes everything that has expired.
  const archive = `akamu cert export FILE --expires-before ${formatDate(Date.now())}`;
  return [
    [label, `${certificates} that expired before ${formatMinute(beforeMs)} UTC`],
    ['to archive', count === 0 ? null : archive],
  ];
}

function howToEnable({ days }: Preview): string {
  return `set [server] certificate_retention_days = ${days} on every node`;
}
