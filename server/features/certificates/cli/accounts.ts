// `akamu account`, `akamu order` and `akamu eab`: accounts, their orders and their EAB keys.
// Invariant: an EAB key's secret is printed only once, at creation.

import { pluralize } from '../../../../core/lib/time.ts';
import { formatDate, formatMinute, printableData, shellWord } from '../../../../io/printable.ts';
import { callRoute, ignoring } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  printsToTerminal,
  textOption,
} from '../../../cli/command.ts';
import { readRouteOptions } from '../../../cli/route-options.ts';
import { formatDetails, search, showFound } from '../../../cli/search-results.ts';
import {
  alreadySuffix,
  confirm,
  findServer,
  report,
  show,
  warn,
} from '../../../cli/server-command.ts';
import { ACCOUNT_QUERY, EAB_KEY_BODY, ORDER_QUERY } from '../api/parameters.ts';
import { accessLines, enrollmentText } from '../enrollment-text.ts';
import type { AccountItem } from '../queries/accounts.ts';
import type { BindingItem } from '../queries/eab-keys.ts';
import { contactText } from '../queries/requesters.ts';
import { checkNameOptions } from './filters.ts';

const ORDER_TITLES = ['ID', 'CREATED', 'STATE', 'NAMES'];
/** Why an order is invalid if nothing failed. */
const NO_FAILURE = 'expired or deactivated';

export async function listAccounts(values: OptionValues, context: Context): Promise<void> {
  const query = readRouteOptions(ACCOUNT_QUERY, values);
  const found = await search(values, context, 'GET /admin/accounts', query);
  const titles = ['ID', 'CREATED', 'STATE', 'CONTACT'];
  showFound(values, context, found, titles, (item) => {
    return [item.id, formatDate(item.createdMs), item.state, holderText(item)];
  });
}

function holderText({ contact, enrollment, workload, person, binding }: AccountItem): string {
  const credential = workload ? `token of ${workload.subject}` : `EAB key ${binding ?? 'unknown'}`;
  const kind = person ? `(person, ${person.profile})` : enrollment && `(EST, ${credential})`;
  const name = contactText(contact) || person?.subject;
  return [name, kind].filter(Boolean).join(' ');
}

export async function listOrders(values: OptionValues, context: Context): Promise<void> {
  const query = readRouteOptions(ORDER_QUERY, values);
  checkNameOptions(values);
  const found = await search(values, context, 'GET /admin/orders', query);
  if (found.items.length === 0 && !values.has('json'))
    context.stderr('a denied request creates no order; see: akamu audit list --type denied\n');
  if (printsToTerminal(context)) {
    // A row has no room for both the names and the reason.
    return showFound(
      values,
      context,
      found,
      ORDER_TITLES,
      ({ id, createdMs, state, names }) => [id, formatMinute(createdMs), state, names.join(', ')],
      ({ state, failure }) =>
        failure || state === 'invalid' ? [`reason: ${failure?.words ?? NO_FAILURE}`] : [],
    );
  }
  const isFailed = query.state === 'invalid';
  const titles = isFailed ? ['ID', 'REASON', 'NAMES'] : ORDER_TITLES;
  showFound(values, context, found, titles, (item) => {
    const { id, failure } = item;
    const names = item.names.join(', ');
    if (isFailed) return [id, failure?.words ?? NO_FAILURE, names];
    const why = failure === null ? '' : `(${failure.type}) `;
    return [id, formatMinute(item.createdMs), item.state, why + names];
  });
}

export async function listKeys(values: OptionValues, context: Context): Promise<void> {
  const found = await search(values, context, 'GET /admin/eab', {});
  const titles = ['KEY ID', 'CREATED', 'STATE', 'ACCOUNT'];
  const rowOf = ({ kid, createdMs, state, account, accounts }: BindingItem): readonly string[] => {
    const usedBy = isCounted({ account, accounts }) ? pluralize(accounts, 'account') : account;
    return [kid, createdMs === null ? '-' : formatDate(createdMs), state, usedBy ?? ''];
  };
  const policyOf = ({ state, grants, profile }: BindingItem): readonly string[] => [
    ...(profile ? [`profile ${profile}`] : []),
    ...grants.map((grant) => `${state === 'revoked' ? 'granted' : 'grants'} ${grant}`),
  ];
  showFound(values, context, found, titles, rowOf, policyOf);
  if (!values.has('json') && found.items.some(isCounted)) {
    context.stderr("to list a key's accounts, run: akamu account list --eab-key KID\n");
  }
}

/** Whether a key has accounts that it does not name. */
function isCounted({ account, accounts }: Pick<BindingItem, 'account' | 'accounts'>): boolean {
  return accounts > (account === null ? 0 : 1);
}

export async function showAccount(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const input = { account: textOption(values, 'ID')! };
  const response = await callRoute(server, 'GET /admin/accounts/{account}', input, 'thumbprint');
  show(values, context, response, (account) => {
    const token = account.workload ?? account.person;
    return formatDetails([
      ['account', account.id],
      ['state', account.state],
      ['contact', contactText(account.contact)],
      ['created', `${formatMinute(account.createdMs)} UTC`],
      ['enrolled', enrollmentText(account.enrollment)],
      ['token subject', token?.subject ?? null],
      ['token issuer', token?.issuer ?? null],
      ['profile', token?.profile ?? null],
      ['EAB key', account.binding],
      ['client', account.address ?? null],
      ['user agent', account.userAgent ?? null],
      ['thumbprint', account.enrollment ? null : account.thumbprint],
      ['certificates', `${account.certificates} valid`],
      ['list them', `akamu cert list --account ${account.id}`],
    ]);
  });
}

export async function showOrder(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const input = { order: textOption(values, 'ID')! };
  const response = await callRoute(server, 'GET /admin/orders/{order}', input, 'authorizations');
  show(values, context, response, (order) => {
    const { failure, profile = null } = order;
    return formatDetails([
      ['failed', failure && `${failure.words}: ${failure.detail}`],
      ['order', order.id],
      ['names', order.names.join(', ')],
      ['state', order.state],
      ['account', order.account],
      ['client', order.address ?? null],
      ['user agent', order.userAgent ?? null],
      ['profile', profile],
      ['created', `${formatMinute(order.createdMs)} UTC, expires ${formatMinute(order.expiresMs)}`],
      ['certificate', order.certificate],
      ...order.authorizations.map(({ name, state, challenges, failure: why }) => {
        const tried = Object.entries(challenges).map((each) => each.join(' '));
        // The order's own failure is already shown above.
        const isRedundant = why === null || why.detail === failure?.detail;
        const reason = isRedundant ? '' : `; ${why.words}: ${why.detail}`;
        return ['validation', `${name} is ${state} (${tried.join(', ')})${reason}`] as const;
      }),
    ]);
  });
}

export async function createKey(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const body = readRouteOptions(EAB_KEY_BODY, values);
  const key = await callRoute(server, 'POST /admin/eab', body, 'secret');
  show(values, context, key, ({ kid, secret, grants, profile }) => {
    return formatDetails([
      ['key ID', kid],
      ['HMAC key', secret],
      ['grants', grants.join(', ')],
      ['profile', profile],
    ]);
  });
  for (const { message, fix } of printableData(key.warnings ?? [])) {
    warn(context, { problem: message, fix });
  }
  if (values.has('json')) return;
  const usableBy = key.state === 'shared' ? 'any number of accounts' : 'one account';
  context.stderr(
    `This key can register ${usableBy}, on any node.\nSave the HMAC key now: it will not be ` +
      'shown again.\n',
  );
}

/** Deactivates an account (RFC 8555 §7.3.6). */
export async function deactivateAccount(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const input = { account: textOption(values, 'ID')! };
  // The deactivation has the better error for an unknown ID.
  const lookup = callRoute(server, 'GET /admin/accounts/{account}', input, 'id');
  const shown = printableData(await lookup.catch(ignoring(400, 404)));
  const name = shown && holderText(shown);
  if (context.prompt !== undefined) {
    const problem = 'this person could never log in again';
    if (shown?.person) warn(context, { problem, fix: 'disable them at their provider instead' });
    const question = `Permanently deactivate the account of ${name || 'an unnamed holder'}? Type yes to confirm: `;
    if (!(await confirm(values, context, question, 'nothing was deactivated'))) return EXIT.failure;
  }
  const route = 'POST /admin/accounts/{account}/deactivate';
  const response = await callRoute(server, route, input, 'account');
  report(values, context, response, ({ account, status, changed, ...holder }) => {
    const result = `account ${account}${name ? ` of ${name}` : ''} is ${status}${alreadySuffix(changed)}`;
    const effect = accessLines(holder).join('\n');
    if (effect === '') return result;
    const revoke = `akamu cert revoke --account ${shellWord(account)}`;
    return `${result}${effect}\nThe account's certificates stay valid. To revoke them, run: ${revoke}\n`;
  });
  return EXIT.ok;
}

export async function revokeKey(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const input = { kid: textOption(values, 'KID')! };
  const response = await callRoute(server, 'POST /admin/eab/{kid}/revoke', input, 'kid');
  report(values, context, response, ({ kid, usedBy, changed, hasDevices }) => {
    const devices = hasDevices
      ? 'devices that enrolled with it can no longer renew over EST, and need a new key; their certificates stay valid\n'
      : '';
    const user =
      usedBy === null
        ? `accounts registered with it stay active, without any grants; to find them, run: akamu account list --eab-key ${shellWord(kid)}`
        : `account ${usedBy} registered with it and stays active, without any grants; to deactivate it, run: ` +
          `akamu account deactivate ${shellWord(usedBy)}`;
    return `EAB key ${kid} is revoked${alreadySuffix(changed)}${devices}${user}\n`;
  });
}
