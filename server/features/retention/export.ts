// `akamu cert export`: streams certificates to a file, one line of JSON each.

import { pluralize } from '../../../core/lib/time.ts';
import { printable } from '../../../io/printable.ts';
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
import { fetchPages, formatTimestamp } from '../../cli/search-results.ts';
import { findServer, warn } from '../../cli/server-command.ts';
import { queryOf } from '../acme/cli/certificates.ts';
import { checkFilters, fetchFirst, type Query } from '../acme/cli/filters.ts';

export async function exportToFile(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'FILE')!;
  const query = { ...queryOf(values), pem: true, soonest: true };
  const server = await findServer(values, context);
  if ((await callAdmin(server, 'GET', '/readyz')).status !== 200) {
    throw new AdminFailure(
      'this node is not ready, so it may lack certificates\nsee why with: akamu status',
    );
  }
  await checkFilters(server, query);
  const last = await fetchFirst(server, { ...query, pem: false, soonest: false });
  let count = 0;
  await withProgress(context, 'exporting', (report) => {
    async function* chunks(): AsyncGenerator<string> {
      let firstMs: number | undefined;
      for await (const { items } of fetchPages(server, 'GET /admin/certs', query)) {
        if (items[0] === undefined) continue;
        // Counting first could take minutes, so progress is measured in expiry dates.
        firstMs ??= items[0].notAfterMs;
        report(items[0].notAfterMs - firstMs, (last?.notAfterMs ?? 0) - firstMs);
        count += items.length;
        yield items.map((item) => `${JSON.stringify(item)}\n`).join('');
      }
    }
    return writeNewFile(file, chunks());
  });
  context.stderr(`wrote ${pluralize(count, 'certificate')} to ${printable(file)}\n`);
  const gap = await describeGap(server, query);
  if (gap !== undefined) warn(context, gap);
}

/** Why the archive may be incomplete. */
async function describeGap(server: AdminServer, query: Query): Promise<string | undefined> {
  const caller = await requestAdmin(server, 'GET', '/admin/session');
  const { cas } = caller as { readonly cas: readonly string[] | null };
  if (cas !== null) return `you can export only from these CAs: ${printable(cas.join(', '))}`;
  if (query.state === 'revoked') return undefined;
  const retention = await callRoute(server, 'GET /admin/retention', {}, 'days');
  // A server of an earlier release does not send `mayHavePruned`.
  const { beforeMs, wasWithdrawn, mayHavePruned = true } = retention;
  const fromMs = parseTimeParameter('endsAfter', query.endsAfter) ?? 0;
  if (mayHavePruned && beforeMs !== null && beforeMs > fromMs)
    return `any certificates that expired before ${formatTimestamp(beforeMs)} UTC were pruned`;
  if (wasWithdrawn) return 'certificates may have been pruned under a cutoff that was withdrawn';
  return undefined;
}
