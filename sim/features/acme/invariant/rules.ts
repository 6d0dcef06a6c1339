// Checks that every node enforces the name policy and rate limits, wherever the account was
// created. No order is created or certificate signed for a forbidden name, and hourly limits are
// neither exceeded nor applied early.
// Detects: orders and signatures for forbidden names; one order, account or email too many; rate
// limit errors below the limit. Misses: usage on nodes that have not synced yet, or from before the
// process started; the limits of orders that replace a certificate, which may be exempt.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { registerValue } from '../../../../core/crdt/lattice.ts';
import type { Record } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import {
  authorizationSpec,
  certificateSpec,
  issuedMsOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import type { Now } from '../../../../core/lib/time.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { originOf, recordFinding, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { metadataOf, problemOf } from '../client/exchange-metadata.ts';
import { isClosedNow, mayOrder } from '../model/rules.ts';

const INVARIANT = 'the rules for accounts are kept on every node';
const HOUR_MS = 3_600_000;
/** The most by which a rate limit may outlast its hour. */
const SLOT_MS = 300_000;
const COUNTED = new Set(['order', 'account', 'authorization', 'certificate']);
const ROUTES = new Set(['new-order', 'new-account', 'new-authz']);

/** Per-process state. */
interface AtNode {
  policy: Policy;
  readonly known: Set<string>;
  /** The account of each order that it has written, durably or not. */
  readonly accounts: Map<string, string>;
  /** Event times on the node's clock, by rate limit key (account, name, client and so on). */
  readonly moments: Map<string, number[]>;
  readonly open: Map<number, { readonly account: string | undefined; readonly client: string }>;
}

export function rules(): Checker {
  return {
    name: 'rules',
    ...perProcess(({ node, disk }, world): AtNode => {
      const { policy } = world.nodes[node]!;
      const records = policy.rules === undefined ? [] : [...disk.records()];
      const known = new Set(records.filter(({ kind }) => COUNTED.has(kind)).map(({ id }) => id));
      return { policy, known, accounts: new Map(), moments: new Map(), open: new Map() };
    }, follow),
  };
}

function follow(
  at: AtNode,
  { node, now, input, effects }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (input.kind === 'configure') at.policy = input.policy;
  if (at.policy.rules === undefined) return undefined;
  if (input.kind === 'request') {
    const { route, account } = metadataOf(input.web);
    if (ROUTES.has(route)) at.open.set(input.request, { account, client: input.web.client ?? '' });
  }
  const { disk } = world.nodes[node]!;
  const model = { policy: at.policy, get: (kind: string, id: string) => disk.get(kind, id) };
  const found = (id: string, what: string) => recordFinding(world, INVARIANT, node, id, what);
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'persist') {
      for (const record of effect.records) {
        if (record.kind === 'order') at.accounts.set(record.id, orderSpec(record).account);
        if (!COUNTED.has(record.kind) || at.known.has(record.id)) continue;
        at.known.add(record.id);
        const isJudged = record.dot.origin === originOf(disk) && record.kind !== 'certificate';
        if (isJudged) world.judged();
        const error = isJudged && errorIn(at, record, now, model);
        count(at, record, now);
        if (error) finding ??= found(record.id, `writes ${recordText(record)}: ${error}`);
      }
    }
    if (effect.kind === 'issue') {
      // The policy at signing time applies, whenever the order was placed.
      const { order, identifiers } = effect.request;
      const stored = disk.get('order', order);
      const account = at.accounts.get(order) ?? (stored ? orderSpec(stored).account : '');
      const denied = identifiers.find((name) => !mayOrder(model, account, name));
      finding ??= denied && found(order, `signs for ${denied.value}, which the policy denies`);
    }
    if (effect.kind !== 'respond') continue;
    const request = at.open.get(effect.request);
    at.open.delete(effect.request);
    const { response } = effect;
    if (request === undefined || response.from !== undefined) continue;
    if (problemOf(response) !== 'rateLimited' || isFull(at, request, now)) continue;
    const requester = request.account ?? request.client;
    finding ??= found(requester, `rate-limits ${requester} below the limit`);
  }
  return finding;
}

/** Why the node should not have created this record, if it should not. */
function errorIn(
  { policy, moments }: AtNode,
  record: Record,
  { monoMs }: Now,
  model: Parameters<typeof mayOrder>[0],
): string | undefined {
  if (record.kind === 'order') {
    if (isClosedNow(model, record)) return 'the policy denies one of its names';
    if (orderSpec(record).replaced !== undefined) return undefined;
  }
  const account = model.get('account', String(registerMember(record, 'made', 'account')));
  const full = limitsOf(policy, record, account).find(([key, limit]) => {
    return since(moments.get(key), monoMs - HOUR_MS) >= limit;
  });
  return full && `${full[0]} has had ${full[1]}`;
}

/** The hourly limits that apply to a record. */
function limitsOf(
  { rules: all, mail }: Policy,
  record: Record,
  account: Record | undefined,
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
  return keysOf(record).flatMap((key) => {
    const limit = limits[key.split(' ')[0]!];
    return limit === undefined ? [] : [[key, limit] as const];
  });
}

function count({ moments }: AtNode, record: Record, { wallMs, monoMs }: Now): void {
  const spec = registerValue(record.fields['made']) as { readonly createdMs?: number } | undefined;
  if (spec === undefined) return;
  const createdMs = spec.createdMs ?? issuedMsOf(record);
  // A record that arrives more than an hour late no longer counts.
  if (createdMs < wallMs - HOUR_MS) return;
  for (const key of keysOf(record)) moments.set(key, [...(moments.get(key) ?? []), monoMs]);
}

/** The rate limit keys that a record counts against. STAR renewals count against none. */
function keysOf(record: Record): readonly string[] {
  if (record.kind === 'account') {
    return [`registrar ${String(registerMember(record, 'made', 'client'))}`];
  }
  if (record.kind === 'certificate') {
    return certificateSpec(record).identifiers.map(({ value }) => `issued ${value}`);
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

function keysFor(
  account: string,
  names: readonly { readonly value: string }[],
  client: string | undefined,
): readonly string[] {
  return [
    `account ${account}`,
    ...names.map(({ value }) => `name ${account} ${value}`),
    `client ${client}`,
  ];
}

/** Whether any limit that applies to this request may have been reached. */
function isFull(
  { policy: { rules: all, mail }, moments }: AtNode,
  { account, client }: { readonly account: string | undefined; readonly client: string },
  { monoMs }: Now,
): boolean {
  if (all === undefined) return false;
  const limits = [all, ...all.bindings.values(), ...all.accounts.values()].flatMap((one) => {
    return one.ordersPerHour ?? [];
  });
  return [...moments].some(([key, times]) => {
    const [what, requester] = key.split(' ');
    const recent = since(times, monoMs - HOUR_MS - SLOT_MS);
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
