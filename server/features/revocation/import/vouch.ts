// `akamu cert vouch`: lists the imported certificates that no CRL covers, and accepts them as valid.
// With --index-lines, it does the same for the lines of index.txt that were not applied.
// Invariant: it never vouches for a certificate that was missing from the list because it came later.

import { timestampNode } from '../../../../core/crdt/hlc.ts';
import { VOUCH_PAGE } from '../../../../core/features/revocation/index-lines.ts';
import { shortSerial } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { formatDate, printableData } from '../../../../io/printable.ts';
import { type AdminServer, callRoute, requireAllowed } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { fetchPages, table } from '../../../cli/search-results.ts';
import { confirm, findServer, note, report } from '../../../cli/server-command.ts';
import { isIssuedBy } from '../../certificates/api/parameters.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import { lineProblem } from './contract.ts';
import type { CoverageItem, IndexLineItem } from './schemas.ts';

export async function vouchForImports(values: OptionValues, context: Context): Promise<ExitCode> {
  if (values.has('index-lines')) return vouchForLines(values, context);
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
  const groups = Map.groupBy(
    certificates,
    ({ ca, importedAt }) => `${ca} ${timestampNode(importedAt)}`,
  );
  for (const group of groups.values()) {
    const { serial } = group.reduce((a, b) => (a.importedAt < b.importedAt ? b : a));
    await callRoute(server, 'POST /admin/import/vouch', { serial }, 'changed');
  }
  return finish(`vouched for ${count}`);
}

async function vouchForLines(values: OptionValues, context: Context): Promise<ExitCode> {
  const dryRun = values.has('dry-run');
  const server = await findServer(values, context);
  if (!dryRun) await requireAllowed(server, 'POST', '/admin/import/lines/vouch');
  const lines = await fetchLines(server, textOption(values, 'ca'));
  const count = pluralize(lines.length, 'line');
  const finish = (text: string): ExitCode => {
    report(values, context, { dryRun, lines }, () => text);
    return EXIT.ok;
  };
  if (lines.length === 0) return finish('no line of index.txt needs vouching for');
  (values.has('json') ? context.stderr : context.print)(linesText(lines));
  const [only, ...others] = new Set(lines.map(({ ca }) => ca));
  const ca = only && others.length === 0 ? only : 'CA';
  note(context, `to revoke one, run: akamu revoke SERIAL --without-certificate --ca ${ca}`);
  if (dryRun) return finish(`would vouch for ${count}`);
  const question = `Let ${pluralize(lines.length, 'certificate')} stay valid? Type yes to confirm: `;
  if (!(await confirm(values, context, question, 'nothing was vouched for'))) return EXIT.failure;
  for (let at = 0; at < lines.length; at += VOUCH_PAGE) {
    const ids = lines.slice(at, at + VOUCH_PAGE).map(({ id }) => id);
    await callRoute(server, 'POST /admin/import/lines/vouch', { ids }, 'changed');
  }
  return finish(`vouched for ${count}`);
}

async function fetchLines(server: AdminServer, ca: string | undefined) {
  await checkFilters(server, { ca });
  const lines: IndexLineItem[] = [];
  for await (const { items } of fetchPages(server, 'GET /admin/import/lines', {})) {
    lines.push(...items.filter((item) => ca === undefined || item.ca === ca));
  }
  return lines;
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
  return `${table([['SERIAL', 'PROBLEM', 'NAMES'], ...rows]).join('\n')}\n`;
}

/** Not a table, because revoking needs the full serial number, which fills half a line. */
function linesText(lines: readonly IndexLineItem[]): string {
  const texts = printableData(lines).map((line) => {
    const { serial, subject, ca, notAfterMs } = line;
    const issuer = ca === null ? 'unknown CA' : `CA ${ca}`;
    return `${serial} ${subject}\n  ${lineProblem(line)}; ${issuer}; expires ${formatDate(notAfterMs)}\n`;
  });
  return texts.join('');
}
