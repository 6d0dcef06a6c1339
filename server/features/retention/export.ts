// `akamu cert export`: streams certificates to a file, one line of JSON each. The revocations whose
// certificates are not stored follow them.

import { pluralize } from '../../../core/lib/time.ts';
import { formatMinute, printable } from '../../../io/printable.ts';
import { parseTimeParameter } from '../../api/search.ts';
import {
  AdminFailure,
  type AdminServer,
  callAdmin,
  callRoute,
  requestAdmin,
} from '../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../cli/command.ts';
import { writeNewFile } from '../../cli/new-file.ts';
import { withProgress } from '../../cli/progress.ts';
import { fetchPages } from '../../cli/search-results.ts';
import { findServer, report, warn } from '../../cli/server-command.ts';
import { CUT_OFF_HEADER } from '../../http/health.ts';
import { isIssuedBy, type Query } from '../certificates/api/parameters.ts';
import { queryOf } from '../certificates/cli/certificates.ts';
import { checkFilters, fetchFirst } from '../certificates/cli/filters.ts';

export async function exportToFile(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'FILE')!;
  const filters = queryOf(values);
  const query = { ...filters, pem: true, soonest: true };
  const server = await findServer(values, context);
  const { status, headers } = await callAdmin(server, 'GET', '/readyz');
  if (status !== 200 && headers[CUT_OFF_HEADER.toLowerCase()] === undefined) {
    throw new AdminFailure({
      problem: 'this node is not ready, so it may lack certificates',
      fix: 'see why with',
      command: 'akamu status',
    });
  }
  await checkFilters(server, query);
  const last = await fetchFirst(server, { ...query, pem: false, soonest: false });
  const caller = await requestAdmin(server, 'GET', '/admin/session');
  const { cas } = caller as { readonly cas: readonly string[] | null };
  let count = 0;
  const serials = { written: 0, leftOut: 0 };
  await withProgress(context, 'exporting', (progress) => {
    async function* chunks(): AsyncGenerator<string> {
      let firstMs: number | undefined;
      for await (const { items } of fetchPages(server, 'GET /admin/certs', query)) {
        if (items[0] === undefined) continue;
        // Counting first could take minutes, so progress is measured in expiry dates.
        firstMs ??= items[0].notAfterMs;
        progress(items[0].notAfterMs - firstMs, (last?.notAfterMs ?? 0) - firstMs);
        count += items.length;
        yield items.map((item) => `${JSON.stringify(item)}\n`).join('');
      }
      if (cas === null) yield* revokedSerialLines(server, filters, serials);
    }
    return writeNewFile(file, chunks());
  });
  const more = serials.written > 0 ? ` and ${serialsText(serials.written)}` : '';
  const result = {
    file,
    certificates: count,
    revocations: serials.written,
    leftOut: serials.leftOut,
  };
  report(
    values,
    context,
    result,
    () => `wrote ${pluralize(count, 'certificate')}${more} to ${printable(file)}`,
  );
  if (serials.leftOut > 0) {
    const fix = 'to include them, filter only by --ca or --state revoked';
    warn(context, { problem: `left out ${serialsText(serials.leftOut)}`, fix });
  }
  const gap = await describeGap(server, query, cas);
  if (gap !== undefined) warn(context, gap);
}

function serialsText(count: number): string {
  return `${pluralize(count, 'revocation')} without a certificate`;
}

/** Such a revocation has only an issuer and a state, so any other filter leaves it out. */
async function* revokedSerialLines(
  server: AdminServer,
  { ca, state = 'revoked', ...others }: Query,
  counts: { written: number; leftOut: number },
): AsyncGenerator<string> {
  if (state !== 'revoked') return;
  const isFiltered = Object.values(others).some((value) => value !== undefined);
  for await (const page of fetchPages(server, 'GET /admin/revoked-serials', {})) {
    const items = page.items.filter((item) => isIssuedBy(ca, item.ca));
    counts[isFiltered ? 'leftOut' : 'written'] += items.length;
    if (isFiltered) continue;
    yield items.map((item) => `${JSON.stringify({ ...item, state, pem: null })}\n`).join('');
  }
}

/** Why the archive may be incomplete. */
async function describeGap(
  server: AdminServer,
  query: Query,
  cas: readonly string[] | null,
): Promise<string | undefined> {
  if (cas !== null) {
    const limit = 'and no revocations without a certificate';
    return `you can export only from these CAs: ${printable(cas.join(', '))}, ${limit}`;
  }
  if (query.state === 'revoked') return undefined;
  const retention = await callRoute(server, 'GET /admin/retention', {}, 'days');
  const { beforeMs, wasWithdrawn, mayHavePruned } = retention;
  const fromMs = parseTimeParameter('endsAfter', query.endsAfter) ?? 0;
  if (mayHavePruned && beforeMs !== null && beforeMs > fromMs)
    return `any certificates that expired before ${formatMinute(beforeMs)} UTC were pruned`;
  if (wasWithdrawn) return 'certificates may have been pruned under a cutoff that was withdrawn';
  return undefined;
}
