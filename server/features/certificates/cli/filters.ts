// Finds likely mistakes in certificate filters, which would otherwise look like an empty result.
// Invariant: a CA that was removed from the config can still be searched.

import type { Explanation } from '../../../../core/lib/explanation.ts';
import { printable, quote } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute, ignoring } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { routeOptions } from '../../../cli/route-options.ts';
import { fetchPages } from '../../../cli/search-results.ts';
import { warn } from '../../../cli/server-command.ts';
import { CERTIFICATE_QUERY, type Query } from '../api/parameters.ts';
import type { CertificateItem } from '../queries/certificates.ts';
import { AS_SHARED_NAME, exactNameOption, isBareType } from '../queries/names.ts';

const TEXT_FILTERS = [
  'name',
  'serial',
  'account',
  'key',
  'address',
  'userAgent',
  'ca',
  'group',
  'recall',
] as const;
const REVERSED = '--issued-after is later than --issued-before';
const LIST_CAS = { fix: 'list the CAs with', command: 'akamu ca show' };

/** The server refuses these too, but its response is not a usage error. */
export function checkNameOptions(values: OptionValues): void {
  for (const name of ['name', 'exact-name']) {
    if (isBareType(textOption(values, name)?.trim()))
      throw new UsageError({ problem: `--${name} has a type but no name`, fix: 'add the name' });
  }
}

/** Rejects a filter that matches no certificate of any period, unless it names a CA or an account. */
export async function checkFilters(server: AdminServer, query: Query): Promise<void> {
  if (isReversed(query)) throw new UsageError(REVERSED);
  if (query.exactName !== undefined) {
    const error = await unknownNameError(server, query.exactName);
    if (error !== undefined) throw new AdminFailure(error);
  }
  for (const key of TEXT_FILTERS) {
    const value = query[key];
    if (value === undefined || (key === 'ca' && (await isConfigured(server, value)))) continue;
    if (await fetchFirst(server, { [key]: value })) continue;
    if (key === 'account' && (await isAccount(server, value))) continue;
    const { name } = routeOptions(CERTIFICATE_QUERY, [key])[0]!;
    const advice =
      key === 'ca'
        ? LIST_CAS
        : { fix: 'check for typos, or search with', command: 'akamu cert list' };
    throw new AdminFailure({
      problem: `no certificate matches --${name} ${quote(value)}`,
      ...advice,
    });
  }
}

/** Explains an empty result without failing, because scripts rely on the exit code. */
export async function warnAboutFilters(
  server: AdminServer,
  query: Query,
  context: Context,
): Promise<void> {
  if (isReversed(query)) warn(context, REVERSED);
  const { recall, exactName } = query;
  const error = exactName && (await unknownNameError(server, exactName));
  if (error) warn(context, error);
  if (recall !== undefined && !(await fetchFirst(server, { recall }))) {
    warn(context, {
      problem: `unknown recall ${quote(recall)}`,
      fix: 'list the recalls with',
      command: 'akamu recall list',
    });
  }
  const ca = query.ca?.split('.', 1)[0];
  if (ca === undefined || (await isConfigured(server, ca))) return;
  warn(context, { problem: `unknown CA ${quote(ca)}`, ...LIST_CAS });
}

/** Requests full pages, because the server applies some filters only after it has read a page. */
export async function fetchFirst(
  server: AdminServer,
  query: Query,
): Promise<CertificateItem | undefined> {
  for await (const { items } of fetchPages(server, 'GET /admin/certs', query)) {
    if (items.length > 0) return items[0];
  }
  return undefined;
}

/** Undefined if a stored certificate has this name, even a revoked or an expired one. */
async function unknownNameError(
  server: AdminServer,
  exactName: string,
): Promise<Explanation | undefined> {
  if (await fetchFirst(server, { exactName })) return undefined;
  const query = { exactName, suggest: true };
  const { similarNames = [] } = await callRoute(server, 'GET /admin/certs', query, 'items');
  const problem = `no certificate has the name ${quote(exactName)}`;
  if (similarNames.length > 0) {
    const options = similarNames.map((name) => `  ${exactNameOption(name)}`);
    return { problem, fix: 'did you mean:', details: options };
  }
  const nearMiss = await fetchFirst(server, { exactName, nearMisses: true });
  if (nearMiss === undefined)
    return { problem, fix: 'search with', command: 'akamu cert list --name TEXT' };
  return {
    problem: `${problem}, except ${AS_SHARED_NAME}, which --exact-name ignores`,
    fix: 'see an example with',
    command: `akamu cert show ${printable(nearMiss.serial)}`,
  };
}

async function isConfigured(server: AdminServer, ca: string): Promise<boolean> {
  const { items } = await callRoute(server, 'GET /admin/ca', {}, 'items');
  return items.some(({ id }) => id === ca);
}

async function isAccount(server: AdminServer, account: string): Promise<boolean> {
  const request = callRoute(server, 'GET /admin/accounts/{account}', { account });
  return (await request.catch(ignoring(400, 403, 404))) !== undefined;
}

function isReversed({ issuedAfter = '', issuedBefore = '' }: Query): boolean {
  return Date.parse(issuedAfter) > Date.parse(issuedBefore);
}
