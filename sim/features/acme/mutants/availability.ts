// Mutants that keep clients from being served.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { rejectRequest } from '../../../../core/features/acme/routes.ts';
import { busyAnswer } from '../../../../core/features/acme/web/answer.ts';
import { Throttle } from '../../../../core/runtime/throttle.ts';
import { type Mutant, onInput, onStep, type ProcessContext, patch } from '../../../check/mutant.ts';
import { SECOND } from '../../../lib/clock.ts';
import { flow } from '../../../timing/script.ts';
import type { Machine } from '../../../world/machine.ts';
import type { Effect, Input } from '../../../world/types.ts';
import { metadataOf } from '../client/exchange-metadata.ts';
import { orderAt } from './script.ts';

const SMALL = { clients: 1, safetySecs: 10, gossipIntervalMs: 5000 };
/** The run's own deadline outlasts a defect of ten minutes. */
const LONG_OUTAGE = { ...SMALL, permanentFault: 2, livenessSecs: 900 };
const CONGESTED = {
  nodes: 2,
  clients: 2,
  sticky: 1,
  safetySecs: 30,
  flowsPerHour: 0,
  throttleBurst: 1,
  throttleRefillMs: 1500,
  throttleSlowRefillMs: 3000,
};

export const AVAILABILITY: readonly Mutant[] = [
  {
    name: 'rejects new orders while a member is unreachable',
    what: 'every new order gets a 503 until the partition ends',
    violates: 'every 503 has a reason',
    seeds: 1,
    options: { ...SMALL, permanentFault: 1 },
    build: onStep((step, { machine }) => (now, input) => {
      const isOrder = input.kind === 'request' && isFor('new-order', input);
      return isOrder && missesMember(machine) ? refuse(machine, input.request) : step(now, input);
    }),
  },
  {
    name: 'awaits a lost peer, so finalize is refused for ten minutes',
    what: 'each 503 has a reason, because that peer may know more about the order',
    violates: 'nodes serve clients despite a permanent fault',
    seeds: 1,
    options: LONG_OUTAGE,
    build: onStep((step, context) => (now, input) => {
      const isFinalize = input.kind === 'request' && isFor('finalize', input);
      return isFinalize && hasJustLostPeer(context)
        ? refuse(context.machine, input.request)
        : step(now, input);
    }),
  },
  {
    name: 'stays unready for ten minutes after losing a peer',
    what: 'the node fails /readyz, which would excuse every 503',
    violates: 'a node is unready only for a reason',
    seeds: 1,
    options: LONG_OUTAGE,
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const node = base.createNode(machine, env);
        const { context } = node;
        const real = () => Reflect.get(Object.getPrototypeOf(context), 'unready', context);
        const get = () => real() ?? (hasJustLostPeer({ machine, env }) ? 'lost a peer' : undefined);
        Object.defineProperty(context, 'unready', { get });
        return node;
      },
    }),
  },
  {
    name: 'never responds to finalize',
    what: 'ordinary orders hang, which a stalled issuance log must not excuse',
    violates: 'the cluster recovers after the faults end',
    seeds: 1,
    options: { ...SMALL, nodes: 1, safetySecs: 60 },
    build: onInput((input, { env }) => {
      return env.queue.nowUs > 50 * SECOND && isFor('finalize', input) ? undefined : input;
    }),
  },
  {
    name: 'admits queued orders in the order of their arrival',
    what: 'an account waits for all orders that a busy one has queued before it',
    violates: 'a busy account does not hold up the others',
    seeds: 2,
    options: CONGESTED,
    // Both clients register. Then client 1 takes the token, and queues behind three other orders.
    script: [
      ...[0, 1].map((client) => flow(4, { client }, 'connect', { node: 0 })),
      ...[0, 1].map((client) => orderAt(5, client)),
      orderAt(20, 1),
      ...[20.1, 20.2, 20.3].map((secs) => orderAt(secs, 0)),
      orderAt(20.4, 1),
    ],
    patches: [
      patch(Throttle, 'enqueue', (real) => {
        return function (this: Throttle, request, memory, work) {
          return real.call(this, request, memory, { ...work, owner: '' });
        };
      }),
    ],
  },
  {
    name: 'fails an order when the signer is unavailable',
    what: 'a temporary signer error counts as a failed issuance',
    violates: 'an unavailable signer never fails an order',
    seeds: 2,
    options: { signerFailPpm: 500_000 },
    build: onInput((input, { machine }) => {
      const order = input.kind === 'unsigned' ? machine.disk.get('order', input.order) : undefined;
      if (order === undefined) return input;
      const result = { ok: false, problem: 'serverInternal', detail: 'no signer' } as const;
      return {
        kind: 'issued',
        order: order.id,
        csr: String(registerMember(order, 'csr', 'csr')),
        result,
      };
    }),
  },
  {
    name: 'never responds as the last node of a strict cluster',
    what: 'the node cannot serve its clients, but must still send them an error',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'liveness',
    seeds: 1,
    options: { ...SMALL, durability: 1, livenessSecs: 30, clientTimeoutMs: 600_000 },
    script: [{ kind: 'destroy', atUs: 8 * SECOND, node: 1, boundary: 0 }],
    build: onInput((input, { env }) => {
      return env.phase === 'liveness' && input.kind === 'request' ? undefined : input;
    }),
  },
];

function refuse({ node }: Machine, request: number): readonly Effect[] {
  return [
    { kind: 'respond', request, response: rejectRequest(node!.context, true, busyAnswer('busy')) },
  ];
}

/** True in the first ten minutes of the outage, once the node has noticed it. */
function hasJustLostPeer({ machine, env }: ProcessContext): boolean {
  const endUs = (env.options.safetySecs + 600) * SECOND;
  return env.phase === 'outage' && env.queue.nowUs < endUs && missesMember(machine);
}

function isFor(route: string, input: Input): boolean {
  return input.kind === 'request' && metadataOf(input.web).route === route;
}

function missesMember({ node }: Machine): boolean {
  const { gossip } = node!.context;
  return gossip?.membership.peers.some((peer) => !gossip.links.to(peer).mayBeUp()) ?? false;
}
