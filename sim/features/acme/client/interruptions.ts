// Clients that do not run an order straight through: they abandon it, return to an old one, or
// interfere with it from a second process that shares the account.

import { BASE_URL } from '../policy.ts';
import { done, type FlowContext, go, type Next, pathOf, pick } from './flow.ts';
import { keyChangePayload, type RequestSpec } from './request.ts';
import { type ClientState, type Flow, freshKey, keep, MAX_KEYS, type Memory } from './state.ts';

/** How many orders a client can return to. */
const KEPT = 20;

/** The stages at which an order can be abandoned or resumed, with the URL that each needs. */
const URLS = {
  authorization: 'authorizations',
  challenge: 'challenge',
  finalize: 'finalize',
  'poll-order': 'order',
  certificate: 'certificate',
} as const;
export const RESUMABLE = Object.keys(URLS);

const DEACTIVATION = { status: 'deactivated' };

const REQUESTS = {
  'deactivate-account': ({ client }) => ({
    target: pathOf(client.account!),
    payload: DEACTIVATION,
  }),
  'deactivate-authorization': (_, { authorizations }) => {
    return { target: pathOf(authorizations![0]!), payload: DEACTIVATION };
  },
  'key-change': ({ world, client }) => {
    const key = freshKey(world, client);
    // The first process turns to this key once its own is rejected.
    keep(client.otherKeys, key, MAX_KEYS);
    const payload = keyChangePayload(BASE_URL, client, key);
    return { target: '/acme/key-change', payload, inner: { key } };
  },
  finalize: ({ world, client }, { finalize, identifiers: names = [] }) => {
    const key = freshKey(world, client);
    const payload = { csr: world.crypto.encodeCsr(names, key) };
    return { target: pathOf(finalize!), payload, inner: { names, key } };
  },
} satisfies { readonly [action: string]: (context: FlowContext, order: Memory) => RequestSpec };
export const INTERFERENCES = Object.keys(REQUESTS);

/** Where a flow goes in place of its current stage, if it abandons or resumes an order there. */
export function detourOf(context: FlowContext): Next | undefined {
  const { flow } = context;
  if (flow.operation === 'abandon' && flow.stage === stageOf(flow)) return done('abandoned');
  return flow.stage === 'resume' ? resume(context) : undefined;
}

/** Keeps the order of a flow that has ended. STAR orders have stages of their own. */
export function rememberOrder(client: ClientState, flow: Flow): void {
  if (hasOrder(flow.memory) && flow.with['follows'] !== true)
    keep(client.pastOrders, flow.memory, KEPT);
}

/** Continues an earlier order, however it ended. `pick` counts back from the latest. */
function resume(context: FlowContext): Next {
  const { client, flow } = context;
  const memory = pick(context, client.pastOrders.toReversed());
  if (memory === undefined) return done('nothing to resume');
  client.pastOrders.splice(client.pastOrders.indexOf(memory), 1);
  flow.memory = { ...memory, at: 0, polls: 0 };
  // Another process may have finalized the order, but every certificate is held with a key.
  flow.memory.leaf ??= freshKey(context.world, client);
  context.world.mark('a client returned to an old order');
  const stage = stageOf(flow);
  return go(memory[URLS[stage]] === undefined ? 'poll-order' : stage);
}

/** The second process's request about the client's latest order; undefined if there is none. */
export function interference(context: FlowContext): RequestSpec | undefined {
  const { client, flow } = context;
  const running = [...client.running].map(({ memory }) => memory);
  const order = [...client.pastOrders, ...running].findLast(hasOrder);
  if (order === undefined || client.account === undefined) return undefined;
  return REQUESTS[(flow.with['action'] ?? 'finalize') as keyof typeof REQUESTS](context, order);
}

function hasOrder({ order, authorizations = [] }: Memory): boolean {
  return order !== undefined && authorizations.length > 0;
}

function stageOf(flow: Flow): keyof typeof URLS {
  return (flow.with['stage'] ?? 'finalize') as keyof typeof URLS;
}
