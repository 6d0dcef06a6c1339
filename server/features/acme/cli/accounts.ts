// `akamu account list|show`, `akamu order list|show` and `akamu eab create|list`: accounts, their
// orders and their EAB keys.
// Invariant: an EAB key's secret is printed only once, at creation.

import { dayOf } from '../../../../io/printable.ts';
import { askAdmin } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  listOption,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import {
  facts,
  fetchFound,
  limitIn,
  misused,
  momentOf,
  type Query,
  showFound,
  stateFault,
} from '../../../cli/search-results.ts';
import { read, show, withConfig } from '../../../cli/server-command.ts';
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

export async function listAccounts(values: OptionValues, context: Context): Promise<ExitCode> {
  const fault = stateFault(values, ACCOUNT_STATES);
  if (fault !== undefined) return misused(context, `akamu account list: ${fault}`);
  const query = given(values, ['contact', 'key', 'state']);
  const titles = ['ID', 'CREATED', 'STATE', 'CONTACT'];
  return list<AccountItem>('account', '/admin/accounts', query, titles, values, context, (item) => {
    return [item.id, dayOf(item.createdMs), item.state, item.contact.map(plainContact).join(', ')];
  });
}

export async function listOrders(values: OptionValues, context: Context): Promise<ExitCode> {
  const fault = stateFault(values, ORDER_STATES);
  if (fault !== undefined) return misused(context, `akamu order list: ${fault}`);
  const query = given(values, ['name', 'account', 'state']);
  // The last column is truncated, so the failure reason goes before the names.
  const isFailed = query['state'] === 'invalid';
  const titles = isFailed ? ['ID', 'REASON', 'NAMES'] : ['ID', 'CREATED', 'STATE', 'NAMES'];
  return list<OrderItem>('order', '/admin/orders', query, titles, values, context, (item) => {
    const { id, failure } = item;
    const names = item.names.join(', ');
    if (isFailed) return [id, failure?.words ?? 'expired or deactivated', names];
    const why = failure === null ? '' : `(${failure.type}) `;
    return [id, momentOf(item.createdMs), item.state, why + names];
  });
}

export function listKeys(values: OptionValues, context: Context): Promise<ExitCode> {
  const titles = ['KEY ID', 'CREATED', 'STATE', 'ACCOUNT'];
  const rowOf = ({ kid, createdMs, state, account }: BindingItem): readonly string[] => {
    return [kid, createdMs === null ? '-' : dayOf(createdMs), state, account ?? ''];
  };
  // A server of an earlier release sends neither.
  const policyOf = ({ state, grants = [], profile }: BindingItem): readonly string[] => [
    ...(profile ? [`profile ${profile}`] : []),
    ...grants.map((grant) => `${state === 'revoked' ? 'granted' : 'grants'} ${grant}`),
  ];
  return list('eab', '/admin/eab', {}, titles, values, context, rowOf, policyOf);
}

export function showAccount(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu account show', values, context, async (server) => {
    const id = encodeURIComponent(textOption(values, 'ID')!);
    const answer = await askAdmin(server, 'GET', `/admin/accounts/${id}`);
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
  });
}

export function showOrder(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu order show', values, context, async (server) => {
    const id = encodeURIComponent(textOption(values, 'ID')!);
    const answer = await askAdmin(server, 'GET', `/admin/orders/${id}`);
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
  });
}

export function createKey(values: OptionValues, context: Context): Promise<ExitCode> {
  return withConfig('akamu eab create', values, context, async (server) => {
    const kid = textOption(values, 'kid');
    const grants = values.has('grant') ? listOption(values, 'grant') : undefined;
    const profile = textOption(values, 'profile');
    const body = {
      ...(kid !== undefined && { kid }),
      shared: values.has('shared'),
      ...(grants && { grants }),
      ...(profile !== undefined && { profile }),
    };
    const made = read<Made>(await askAdmin(server, 'POST', '/admin/eab', body), 'secret');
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
    context.tell(
      `This key can register ${whom}, on any node.\nSave the HMAC key now: it will not be ` +
        'shown again.\n',
    );
  });
}

async function list<T>(
  what: string,
  path: string,
  query: Query,
  titles: readonly string[],
  values: OptionValues,
  context: Context,
  rowOf: (item: T) => readonly string[],
  moreOf?: (item: T) => readonly string[],
): Promise<ExitCode> {
  const command = `akamu ${what} list`;
  const limit = limitIn(command, values, context);
  if (limit === undefined) return EXIT.usage;
  return withConfig(command, values, context, async (server) => {
    const found = await fetchFound<T>(server, path, query, limit);
    showFound(values, context, found, titles, rowOf, moreOf);
  });
}

function given(values: OptionValues, names: readonly string[]): Query {
  return Object.fromEntries(names.map((name) => [name, textOption(values, name)]));
}

function plainContact(contact: string): string {
  return contact.replace(/^mailto:/, '');
}
