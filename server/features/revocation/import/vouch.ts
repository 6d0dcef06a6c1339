// `akamu cert vouch`: lists the imported certificates that no CRL covers, and accepts them as valid.
// With --index-lines, it does the same for the lines of index.txt that were not applied.
// Invariant: it never vouches for a certificate that was missing from the list because it came later.

import { timestampNode } from '../../../../core/crdt/hlc.ts';
import { VOUCH_PAGE } from '../../../../core/features/revocation/index-lines.ts';
import { shortSerial } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { formatDate, printableData } from '../../../../io/printable.ts';
import { chunks } from '../../../api/find.ts';
import { type AdminServer, callRoute, requireAllowed } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { fetchFound, fetchPages, table } from '../../../cli/search-results.ts';
import { confirm, findServer, note, report } from '../../../cli/server-command.ts';
import { isIssuedBy } from '../../certificates/api/parameters.ts';
import { checkFilters } from '../../certificates/cli/filters.ts';
import { lineProblem } from './contract.ts';
import type { CoverageItem, IndexLineItem } from './schemas.ts';

export async function vouchForImports(values: OptionValues, context: Context): Promise<ExitCode> {
  const dryRun = values.has('dry-run');
  const isForLines = values.has('index-lines');
  const ca = textOption(values, 'ca');
  const server = await findServer(values, context);
  const path = isForLines ? '/admin/import/lines/vouch' : '/admin/import/vouch';
  if (!dryRun) await requireAllowed(server, 'POST', path);
  await checkFilters(server, { ca });
  const review = await (isForLines ? reviewLines : reviewCertificates)(server, ca);
  const { noun, items, question } = review;
  const count = pluralize(items.length, noun);
  const finish = (text: string): ExitCode => {
    report(values, context, { dryRun, [isForLines ? 'lines' : 'certificates']: items }, () => text);
    return EXIT.ok;
  };
  if (items.length === 0) return finish(`no ${review.description} needs vouching for`);
  (values.has('json') ? context.stderr : context.print)(review.list);
  if ('hint' in review) note(context, review.hint);
  if (dryRun) return finish(`would vouch for ${count}`);
  const prompt = `${question} Type yes to confirm: `;
  if (!(await confirm(values, context, prompt, 'nothing was vouched for'))) return EXIT.failure;
  await review.vouch();
  return finish(`vouched for ${count}`);
}

async function reviewCertificates(server: AdminServer, ca: string | undefined) {
  const items: CoverageItem[] = [];
  for await (const page of fetchPages(server, 'GET /admin/import/coverage', {})) {
    items.push(...page.items.filter((item) => item.gap !== undefined && isIssuedBy(ca, item.ca)));
  }
  const vouch = async () => {
    const groups = Map.groupBy(items, (item) => `${item.ca} ${timestampNode(item.importedAt)}`);
    for (const group of groups.values()) {
      const { serial } = group.reduce((a, b) => (a.importedAt < b.importedAt ? b : a));
      await callRoute(server, 'POST /admin/import/vouch', { serial }, 'changed');
    }
  };
  const question = `Vouch that the old CA has not revoked ${pluralize(items.length, 'certificate')}?`;
  const list = listText(items);
  return { noun: 'certificate', description: 'imported certificate', items, list, question, vouch };
}

async function reviewLines(server: AdminServer, ca: string | undefined) {
  const all = await fetchFound(server, 'GET /admin/import/lines', {}, Infinity);
  const items = all.items.filter((item) => ca === undefined || item.ca === ca);
  const vouch = async () => {
    for (const part of chunks(items, VOUCH_PAGE)) {
      const ids = part.map(({ id }) => id);
      await callRoute(server, 'POST /admin/import/lines/vouch', { ids }, 'changed');
    }
  };
  const [only, ...others] = new Set(items.map((item) => item.ca));
  const issuer = only && others.length === 0 ? only : 'CA';
  const hint = `to revoke one, run: akamu revoke SERIAL --without-certificate --ca ${issuer}`;
  const question = `Let ${pluralize(items.length, 'certificate')} stay valid?`;
  const list = linesText(items);
  return { noun: 'line', description: 'line of index.txt', items, list, hint, question, vouch };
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
