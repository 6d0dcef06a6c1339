// `akamu cert export`: streams certificates to a file, one line of JSON each.

import { pluralize } from '../../../../core/lib/time.ts';
import { printable } from '../../../../io/printable.ts';
import { AdminFailure, callAdmin } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { writeNewFile } from '../../../cli/new-file.ts';
import { withProgress } from '../../../cli/progress.ts';
import { fetchFound, fetchPages } from '../../../cli/search-results.ts';
import { findServer } from '../../../cli/server-command.ts';
import { queryOf } from './certificates.ts';

const SEARCH = 'GET /admin/certs';

export async function exportToFile(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'FILE')!;
  const query = { ...queryOf(values), pem: true, soonest: true };
  const server = await findServer(values, context);
  const [last] = (await fetchFound(server, SEARCH, { ...query, soonest: false }, 1)).items;
  if ((await callAdmin(server, 'GET', '/readyz')).status !== 200) {
    throw new AdminFailure(
      'this node is not ready, so it may lack certificates; see why with: akamu status',
    );
  }
  let count = 0;
  await withProgress(context, 'exporting', (report) => {
    async function* chunks(): AsyncGenerator<string> {
      let firstMs: number | undefined;
      for await (const { items } of fetchPages(server, SEARCH, query)) {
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
}
