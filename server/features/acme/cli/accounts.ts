// `akamu account`, `akamu order` and `akamu eab`: accounts, their orders and their EAB keys.
// Invariant: an EAB key's secret is printed only once, at creation.

import { dayOf } from '../../../../io/printable.ts';
import { requestAdmin } from '../../../cli/admin-client.ts';
import { type Context, listOption, type OptionValues, textOption } from '../../../cli/command.ts';
import {
  facts,
  fetchFound,
  limitOption,
  momentOf,
  type Query,
  showFound,
  stateOption,
} from '../../../cli/search-results.ts';
import { already, findServer, read, show, wrapping } from '../../../cli/server-command.ts';
import type { AccountDetails, AccountItem } from '../queries/accounts.ts';
import type { BindingItem } from '../queries/eab-keys.ts';
import type { OrderDetails, OrderItem } from '../queries/orders.ts';
import { ACCOUNT_STATES, ORDER_STATES } from '../queries/states.ts';

interface Made {
  readonly kid: string;
  readonly secret: string;
  readonly state: string;
  readonly grants?: readonly string[];
  readonly profile?: string | null;
}

export async function listAccounts(values: OptionValues, context: Context): Promise<void> {
  const query = {
    ...given(values, ['contact', 'key']),
    state: stateOption(values, ACCOUNT_STATES),
  };
  const titles = ['ID', 'CREATED', 'STATE', 'CONTACT'];
  return list<AccountItem>('/admin/accounts', query, titles, values, context, (item) => {
    return [item.id, dayOf(item.createdMs), item.state, item.contact.map(plainContact).join(', ')];
  });
}

export async function listOrders(values: OptionValues, context: Context): Promise<void> {
  const query = { ...given(values, ['name', 'account']), state: stateOption(values, ORDER_STATES) };
  // The last column is truncated, so the failure reason goes before the names.
  const isFailed = query.state === 'invalid';
  const titles = isFailed ? ['ID', 'REASON', 'NAMES'] : ['ID', 'CREATED', 'STATE', 'NAMES'];
  return list<OrderItem>('/admin/orders', query, titles, values, context, (item) => {
    const { id, failure } = item;
    const names = item.names.join(', ');
    if (isFailed) return [id, failure?.words ?? 'expired or deactivated', names];
    const why = failure === null ? '' : `(${failure.type}) `;
    return [id, momentOf(item.createdMs), item.state, why + names];
  });
}

export function listKeys(values: OptionValues, context: Context): Promise<void> {
  const titles = ['KEY ID', 'CREATED', 'STATE', 'ACCOUNT'];
  const rowOf = ({ kid, createdMs, state, account }: BindingItem): readonly string[] => {
    return [kid, createdMs === null ? '-' : dayOf(createdMs), state, account ?? ''];
  };
  // A server of an earlier release sends neither.
  const policyOf = ({ state, grants = [], profile }: BindingItem): readonly string[] => [
    ...(profile ? [`profile ${profile}`] : []),
    ...grants.map((grant) => `${state === 'revoked' ? 'granted' : 'grants'} ${grant}`),
  ];
  return list('/admin/eab', {}, titles, values, context, rowOf, policyOf);
}

export async function showAccount(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const id = encodeURIComponent(textOption(values, 'ID')!);
  const answer = await requestAdmin(server, 'GET', `/admin/accounts/${id}`);
  show(values, context, read<AccountDetails>(answer, 'thumbprint'), (account) => {
    return facts([
      ['account', account.id],
      ['state', account.state],
      ['contact', account.contact.map(plainContact).join(', ')],
      ['created', `${momentOf(account.createdMs)} UTC`],
      ['EAB key', account.binding],
      ['thumbprint', account.thumbprint],
      ['certificates', `${account.certificates} valid`],
      ['list them', `akamu cert list --account ${account.id}`],
    ]);
  });
}

export async function showOrder(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const id = encodeURIComponent(textOption(values, 'ID')!);
  const answer = await requestAdmin(server, 'GET', `/admin/orders/${id}`);
  show(values, context, read<OrderDetails>(answer, 'authorizations'), (order) => {
    const { failure, profile = null } = order;
    return facts([
      ['failed', failure && `${failure.words}: ${failure.detail}`],
      ['order', order.id],
      ['names', order.names.join(', ')],
      ['state', order.state],
      ['account', order.account],
      ['profile', profile],
      ['created', `${momentOf(order.createdMs)} UTC, expires ${momentOf(order.expiresMs)}`],
      ['certificate', order.certificate],
      ...order.authorizations.map(({ name, state, challenges, failure: why }) => {
        const tried = Object.entries(challenges).map((each) => each.join(' '));
        // The order's own failure is already shown above.
        const isSaid = why === null || why.detail === failure?.detail;
        const reason = isSaid ? '' : `; ${why.words}: ${why.detail}`;
        return ['validation', `${name} is ${state} (${tried.join(', ')})${reason}`] as const;
      }),
    ]);
  });
}

export async function createKey(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const kid = textOption(values, 'kid');
  const grants = values.has('grant') ? listOption(values, 'grant') : undefined;
  const profile = textOption(values, 'profile');
  const body = {
    ...(kid !== undefined && { kid }),
    shared: values.has('shared'),
    ...(grants && { grants }),
    ...(profile !== undefined && { profile }),
  };
  const made = read<Made>(await requestAdmin(server, 'POST', '/admin/eab', body), 'secret');
  show(values, context, made, ({ kid: id, secret }) => {
    return facts([
      ['key ID', id],
      ['HMAC key', secret],
      ['grants', made.grants?.join(', ') || null],
      ['profile', made.profile ?? null],
    ]);
  });
  if (values.has('json')) return;
  const whom = made.state === 'shared' ? 'any number of accounts' : 'one account';
  context.stderr(
    `This key can register ${whom}, on any node.\nSave the HMAC key now: it will not be ` +
      'shown again.\n',
  );
}

async function list<T>(
  path: string,
  query: Query,
  titles: readonly string[],
  values: OptionValues,
  context: Context,
  rowOf: (item: T) => readonly string[],
  moreOf?: (item: T) => readonly string[],
): Promise<void> {
  const limit = limitOption(values);
  const server = await findServer(values, context);
  const found = await fetchFound<T>(server, path, query, limit);
  showFound(values, context, found, titles, rowOf, moreOf);
}

function given(values: OptionValues, names: readonly string[]): Query {
  return Object.fromEntries(names.map((name) => [name, textOption(values, name)]));
}

function plainContact(contact: string): string {
  return contact.replace(/^mailto:/, '');
}

interface Deactivated {
  readonly account: string;
  readonly status: string;
  readonly changed: boolean;
}

interface Withdrawn {
  readonly kid: string;
  readonly usedBy: string | null;
  readonly changed: boolean;
}

/** Deactivates an account (RFC 8555 §7.3.6). */
export async function deactivateAccount(values: OptionValues, context: Context): Promise<void> {
  const id = textOption(values, 'ID')!;
  const config = await findServer(values, context);
  const path = `/admin/accounts/${encodeURIComponent(id)}/deactivate`;
  const answer = await requestAdmin(config, 'POST', path, {});
  show(values, context, read<Deactivated>(answer, 'account'), deactivatedText, context.stderr);
}

/** Revokes an EAB key. */
export async function revokeKey(values: OptionValues, context: Context): Promise<void> {
  const kid = textOption(values, 'KID')!;
  const config = await findServer(values, context);
  const answer = await requestAdmin(
    config,
    'POST',
    `/admin/eab/${encodeURIComponent(kid)}/revoke`,
    {},
  );
  show(values, context, read<Withdrawn>(answer, 'kid'), withdrawnText, wrapping(context));
}

function deactivatedText({ account, status, changed }: Deactivated): string {
  return `account ${account} is ${status}${already(changed)}`;
}

function withdrawnText({ kid, usedBy, changed }: Withdrawn): string {
  const user =
    usedBy === null
      ? `accounts registered with it stay active, without any grants; to find them, run: akamu audit list --text ${kid}`
      : `account ${usedBy} registered with it and stays active, without any grants; to deactivate it, run: ` +
        `akamu account deactivate ${usedBy}`;
  return `EAB key ${kid} is revoked${already(changed)}${user}\n`;
}
