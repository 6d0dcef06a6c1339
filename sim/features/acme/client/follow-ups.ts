// With the option `followUps`, a second process of a client follows each rare event with the requests
// that would show its harm, on the same node and on another. After a node has restarted or been
// restored, it sends the latest of them there again.
// Invariant: the client's own flows never see the responses. The reference model judges them.

import { fromBase64Url } from '../../../../core/lib/bytes.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { SECOND } from '../../../lib/clock.ts';
import type { Decision, Planner } from '../../../plan/plan.ts';
import type { World } from '../../../world/world.ts';
import { POLICY } from '../policy.ts';
import { readSerial, renewalId, statusPath } from '../serial-number.ts';
import { type FlowContext, pathOf } from './flow.ts';
import type { RequestSpec } from './request.ts';
import { type ClientState, keep, newFlow } from './state.ts';
import type { Transport } from './transport.ts';

/** Requests, and the client with the key and account that it had before the event. */
interface Series {
  readonly client: ClientState;
  readonly requests: readonly RequestSpec[];
}

/** How many series are sent again after a restart. */
const KEPT = 2;
const REGISTRATION = { target: '/acme/new-account', payload: { termsOfServiceAgreed: true } };

/** Plans a follow-up for each node that restarts, with or without its disk. */
export function planFollowUps(planFaults: Planner): Planner {
  return (draws, options) => {
    if (options.followUps === 0 || options.clients === 0) return [];
    return planFaults(draws, options).flatMap((fault): Decision[] => {
      if (!('downUs' in fault)) return [];
      const atUs = fault.atUs + fault.downUs + SECOND;
      if (atUs >= options.safetySecs * SECOND) return [];
      return [
        { kind: 'client', atUs, client: 0, operation: 'follow-up', with: { node: fault.node } },
      ];
    });
  };
}

export class FollowUps {
  readonly #world: World;
  readonly #transport: Transport;
  readonly #latest: Series[] = [];

  constructor(world: World, transport: Transport) {
    this.#world = world;
    this.#transport = transport;
  }

  /** Call before the client acts on the response. */
  see(context: FlowContext, request: RequestSpec, response: WebResponse): void {
    const { options, phase, cluster } = this.#world;
    const { client, flow } = context;
    if (options.followUps === 0 || phase !== 'safety' || client.account === undefined) return;
    const requests = request.isInvalid ? [] : followUpsOf(context, request, response);
    if (requests.length === 0) return;
    const series = { client: { ...client }, requests };
    if (flow.stage !== 'certificate') keep(this.#latest, series, KEPT);
    const count = flow.stage === 'certificate' ? 1 : 2;
    const nodes = [flow.number, flow.number + 1].map((at) => cluster[at % cluster.length]!.index);
    for (const node of new Set(nodes.slice(0, count))) this.#send(series, node);
  }

  repeat(node: number): void {
    for (const series of this.#latest) this.#send(series, node);
  }

  #send({ client, requests }: Series, node: number): void {
    const second = { ...client, node, isSticky: true, nonces: [], otherKeys: [] };
    const next = (at: number): void => {
      const request = requests[at];
      if (request === undefined || this.#world.phase !== 'safety') return;
      const flow = newFlow(0, 'follow-up', {}, 'follow-up', false);
      this.#transport.send(second, flow, request, (response) => response && next(at + 1));
    };
    this.#world.mark('a rare event was followed up');
    next(0);
  }
}

function followUpsOf(
  { client, flow, world }: FlowContext,
  request: RequestSpec,
  response: WebResponse,
): readonly RequestSpec[] {
  const account = pathOf(client.account!);
  const { memory } = flow;
  const ownKey = { ...REGISTRATION, bareKey: client.key };
  const replay: RequestSpec = { ...look(account), defect: 'used-nonce' };
  // An operator may have deactivated the account.
  const event =
    response.status === 401 ? 'deactivate-account' : response.status === 200 && flow.stage;
  switch (event) {
    case 'key-change': {
      const payload = { onlyReturnExisting: true };
      const newKey = { ...REGISTRATION, payload, bareKey: memory.newKey! };
      return [look(account), newKey, { ...ownKey, payload }, request, replay];
    }
    case 'deactivate-account':
      return [look(account), order([{ type: 'dns', value: 'too-late.example' }]), ownKey];
    case 'deactivate-authorization':
    case 'spoil-order': {
      const { identifier } = JSON.parse(String(response.body));
      const challenge = `${request.target.replace('/authz/', '/chall/')}/dns-01`;
      const again = [look(request.target), request, { target: challenge, payload: {} }];
      return [...again, order([identifier]), look(`${account}/orders`)];
    }
    case 'revoke': {
      const { der, key } = memory.target!;
      const serial = readSerial(fromBase64Url(der)!)!;
      // A key that was reported as compromised must not be able to register.
      const isStolen = flow.with['by'] !== 'other';
      const stolen = [
        { ...REGISTRATION, bareKey: key },
        { ...request, payload: { certificate: der } },
      ];
      return [
        { target: statusPath(world, serial.toUpperCase()) },
        { target: '/ca/crl' },
        { target: `/acme/renewal-info/${renewalId(POLICY.cas[0].keyId, serial)}` },
        request,
        ...(isStolen ? stolen : []),
      ];
    }
    case 'cancel':
      return [request, { target: pathOf(memory.certificate!) }, look(request.target)];
    case 'certificate': {
      if (flow.number % 2 === 0) return [];
      const key = world.crypto.newKey('second process');
      const names = memory.identifiers!;
      const payload = { csr: world.crypto.encodeCsr(names, key) };
      return [
        { target: pathOf(memory.finalize!), payload, inner: { names, key } },
        look(request.target.replace(/(?=\?)|$/, '/alternate')),
        ...(memory.challenge ? [look(pathOf(memory.challenge))] : []),
        look(`${account}/orders`),
      ];
    }
    default:
      return [];
  }
}

function look(target: string): RequestSpec {
  return { target, payload: 'look' };
}

function order(identifiers: readonly { type: string; value: string }[]): RequestSpec {
  return { target: '/acme/new-order', payload: { identifiers } };
}
