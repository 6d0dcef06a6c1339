// The actor for ACME clients. It starts the planned flows and runs them stage by stage, a few at a
// time per client. After faults have stopped, clients each order one last certificate.
// Invariant: every flow that starts ends as done, refused or lost.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { fromBase64Url, toBase64 } from '../../../../core/lib/bytes.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { readField } from '../../../check/read-field.ts';
import type { ClientDecision, Decision } from '../../../plan/plan.ts';
import type { Wait } from '../../../world/wait.ts';
import type { ActorFactory, Visit, World } from '../../../world/world.ts';
import type { InternetActor } from '../internet.ts';
import { SimulatedInternet } from '../internet.ts';
import { readSerial } from '../serial-number.ts';
import { ACCOUNT_STAGES } from './account.ts';
import { CERTIFICATE_STAGES } from './certificate.ts';
import { idOf, problemOf } from './exchange-metadata.ts';
import { type FlowContext, isNext, type Next, type Stage, type Stages } from './flow.ts';
import { FollowUps } from './follow-ups.ts';
import { detourOf, interference, rememberOrder } from './interruptions.ts';
import { MISUSE_STAGES } from './misuse.ts';
import { RENEWAL_STAGES } from './renewal.ts';
import { waitsForStalledLog } from './stalled-log.ts';
import { type ClientState, type Flow, newClient, newFlow, startOver } from './state.ts';
import { SUBSCRIPTION_STAGES } from './subscription.ts';
import { isWrongSignature, Transport } from './transport.ts';

/** Concurrent flows per client; further ones are queued, unless they are pinned to a node. */
const MAX_RUNNING = 3;
/** Queued flows per client; further ones are dropped. */
const MAX_WAITING = 50;
/** How many clients order a last certificate after faults have stopped. */
const LAST_ONES = 8;
/** Flows that change the client's identity run exclusively. */
const ALONE: ReadonlySet<string> = new Set(['key-change', 'deactivate-account']);

const STAGES: Stages = {
  ...ACCOUNT_STAGES,
  ...CERTIFICATE_STAGES,
  ...RENEWAL_STAGES,
  ...SUBSCRIPTION_STAGES,
  ...MISUSE_STAGES,
};

export const clients: ActorFactory = (world) => new Clients(world);

class Clients implements InternetActor {
  readonly name = 'clients';
  readonly performs = ['client'] as const;
  readonly internet: SimulatedInternet;
  readonly #world: World;
  readonly #transport: Transport;
  readonly #followUps: FollowUps;
  readonly #clients: ClientState[] = [];
  #flows = 0;

  constructor(world: World) {
    this.#world = world;
    this.internet = new SimulatedInternet(world);
    this.#transport = new Transport(world);
    this.#followUps = new FollowUps(world, this.#transport);
  }

  perform(decision: Decision): void {
    const { client, operation, with: input } = decision as ClientDecision;
    if (operation === 'connect') this.#client(client).node = Number(input['node']);
    else if (operation === 'interfere') this.#interfere(this.#client(client), input);
    else if (operation === 'follow-up') this.#followUps.repeat(Number(input['node']));
    else this.#begin(this.#client(client), operation, input, false);
  }

  heal(): void {
    this.internet.heal();
    this.#transport.heal();
    const { options } = this.#world;
    for (let index = 0; index < Math.min(options.clients, LAST_ONES); index++) {
      this.#orderLast(this.#client(index));
    }
    for (const client of this.#clients) this.#revokeOtherSignatures(client);
  }

  visit(node: number): Visit {
    this.internet.heal();
    // Operators use the endpoint after the planned clients.
    const client = this.#client(Math.max(this.#clients.length, this.#world.options.clients + 1));
    client.node = node;
    client.isSticky = true;
    this.#orderLast(client);
    return () => unfinished(client);
  }

  unfinished(): Wait | undefined {
    return this.#clients.map(unfinished).find(Boolean);
  }

  /** Sends one request to the given node, at once. The client's own flows never see the response. */
  #interfere(client: ClientState, input: Flow['with']): void {
    const flow = newFlow(++this.#flows, 'interfere', input, 'interfere', false);
    const spec = interference(this.#context(client, flow));
    if (spec === undefined) return;
    const node = Number(input['node']);
    const second = { ...client, node, isSticky: true, nonces: [], otherKeys: [] };
    this.#transport.send(second, flow, spec, (response) => {
      if (response?.status === 200) this.#world.mark('a client interfered with its own order');
    });
  }

  /** Two nodes seldom sign one certificate, so a random revocation would hardly ever pick it. */
  #revokeOtherSignatures(client: ClientState): void {
    for (const [pick, { der }] of client.certificates.entries()) {
      const bytes = fromBase64Url(der)!;
      const other = this.#world.cluster.find(({ disk }) => {
        const record = disk.get('certificate', readSerial(bytes) ?? '');
        const stored = readField(CERTIFICATE, record, 'made');
        return stored !== undefined && stored.der !== toBase64(bytes);
      });
      if (other === undefined) continue;
      this.#world.mark('a client held a signature that a node had not stored');
      const by = pick % 2 === 0 ? 'account' : 'key';
      this.#begin(client, 'revoke', { by, pick, node: other.index }, false);
    }
  }

  #orderLast(client: ClientState): void {
    const identifiers = [{ type: 'dns', value: `last-${client.index}.example` }];
    this.#begin(client, 'certificate', { identifiers }, true);
  }

  #client(index: number): ClientState {
    while (this.#clients.length <= index) {
      this.#clients.push(newClient(this.#world, this.#clients.length));
    }
    return this.#clients[index]!;
  }

  #begin(client: ClientState, operation: string, input: Flow['with'], mustSucceed: boolean): void {
    if (client.waiting.length >= MAX_WAITING && !mustSucceed) return;
    const flow = newFlow(++this.#flows, operation, input, 'account', mustSucceed);
    if ('node' in input) client.waiting.unshift({ ...flow, node: Number(input['node']) });
    else client.waiting.push(flow);
    this.#startWaiting(client);
  }

  #startWaiting(client: ClientState): void {
    for (let flow = client.waiting[0]; flow !== undefined; flow = client.waiting[0]) {
      const [first] = client.running;
      const mustWait = ALONE.has(flow.operation) || (first && ALONE.has(first.operation));
      const room = flow.node === undefined ? MAX_RUNNING : Number.POSITIVE_INFINITY;
      if (client.running.size >= (mustWait ? 1 : room)) return;
      client.waiting.shift();
      client.running.add(flow);
      this.#enter(client, flow);
    }
  }

  /** Sends the request of the flow's current stage, or follows its transition. */
  #enter(client: ClientState, flow: Flow): void {
    const context = this.#context(client, flow);
    if (client.account === undefined && flow.stage !== 'account') {
      this.#end(client, flow, { end: 'refused', why: 'the account is gone meanwhile' });
      return;
    }
    const detour = detourOf(context);
    if (detour !== undefined) {
      this.#follow(context, detour);
      return;
    }
    const stage = stageOf(flow.stage);
    const spec = stage.request(context);
    if (isNext(spec)) {
      this.#follow(context, spec);
      return;
    }
    flow.since = { event: this.#world.events + 1, atUs: this.#world.nowUs };
    this.#transport.send(client, flow, spec, (response) => {
      if (response !== undefined) this.#followUps.see(context, spec, response);
      if (response === undefined) this.#follow(context, { end: 'lost', why: 'no answer' });
      else this.#follow(context, this.#take(stage, context, response));
    });
  }

  #take(stage: Stage, context: FlowContext, response: WebResponse): Next {
    const { client, flow } = context;
    if (Object.hasOwn(MISUSE_STAGES, flow.operation)) return stage.take(context, response);
    if (problemOf(response) === 'accountDoesNotExist') {
      // The node does not know the account, so the client will register its key again.
      client.account = undefined;
      return { end: 'refused', why: 'the account is not known' };
    }
    if (this.#world.excused('stalled-log', waitsForStalledLog(flow, response, this.#world))) {
      return { end: 'lost', why: 'the issuance log has stalled' };
    }
    if (response.status === 401 || isWrongSignature(response)) {
      const next = stage.take(context, response);
      startOver(this.#world, client);
      return next;
    }
    return stage.take(context, response);
  }

  #follow(context: FlowContext, next: Next): void {
    const { client, flow } = context;
    if ('end' in next) {
      this.#end(client, flow, next);
      return;
    }
    flow.stage = next.go;
    const { nowUs } = this.#world;
    // Go through the queue even without a delay, so that a chain of stages cannot grow the stack.
    this.#world.schedule(nowUs + (next.afterUs ?? 0), () => this.#enter(client, flow));
  }

  #end(client: ClientState, flow: Flow, { end, why }: Extract<Next, { end: string }>): void {
    client.running.delete(flow);
    rememberOrder(client, flow);
    this.#world.note(`${flow.operation} ${flow.number}: ${end}, ${why}`, { client: client.index });
    if (end === 'done') this.#world.mark(`flow: ${flow.operation} was done`);
    else if (flow.mustSucceed) {
      // Earlier faults may have spoiled this attempt; a fresh one must succeed.
      flow.memory = {};
      flow.stage = 'account';
      client.waiting.push(flow);
      this.#world.schedule(this.#world.nowUs + 1_000_000, () => this.#startWaiting(client));
      return;
    }
    this.#startWaiting(client);
  }

  #context(client: ClientState, flow: Flow): FlowContext {
    return { world: this.#world, internet: this.internet, client, flow, others: this.#clients };
  }
}

function unfinished({ index, running, waiting }: ClientState): Wait | undefined {
  const [flow = waiting[0]] = running;
  if (flow === undefined) return undefined;
  const reason = `client ${index} is still at ${flow.operation} (${flow.stage})`;
  return { reason, records: awaitedRecords(flow), since: flow.since };
}

/** The authorization that a flow is at, or else its order and all that the order depends on. */
function awaitedRecords({
  memory: { order, authorizations = [], at = 0 },
}: Flow): readonly string[] {
  const keys = authorizations.map((url) => `authorization/${idOf(url)}`);
  if (at < keys.length) return [keys[at]!];
  return order === undefined ? keys : [`order/${idOf(order)}`, ...keys];
}

function stageOf(name: string): Stage {
  const stage = STAGES[name];
  if (stage === undefined) throw new Error(`the client stage ${name} must exist`);
  return stage;
}
