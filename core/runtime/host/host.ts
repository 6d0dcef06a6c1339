// Hosts one node on the executor: says which effects wait for the disk, sends each effect to its
// port or handler, turns results into inputs, and tracks the requests of clients and peers.
// While storage is stalled, the node is paused and every request ends without a response.
// Invariants: every request ends exactly once, and no effect reveals a sidecar that was not written.

import type { NetworkInput } from '../../gossip/contract.ts';
import { assert, unreachable } from '../../lib/assert.ts';
import { InFlight } from '../../lib/in-flight.ts';
import type { Json } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Sender } from '../../lib/sender.ts';
import type { Failed } from '../commit-log.ts';
import type { App, Load, Loaded, RuntimeEffect, RuntimeInput } from '../contract.ts';
import { type Ended, Exchanges } from '../exchanges.ts';
import { Executor, effectName, type StateMachine } from '../executor.ts';
import type { Call, IncomingCall } from '../peer-call.ts';
import type { Result } from '../result.ts';
import { type StorageOperation, StorageWatchdog } from '../storage-watchdog.ts';
import { inputOf, type PeerCall, type PeerRequest, type SyncCall } from './peer-calls.ts';
import type { EffectHandler, HostPorts } from './ports.ts';
import { ReversePoller } from './reverse-poller.ts';
import { isReversePoll, ReverseSync } from './reverse-sync.ts';

/** Receives undefined if the node stopped or stalled before it could respond. */
export type Answered<T> = (answer: T | undefined) => void;

/** A core that has not replied by then never will: it rejected the request or its database hangs. */
const EXCHANGE_TIMEOUT_MS = 10_000;

type Input<A extends App, Command> = RuntimeInput<A, Command> | A['input'];
/** The effects that the host performs itself. */
type OwnEffect = RuntimeEffect<{ effect: Call; response: unknown; event: string }>;

export class Host<A extends App, Command extends { readonly kind: string }> {
  readonly executor: Executor<Input<A, Command>, RuntimeEffect<A>>;
  readonly #ports: HostPorts<A>;
  readonly #handlers: ReadonlyMap<string, EffectHandler<RuntimeEffect<A>, A['input']>>;
  readonly #watchdog: StorageWatchdog;
  readonly #requests = new InFlight<Answered<unknown>>();
  readonly #exchanges: Exchanges<{ readonly answer: Json }>;
  /** The open exchanges whose replies reveal the sidecar. */
  readonly #revealing = new Set<number>();
  readonly #reverse: ReverseSync;
  readonly #poller: ReversePoller;
  #isSidecarLost = false;

  constructor(node: StateMachine<Input<A, Command>, RuntimeEffect<A>>, ports: HostPorts<A>) {
    this.#ports = ports;
    this.#handlers = new Map(Object.entries(ports.effects));
    this.#exchanges = new Exchanges(ports.startTimer, LIMITS.peerRequests);
    this.#reverse = new ReverseSync(ports);
    this.#poller = new ReversePoller(ports, (request, ended) => this.#exchange(request, ended));
    const watchdog = new StorageWatchdog({
      probeStorage: (done) => ports.probeStorage(done),
      stalled: (operation) => this.#stall(operation),
      recovered: () => this.#recover(),
    });
    this.#watchdog = watchdog;
    const table = {
      waits: this.waitsForDisk,
      perform: (effect: RuntimeEffect<A>) => this.#perform(effect),
    };
    this.executor = new Executor(node, table, {
      ...ports,
      commit: (changes, committed, failed) => {
        ports.commit(changes, watchdog.watch('commit', committed), failed);
      },
      writeSidecar: (text, written, failed) => {
        const done = watchdog.watch('sidecar', written);
        ports.writeSidecar(text, done, (error) => this.#sidecarFailed(error, done, failed));
      },
      fail: (error) => {
        this.stop();
        ports.fail(error);
      },
    });
  }

  /** True if an effect must wait until the changes before it are durable. */
  readonly waitsForDisk = (effect: RuntimeEffect<A>): boolean => {
    const handler = this.#handlers.get(effectName(effect));
    return !(handler === undefined ? goesAhead(effect as OwnEffect) : handler.goesAhead?.(effect));
  };

  /** True while storage misses its deadline. The node is not ready then. */
  get isStalled(): boolean {
    return this.#watchdog.isStalled;
  }

  /** Must be called every `storageCheckMs`. */
  checkStorage(): void {
    if (!this.executor.isStopped) this.#watchdog.check();
  }

  /** A stalled node drops client requests. It keeps commands, which may finish work that has begun. */
  submit(input: Input<A, Command>): void {
    if (input.kind !== 'request' || !this.isStalled) this.executor.submit(input);
  }

  /** Registers a request and returns its number. The caller then submits the input. */
  open<T extends A['response'] | Result = A['response']>(answered: Answered<T>): number {
    // The node answers a request with `respond`, and a command with its `result`.
    const request = this.#requests.add(answered as Answered<unknown>);
    if (this.executor.isStopped || this.isStalled) this.#requests.take(request)!(undefined);
    return request;
  }

  /** The client has gone, so its `answered` is never called. */
  abandon(request: number): void {
    if (this.#requests.take(request) !== undefined) this.submit({ kind: 'abandon', request });
  }

  /** Runs an admin command. `by` names the operator, for the log. */
  command(command: Command, answered: Answered<Result>, by?: string, sender?: Sender): void {
    const request = this.open(answered);
    this.submit({
      kind: 'command',
      request,
      command,
      ...(by !== undefined && { by }),
      ...(sender && { sender }),
    });
  }

  /** Passes the request of an admitted peer to the node. */
  serve(request: PeerRequest, ended: Ended<{ readonly answer: Json }>): void {
    if (request.kind !== 'sync-request') {
      this.#exchange(request, ended);
      return;
    }
    const { from, ask, push } = request;
    if (isReversePoll(ask)) this.#reverse.poll(from, ask['reverse'], push, ended);
    else
      this.#exchange(request, (outcome) => {
        if (typeof outcome === 'string') ended(outcome);
        else ended({ answer: this.#reverse.withInvitation(from, outcome.answer) });
      });
  }

  /** Call this when a shutdown begins, or a peer may wait in vain for a reverse sync's response. */
  stopPolling(): void {
    this.#poller.stop();
  }

  /** Accepts no more inputs, and ends all open requests without a response. */
  stop(): void {
    this.executor.stop();
    for (const answered of this.#requests.takeAll()) answered(undefined);
    this.#exchanges.stop();
    this.#reverse.stop();
    this.#poller.stop();
  }

  #exchange(request: PeerRequest, ended: Ended<{ readonly answer: Json }>): void {
    if (this.isStalled) {
      ended('stalled');
      return;
    }
    let opened = 0;
    const begin = (exchange: number): void => {
      opened = exchange;
      if (this.#handlers.get(effectName(request))?.revealsSidecar) this.#revealing.add(exchange);
      const input: NetworkInput | IncomingCall = { ...request, exchange };
      this.submit(input);
    };
    this.#exchanges.open(EXCHANGE_TIMEOUT_MS, begin, (outcome) => {
      this.#revealing.delete(opened);
      assert(this.#revealing.size <= this.#exchanges.size, 'a revealing exchange must be open');
      ended(outcome);
    });
  }

  /** The pause keeps the node from piling up changes, and from looking healthy to its peers. */
  #stall(operation: StorageOperation): void {
    this.executor.pause();
    this.#ports.stalled(operation);
    for (const request of this.#requests.tickets()) {
      this.#requests.take(request)?.(undefined);
      this.submit({ kind: 'abandon', request });
    }
    assert(this.#requests.size === 0, 'a stall must end every request');
  }

  #recover(): void {
    if (this.executor.isStopped) return;
    this.#ports.recovered();
    this.executor.resume();
  }

  #perform(effect: RuntimeEffect<A>): void {
    const handler = this.#handlers.get(effectName(effect));
    if (this.#isSidecarLost && handler?.revealsSidecar) return;
    if (handler?.perform === undefined) this.#performOwn(effect as OwnEffect);
    else handler.perform(effect, this.executor);
  }

  #performOwn(effect: OwnEffect): void {
    const ports = this.#ports;
    switch (effect.kind) {
      case 'persist':
      case 'release':
        break;
      case 'respond':
        this.#requests.take(effect.request)?.(effect.response);
        break;
      case 'result':
        this.#requests.take(effect.request)?.(effect.result);
        break;
      case 'reply':
        if (this.#isSidecarLost && this.#revealing.has(effect.exchange)) break;
        this.#exchanges.end(effect.exchange, { answer: effect.page });
        break;
      case 'load':
        this.#load(effect);
        break;
      case 'send-sync':
        this.#sync(effect);
        break;
      case 'send-handshake':
      case 'call':
        ports.call(effect as PeerCall<A>, (outcome) => this.submit(inputOf(effect, outcome)));
        break;
      case 'members':
        this.#reverse.keep(effect.members);
        ports.members(effect);
        break;
      case 'wake':
        ports.wake(effect.monoMs);
        break;
      case 'log':
      case 'mark':
        ports.report(effect);
        break;
      default:
        unreachable(effect);
    }
  }

  #sync(call: SyncCall): void {
    this.#reverse.send(call, (outcome, isReversed) => {
      const input = inputOf(call, outcome);
      this.submit(isReversed && input.kind === 'sync-response' ? { ...input, isReversed } : input);
      if ('answer' in outcome && !isReversed) this.#poller.accept(call, outcome.answer);
    });
  }

  #load(load: Load): void {
    const done = (loaded: Loaded): void => this.submit({ kind: 'loaded', load: load.load, loaded });
    this.#ports.read(load, this.#watchdog.watch('read', done));
  }

  /**
   * Pauses the feature that writes the sidecar. Its effects that are waiting now are dropped like
   * lost messages, and the rest of the node keeps running.
   */
  #sidecarFailed(error: unknown, resume: () => void, failed: Failed): void {
    this.#isSidecarLost = true;
    try {
      this.#ports.sidecarFailed(error);
    } catch (fatal) {
      failed(fatal);
      return;
    }
    this.executor.afterDurable(() => {
      this.#isSidecarLost = false;
    });
    resume();
  }
}

/**
 * A request for the next delta reveals nothing written here: its vector and cursor only tell the
 * peer what to send. So the next delta is in flight while this one is persisted.
 */
function goesAhead(effect: OwnEffect): boolean {
  if (effect.kind !== 'send-sync') return ['members', 'wake', 'mark'].includes(effect.kind);
  return effect.push === null && (effect.ask as { readonly cursor?: Json }).cursor != null;
}
