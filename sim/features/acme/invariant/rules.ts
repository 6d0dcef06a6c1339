// Checks that every node enforces the name policy and rate limits, wherever the account was
// created. No order is created or certificate signed for a forbidden name, and hourly limits are
// neither exceeded nor applied early.
// Detects: orders and signatures for forbidden names; one order, account or email too many; rate
// limit errors below the limit; an order that queues although it is over a limit. Misses: usage on
// nodes that have not synced yet, or from before the process started; the limits of orders that
// replace a certificate, and of devices that renew, which may be exempt.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { registerValue } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import {
  authorizationSpec,
  certificateSpec,
  issuedMsOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import type { Now } from '../../../../core/lib/time.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { Checker, Observed } from '../../../check/checker.ts';
import { nodeFinding, originOf, recordFinding, recordText } from '../../../check/explanation.ts';
import { type Held, perWrite, type WriteJudge } from '../../../check/writes.ts';
import type { WorldView } from '../../../world/world.ts';
import { metadataOf, problemOf } from '../client/exchange-metadata.ts';
import { isClosedNow, mayOrder } from '../model/rules.ts';
import { FAIRNESS, isNewWork, queuedBy } from './fair-queue.ts';

const INVARIANT = 'every node enforces the name policy and rate limits';
const HOUR_MS = 3_600_000;
/** The most by which a rate limit may outlast its hour. */
const SLOT_MS = 300_000;
const COUNTED = new Set(['order', 'account', 'authorization', 'certificate']);

/** Per-process state. */
interface AtNode {
  policy: Policy;
  /** Event times on the node's clock, by rate limit key (account, name, client and so on). */
  readonly moments: Map<string, number[]>;
  /** The open requests for new work. Those in the queue count against the limits. */
  readonly open: Map<number, WebRequest>;
}

export function rules(): Checker {
  return { name: 'rules', ...perWrite(judgeOf) };
}

function judgeOf(node: number, world: WorldView): WriteJudge {
  const { policy, disk } = world.nodes[node]!;
  const at: AtNode = { policy, moments: new Map(), open: new Map() };
  const model = (held: Held) => ({ ...at, get: (kind: string, id: string) => held({ kind, id }) });
  const found = (id: string, what: string) => recordFinding(world, INVARIANT, node, id, what);
  return {
    step: (step, held) => {
      const { input } = step;
      if (input.kind === 'configure') at.policy = input.policy;
      if (input.kind === 'abandon') at.open.delete(input.request);
      if (isNewWork(input)) at.open.set(input.request, input.web);
      const error = errorInQueuing(at, step, held);
      return error === undefined ? undefined : nodeFinding(world, FAIRNESS, node, error);
    },
    write: ({ records }, held, { now }) => {
      for (const record of at.policy.rules ? records : []) {
        if (!COUNTED.has(record.kind) || held(record)?.fields['made']) continue;
        // A journal brings back records that were admitted long ago.
        const isNew =
          record.dot.origin === originOf(disk) && world.ledger.writesOf(record).length === 0;
        const enrollment = registerMember(record, 'made', 'enrollment');
        const isEnrolled = enrollment === 'est-password' || enrollment === 'est-token';
        const isJudged = isNew && (record.kind !== 'certificate' || isEnrolled);
        if (isJudged) world.judged();
        const error = isJudged && errorIn(at, record, now, model(held));
        count(at, record, now);
        if (error) return found(record.id, `writes ${recordText(record)}: ${error}`);
      }
      return undefined;
    },
    // The policy at signing time applies, whenever the order was placed.
    effect: (effect, held) => {
      if (effect.kind !== 'issue' || !at.policy.rules) return undefined;
      const { order: id, identifiers } = effect.request;
      const order = held({ kind: 'order', id });
      const account = order ? orderSpec(order).account : '';
      const denied = identifiers.find((name) => !mayOrder(model(held), account, name));
      return denied && found(id, `signs for ${denied.value}, which the policy denies`);
    },
    reply: ({ input, response }, { now }) => {
      at.open.delete(input.request);
      if (input.kind !== 'request' || response.from || !at.policy.rules) return undefined;
      const { account } = metadataOf(input.web);
      const { client = '' } = input.web;
      if (problemOf(response) !== 'rateLimited' || isFull(at, { account, client }, now))
        return undefined;
      return found(account ?? client, `rate-limits ${account ?? client} below the limit`);
    },
  };
}

/** Why the node should not have created this record, if it should not. */
function errorIn(
  at: AtNode,
  record: StoredRecord,
  now: Now,
  model: Parameters<typeof mayOrder>[0],
): string | undefined {
  if (record.kind === 'order') {
    if (isClosedNow(model, record)) return 'the policy denies one of its names';
    if (orderSpec(record).replaced !== undefined) return undefined;
  }
  const account = model.get('account', String(registerMember(record, 'made', 'account')));
  return reachedLimit(at, keysOf(record), account, now);
}

/** Why the node should have refused the order that it queues in this step, if it should. */
function errorInQueuing(at: AtNode, step: Observed<'step'>, held: Held): string | undefined {
  const web = queuedBy(step)?.web;
  if (web === undefined) return undefined;
  const { route, account = '', payload, isGenuine } = metadataOf(web);
  if (!isGenuine || route !== 'new-order' || payload?.['replaces'] !== undefined) return undefined;
  const holder = held({ kind: 'account', id: account });
  const reached = reachedLimit(at, keysOfRequest(web), holder, step.now);
  return reached && `queues an order, although ${reached}`;
}

function reachedLimit(
  { policy, moments }: AtNode,
  keys: readonly string[],
  account: StoredRecord | undefined,
  { monoMs }: Now,
): string | undefined {
  const full = limitsOf(policy, keys, account).find(([key, limit]) => {
    return since(moments.get(key), monoMs - HOUR_MS) >= limit;
  });
  return full && `${full[0]} has reached its hourly limit of ${full[1]}`;
}

/** The hourly limits of these keys. */
function limitsOf(
  { rules: all, mail }: Policy,
  keys: readonly string[],
  account: StoredRecord | undefined,
): readonly (readonly [key: string, most: number])[] {
  const kid = String(account && registerMember(account, 'eab', 'kid'));
  const limits: { readonly [what: string]: number | undefined } = {
    account: [all?.accounts.get(account?.id ?? ''), all?.bindings.get(kid), all].find((one) => {
      return one?.ordersPerHour !== undefined;
    })?.ordersPerHour,
    name: all?.nameOrdersPerHour,
    client: all?.clientOrdersPerHour,
    registrar: all?.clientAccountsPerHour,
    mails: mail?.mailsPerAccountHour,
    mailbox: mail?.mailsPerMailboxHour,
  };
  return keys.flatMap((key) => {
    const limit = limits[key.split(' ')[0]!];
    return limit === undefined ? [] : [[key, limit] as const];
  });
}

function count({ moments }: AtNode, record: StoredRecord, { wallMs, monoMs }: Now): void {
  const spec = registerValue(record.fields['made']) as { readonly createdMs?: number } | undefined;
  if (spec === undefined) return;
  const createdMs = spec.createdMs ?? issuedMsOf(record);
  // A record that arrives more than an hour late no longer counts.
  if (createdMs < wallMs - HOUR_MS) return;
  for (const key of keysOf(record)) moments.set(key, [...(moments.get(key) ?? []), monoMs]);
}

/** The rate limit keys that a record counts against. STAR renewals count against none. */
function keysOf(record: StoredRecord): readonly string[] {
  if (record.kind === 'account') {
    return [`registrar ${String(registerMember(record, 'made', 'client'))}`];
  }
  if (record.kind === 'certificate') {
    const { account, identifiers } = certificateSpec(record);
    const issued = identifiers.map(({ value }) => `issued ${value}`);
    if (registerMember(record, 'made', 'enrollment') === undefined) return issued;
    // An enrollment has no order record, and counts as an order.
    const client = String(registerMember(record, 'made', 'client'));
    return [...issued, ...keysFor(account, identifiers, client)];
  }
  if (record.kind === 'authorization') {
    const { account, identifier, alone } = authorizationSpec(record);
    if (identifier.type === 'email') return [`mails ${account}`, `mailbox ${identifier.value}`];
    if (alone === undefined) return [];
    return keysFor(account, [identifier], alone.client).map((key) => `${key} alone`);
  }
  const { account, identifiers, client, renewalOf } = orderSpec(record);
  return renewalOf === undefined ? keysFor(account, identifiers, client) : [];
}

/** The keys that a request for new work counts against while it is queued. */
function keysOfRequest(web: WebRequest): readonly string[] {
  const { route, account = '', payload = {} } = metadataOf(web);
  const names = [payload['identifiers'] ?? payload['identifier']].flat().filter(Boolean);
  const keys = keysFor(account, names as unknown as readonly Identifier[], web.client);
  return route === 'new-authz' ? keys.map((key) => `${key} alone`) : keys;
}

function keysFor(account: string, names: readonly Identifier[], client?: string): string[] {
  const perName = names.map(({ value }) => `name ${account} ${value}`);
  return [`account ${account}`, ...perName, `client ${client}`];
}

/** Whether any limit that applies to this request may have been reached. */
function isFull(
  { policy: { rules: all, mail }, moments, open }: AtNode,
  { account, client }: { readonly account: string | undefined; readonly client: string },
  { monoMs }: Now,
): boolean {
  if (all === undefined) return false;
  const limits = [all, ...all.bindings.values(), ...all.accounts.values()].flatMap((one) => {
    return one.ordersPerHour ?? [];
  });
  const usage = new Map<string, number>();
  for (const [key, times] of moments) usage.set(key, since(times, monoMs - HOUR_MS - SLOT_MS));
  for (const key of [...open.values()].flatMap(keysOfRequest))
    usage.set(key, (usage.get(key) ?? 0) + 1);
  return [...usage].some(([key, recent]) => {
    const [what, requester] = key.split(' ');
    if (what === 'account') return requester === account && recent >= Math.min(...limits);
    if (what === 'mails') return requester === account && recent >= mail!.mailsPerAccountHour;
    if (what === 'mailbox') return recent >= mail!.mailsPerMailboxHour;
    if (what === 'name') return requester === account && recent >= all.nameOrdersPerHour!;
    if (what === 'issued') return recent >= all.nameOrdersPerHour!;
    if (what === 'client') return requester === client && recent >= all.clientOrdersPerHour!;
    return requester === client && recent >= all.clientAccountsPerHour!;
  });
}

function since(times: readonly number[] | undefined, fromMs: number): number {
  return times?.filter((atMs) => atMs > fromMs).length ?? 0;
}
