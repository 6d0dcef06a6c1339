// `akamu cluster changes`: lists the changes of authority, and offers to undo each.
// Invariant: it succeeds only if the server no longer lists any change that was chosen.

import type { NodeNames } from '../../../../core/gossip/contract.ts';
import { type Explained, explanationText, withContext } from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printable, quote } from '../../../../io/printable.ts';
import type { Page } from '../../../api/find.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { table } from '../../../cli/search-results.ts';
import { confirm, findServer, show, warn, warnIfGiven } from '../../../cli/server-command.ts';
import { nodeName } from '../../../health/check.ts';
import { writerName } from '../../audit/node-names.ts';
import { approve, fetchImpact, type Impact, impactWarnings } from '../../ca/cli/plan.ts';
import type { Change, ClusterStatus } from '../schemas.ts';
import { LOG_ENDED } from './node.ts';
import { fetchCluster } from './status.ts';

interface Remedy {
  readonly action: string;
  readonly run: (server: AdminServer, id: string, context: Context) => Promise<unknown>;
  /** What is left to do afterwards. */
  readonly next?: string;
}

interface Step {
  readonly change: Change;
  /** Why `--yes` keeps it. */
  readonly objection: Explained | undefined;
}

type Filters = Record<'since' | 'node', string | undefined>;

const DISABLE: Remedy = {
  action: 'disable the operator',
  run: (server, operator) =>
    callRoute(server, 'POST /admin/operators/{operator}/disable', { operator }),
};

/** Records do not keep earlier values, so each remedy takes the access away. */
const REMEDIES: Record<Change['type'], Remedy> = {
  node: {
    action: 'remove the node',
    run: async (server, node, context) => {
      const removal = await callRoute(server, 'POST /admin/gossip/remove', { node, force: true });
      if (removal.endsLog) warn(context, LOG_ENDED);
    },
    next: 'that node has the cluster secret, so run: akamu cluster rekey',
  },
  'ca-key': withdrawal('key'),
  'ca-chain': withdrawal('chain'),
  'ca-file': withdrawal('file'),
  'eab-key': {
    action: 'revoke the EAB key',
    run: (server, kid) => callRoute(server, 'POST /admin/eab/{kid}/revoke', { kid }),
  },
  account: {
    action: 'deactivate the account',
    run: (server, account) =>
      callRoute(server, 'POST /admin/accounts/{account}/deactivate', { account }),
  },
  recall: {
    action: 'end the recall',
    run: (server, recall) => callRoute(server, 'POST /admin/recalls/{recall}/end', { recall }),
  },
  operator: DISABLE,
  role: DISABLE,
  certificate: {
    action: 'remove the client certificate',
    run: (server, operator) =>
      callRoute(server, 'PUT /admin/operators/{operator}', { operator, certificate: '' }),
  },
  token: {
    action: 'replace the token',
    run: async (server, operator, { print }) => {
      const { name, token } = await callRoute(server, 'POST /admin/operators/{operator}/token', {
        operator,
      });
      print(`${printable(`new token for ${name}: ${token}`)}\n`);
    },
  },
};

export async function reviewChanges(values: OptionValues, context: Context): Promise<void> {
  const since = textOption(values, 'since');
  const node = textOption(values, 'node');
  const isFiltered = Boolean(since || node);
  if (values.has('undo')) checkUndoOptions(values, context, isFiltered);
  else warnIfGiven(values, context, ['dry-run', 'yes'], 'it needs --undo');
  const server = await findServer(values, context);
  const cluster = await fetchCluster(server);
  const names = cluster?.names ?? {};
  const filters = { since, node: node && resolveName(node, names) };
  if (filters.node !== node && values.has('undo') && values.has('yes')) {
    throw new AdminFailure({
      problem: 'nodes choose their own names, so --undo --yes needs an ID',
      fix: 'to see the IDs, run',
      command: 'akamu cluster status --json',
    });
  }
  const items = await fetchChanges(server, filters);
  if (filters.node && cluster) checkNode(filters.node, cluster, items);
  show(values, context, { items }, () => formatChanges(items, names, context.widths?.print));
  if (isFiltered)
    warn(context, {
      problem: 'a stolen node can forge times and origins',
      fix: 'also review the full list',
    });
  if (!values.has('undo')) return;

  const undoable = items.filter(({ type, id }) => type !== 'node' || id !== cluster?.node);
  // A thief who floods the CAs with changes must not keep the others from being undone.
  const impact = await impactOf(server, undoable).catch(asFailure);
  const steps = undoable.map((change) => ({ change, objection: objectionTo(change, impact) }));
  if (values.has('dry-run')) return showPlan(server, steps, values, context);
  const chosen = await undoEach(server, steps, values, context);
  const identify = ({ type, id, atMs }: Change): string => `${type} ${id} ${atMs}`;
  const remaining = new Set((await fetchChanges(server, filters)).map(identify));
  const failed = chosen.filter((change) => remaining.has(identify(change)));
  context.stderr(`undid ${pluralize(chosen.length - failed.length, 'change')}\n`);
  if (impact instanceof AdminFailure && values.has('yes')) throw impact;
  if (failed.length === 0) return;
  throw new AdminFailure(
    `these changes are still in force:\n${failed.map((change) => `  ${label(change)}\n`).join('')}` +
      'fix any error above and try again; disable an operator whose credentials do not change',
  );
}

function checkUndoOptions(values: OptionValues, { prompt }: Context, isFiltered: boolean): void {
  if (values.has('json')) throw new UsageError('--undo cannot be combined with --json');
  if (values.has('yes') && !isFiltered) {
    throw new UsageError({
      problem: '--undo --yes would take away all access',
      fix: 'add --since or --node',
    });
  }
  if (!values.has('yes') && !values.has('dry-run') && prompt === undefined) {
    throw new UsageError({ problem: '--undo has no terminal to confirm on', fix: 'pass --yes' });
  }
}

/**
 * Turns a name into an ID, and leaves anything else as it is. A thief can choose a name, and a
 * successor often has that of a removed node, so a name must fit one node only.
 */
export function resolveName(given: string, names: NodeNames): string {
  const ids = Object.keys(names);
  const named = ids.filter((id) => `${names[id]}/`.startsWith(`${given}/`));
  if (named.length === 0 || ids.includes(given)) return given;
  const matches = ids.filter((id) => named.includes(id) || id.startsWith(given));
  if (matches.length === 1) return matches[0]!;
  const list = matches.map((id) => `\n  ${printable(`${id}  ${names[id]}`)}`).join('');
  throw new AdminFailure({
    problem: `${quote(given)} matches several nodes`,
    fix: `pass one of these IDs:${list}`,
  });
}

/** An empty list would suggest that the node did no harm. */
function checkNode(prefix: string, cluster: ClusterStatus, changes: readonly Change[]): void {
  const ids = [cluster, ...cluster.members, ...changes].map(({ node }) => node);
  ids.push(...cluster.removed, ...Object.keys(cluster.replaced));
  if (ids.some((id) => id?.startsWith(prefix))) return;
  throw new AdminFailure({
    problem: `no node has the name or ID ${quote(prefix)}`,
    fix: 'list the nodes with',
    command: 'akamu cluster status --json',
  });
}

function impactOf(server: AdminServer, changes: readonly Change[]): Promise<Impact> {
  const withdraw = changes.filter(({ type }) => type.startsWith('ca-')).map(({ id }) => id);
  return fetchImpact(server, { withdraw });
}

function asFailure(error: unknown): AdminFailure {
  if (error instanceof AdminFailure) return error;
  throw error;
}

function objectionTo(
  { type, id, isSsoOnly }: Change,
  impact: Impact | AdminFailure,
): Explained | undefined {
  // A stolen node has also recorded the honest members that it met.
  if (type === 'node') return { problem: '--yes removes no nodes', fix: 'use akamu node remove' };
  if (isSsoOnly)
    return 'the provider decides their role, and a disabled person can never log in again';
  if (!type.startsWith('ca-')) return undefined;
  if (impact instanceof AdminFailure)
    return 'cannot tell whether your own root certified it, so --yes keeps it';
  if (!impact.certified.includes(id)) return undefined;
  // Clients would still accept the key, but its certificates would lose their CRL.
  return {
    problem: 'your own root certified it',
    fix: 'if a thief has the key, revoke it with',
    command: 'akamu ca root-list --revoke SERIAL',
  };
}

/** Prints what `--yes` would do. */
async function showPlan(
  server: AdminServer,
  steps: readonly Step[],
  values: OptionValues,
  context: Context,
): Promise<void> {
  const undone = steps.filter(({ objection }) => !objection).map(({ change }) => change);
  const lines = steps.map(({ change, objection }) => {
    return objection
      ? `keep ${label(change)}: ${explanationText(objection)}`
      : `${REMEDIES[change.type].action}: ${change.summary}`;
  });
  await approve({ values, context }, { steps: lines, impact: await impactOf(server, undone) });
}

/** Returns the changes that were chosen. A failure does not stop the others. */
async function undoEach(
  server: AdminServer,
  steps: readonly Step[],
  values: OptionValues,
  context: Context,
): Promise<readonly Change[]> {
  const chosen: Change[] = [];
  let disabled: string | undefined;
  for (const group of Map.groupBy(steps, ({ change }) => questionKey(change)).values()) {
    const { change, objection } = group[0]!;
    if (change.id === disabled) continue;
    if (objection !== undefined && values.has('yes')) {
      warn(context, withContext(`kept ${label(change)}`, objection));
      continue;
    }
    const warnings = [
      ...impactWarnings(await impactOf(server, [change])),
      ...(objection && change.type !== 'node' ? [objection] : []),
    ];
    const verb = change.isSsoOnly ? 'undoing' : 'withdrawing';
    for (const text of warnings) warn(context, withContext(`${verb} ${label(change)}`, text));
    const question = `${label(change)}. Type "yes" to ${actionFor(change, group.length)}: `;
    if (!(await confirm(values, context, question, 'kept'))) continue;
    for (const step of group) {
      chosen.push(step.change);
      const isUndone = await undo(server, step.change, context);
      if (isUndone && REMEDIES[change.type] === DISABLE) disabled = change.id;
    }
  }
  return chosen;
}

/** An EAB key and its accounts share one question. The server lists the key first. */
function questionKey({ type, id, eabKey }: Change): string {
  return eabKey === undefined ? `${type} ${id}` : `eab-key ${eabKey}`;
}

/** Describes undoing a group of `size` changes that starts with this one. */
function actionFor({ type }: Change, size: number): string {
  const { action } = REMEDIES[type];
  if (size === 1) return action;
  return type === 'eab-key'
    ? `${action} and deactivate its ${pluralize(size - 1, 'account')}`
    : `deactivate all ${size} listed accounts of this EAB key`;
}

/** Warns and returns false if the server refuses. */
async function undo(server: AdminServer, change: Change, context: Context): Promise<boolean> {
  const { run, next } = REMEDIES[change.type];
  try {
    await run(server, change.id, context);
  } catch (error) {
    warn(context, withContext(`cannot undo ${label(change)}`, asFailure(error)));
    return false;
  }
  if (next) context.stderr(`${label(change)}\nnext: ${next}\n`);
  return true;
}

async function fetchChanges(server: AdminServer, filters: Filters): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (let after: string | null | undefined; after !== null;) {
    const page: Page<Change> = await callRoute(
      server,
      'GET /admin/changes',
      { ...filters, after },
      'items',
    );
    changes.push(...page.items);
    after = page.next;
  }
  return changes;
}

function withdrawal(type: 'key' | 'chain' | 'file'): Remedy {
  return {
    action: `withdraw the ${type}`,
    run: (server, id) => callRoute(server, 'POST /admin/ca-withdrawals', { type, id }),
  };
}

function formatChanges(items: readonly Change[], names: NodeNames, width = Infinity): string {
  if (items.length === 0) return 'no changes found\n';
  const rows = items.map(({ atMs, node, type, id, summary }) => {
    const time = atMs === null ? '-' : new Date(atMs).toISOString();
    const text =
      type === 'node' ? summary.replace(id, () => printable(nodeName(names, id))) : summary;
    return [time, node === null ? '-' : printable(writerName(node, names)), type, text];
  });
  return table([['TIME', 'BY NODE', 'TYPE', 'CHANGE'], ...rows], width)
    .map((line) => `${line}\n`)
    .join('');
}

function label({ type, summary }: Change): string {
  return printable(`${type} ${summary}`);
}
