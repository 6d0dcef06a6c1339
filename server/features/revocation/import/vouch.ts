// `akamu cert vouch`: lists the imported certificates that no CRL covers, and accepts them as valid.
// Invariant: it never vouches for a certificate that was missing from the list because it came later.

import { timestampNode } from '../../../../core/crdt/hlc.ts';
import { shortSerial } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printableData } from '../../../../io/printable.ts';
import { groupBy } from '../../../api/find.ts';
import { type AdminServer, callRoute, requireAllowed } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { fetchPages, table } from '../../../cli/search-results.ts';
import { confirm, findServer, report } from '../../../cli/server-command.ts';
import { checkFilters, isIssuedBy } from '../../acme/cli/filters.ts';
import type { CoverageItem } from './schemas.ts';

export async function vouchForImports(values: OptionValues, context: Context): Promise<ExitCode> {
  const dryRun = values.has('dry-run');
  const server = await findServer(values, context);
  if (!dryRun) await requireAllowed(server, 'POST', '/admin/import/vouch');
  const certificates = await fetchUncovered(server, textOption(values, 'ca'));
  const count = pluralize(certificates.length, 'certificate');
  const finish = (text: string): ExitCode => {
    report(values, context, { dryRun, certificates }, () => text);
    return EXIT.ok;
  };
  if (certificates.length === 0) return finish('no imported certificate needs vouching for');
  (values.has('json') ? context.stderr : context.print)(listText(certificates));
  if (dryRun) return finish(`would vouch for ${count}`);
  const question = `Vouch that the old CA has not revoked ${count}? Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was vouched for'))) return EXIT.failure;
  const groups = groupBy(
    certificates,
    ({ ca, importedAt }) => `${ca} ${timestampNode(importedAt)}`,
  );
  for (const group of groups.values()) {
    const { serial } = group.reduce((a, b) => (a.importedAt < b.importedAt ? b : a));
    await callRoute(server, 'POST /admin/import/vouch', { serial }, 'changed');
  }
  return finish(`vouched for ${count}`);
}

async function fetchUncovered(
  server: AdminServer,
  ca: string | undefined,
): Promise<readonly CoverageItem[]> {
  await checkFilters(server, { ca });
  const uncovered: CoverageItem[] = [];
  for await (const { items } of fetchPages(server, 'GET /admin/import/coverage', {})) {
    uncovered.push(...items.filter((item) => item.gap !== undefined && isIssuedBy(ca, item.ca)));
  }
  return uncovered;
}

function listText(certificates: readonly CoverageItem[]): string {
  const rows = printableData(certificates).map(({ serial, gap, names }) => {
    return [shortSerial(serial), gap!, names.join(', ')];
  });
  return `${table([['SERIAL', 'PROBLEM', 'NAMES'], ...rows], true).join('\n')}\n`;
}
