// Defects that keep clients from being served. The rules in sim/check/mutant.ts apply.

import { rejectRequest } from '../../../../core/features/acme/routes.ts';
import { busyAnswer } from '../../../../core/features/acme/web/answer.ts';
import { Bootstrap } from '../../../../core/gossip/bootstrap.ts';
import { type Mutant, onInput, onStep, patch, UNCHANGED } from '../../../check/mutant.ts';
import { SECOND } from '../../../lib/clock.ts';
import type { Machine } from '../../../world/machine.ts';
import type { Input } from '../../../world/types.ts';
import { metadataOf } from '../client/exchange-metadata.ts';

const SMALL = { clients: 1, safetySecs: 10, gossipIntervalMs: 5000 };

export const AVAILABILITY: readonly Mutant[] = [
  {
    name: 'orders are refused while a member is unreachable',
    what: 'a node answers every new order with 503 until the partition ends',
    catchers: ['reasons-for-503'],
    seeds: 1,
    options: { ...SMALL, permanentFault: 1 },
    build: onStep((step, { machine }) => (now, input) => {
      const isOrder = input.kind === 'request' && isFor('new-order', input);
      if (!isOrder || !missesMember(machine)) return step(now, input);
      const response = rejectRequest(machine.node!.context, true, busyAnswer('busy'));
      return [{ kind: 'respond', request: input.request, response }];
    }),
  },
  {
    name: 'finalize is never answered',
    what: 'ordinary orders hang, which a stalled issuance log must not excuse',
    catchers: ['liveness: clients'],
    seeds: 1,
    options: { ...SMALL, nodes: 1, safetySecs: 60 },
    build: onInput((input, { env }) => {
      return env.queue.nowUs > 50 * SECOND && isFor('finalize', input) ? undefined : input;
    }),
  },
  {
    name: 'issuance waits for every member',
    what: 'a signature is discarded while a member is down, so orders finish only once it is back',
    catchers: ['liveness: clients'],
    seeds: 1,
    options: { ...SMALL, permanentFault: 2 },
    build: onInput((input, { machine }) => {
      return input.kind === 'issued' && missesMember(machine) ? undefined : input;
    }),
  },
  {
    name: 'a restarted node waits for a peer forever',
    what: 'its side of a partition is left without a ready node',
    catchers: ['liveness: nodes'],
    seeds: 6,
    options: { ...SMALL, safetySecs: 30, permanentFault: 1, crashesPerHour: 240, faultSecs: 60 },
    build: UNCHANGED,
    patches: [
      patch(Bootstrap, 'knowsEnough', (real) => {
        return function (this: Bootstrap, isEstablished, membership) {
          return real.call(this, isEstablished, membership, 0);
        };
      }),
    ],
  },
];

function isFor(route: string, input: Input): boolean {
  return input.kind === 'request' && metadataOf(input.web).route === route;
}

function missesMember({ node }: Machine): boolean {
  const { gossip } = node!.context;
  return gossip?.membership.peers.some((peer) => !gossip.rounds.isReachable(peer)) ?? false;
}
