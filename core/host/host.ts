// Hosts one Akamu node on the executor: says which effects wait for the disk, sends each effect to
// its port, turns results into inputs, and tracks the requests of clients and peers.
// While storage is stalled, the node is paused and every request ends without a response.
// Invariants: every request ends exactly once, and no vote leaves the node unless the vote file
// has it.

import type { ValidationResult } from '../features/acme/contract/validation.ts';
import type { IssueAnswer } from '../features/ca/issuance.ts';
import { unreachable } from '../lib/assert.ts';
import { InFlight } from '../lib/in-flight.ts';
import type { Json } from '../lib/json.ts';
import { LIMITS } from '../lib/limits.ts';
import type { WebResponse } from '../lib/web.ts';
import type { Command, Effect, EffectOf, Input, ResultOf } from '../modules.ts';
import { goesAhead } from '../modules.ts';
import type { Failed } from '../runtime/commit-log.ts';
import type { Loaded } from '../runtime/contract.ts';
import { type Ended, Exchanges } from '../runtime/exchanges.ts';
import { Executor, type StateMachine } from '../runtime/executor.ts';
import type { Result } from '../runtime/result.ts';
import { type StorageOperation, StorageWatchdog } from '../runtime/storage-watchdog.ts';
import { inputOf, type PeerRequest } from './peer-calls.ts';
import type { HostPorts, Unavailable } from './ports.ts';
import { ReversePoller } from './reverse-poller.ts';
import { isReversePoll, ReverseSync, type SyncCall } from './reverse-sync.ts';

/** Receives undefined if the node stopped or stalled before it could respond. */
export type Answered<T = WebResponse> = (answer: T | undefined) => void;

/** A core that has not replied by then never will: it rejected the request or its database hangs. */
const EXCHANGE_TIMEOUT_MS = 10_000;

/** True if an effect must wait until the changes before it are durable. */
export function waitsForDisk(effect: Effect): boolean {
  switch (effect.kind) {
    case 'issue':
    case 'members':
    case 'wake':
    case 'mark':
      return false;
    case 'validate':
      // Other challenges only probe. This one sends an email with a token that we must remember.
      return effect.request.type === 'email-reply-00';
    default:
      return !goesAhead(effect);
  }
}

export class Host {
  readonly executor: Executor<Input, Effect>;
  readonly #ports: HostPorts;
  readonly #watchdog: StorageWatchdog;
  readonly #requests = new InFlight<Answered<WebResponse | Result>>();
  readonly #exchanges: Exchanges<{ readonly answer: Json }>;
  /** The open exchanges whose replies carry votes. */
  readonly #polls = new Set<number>();
  readonly #reverse: ReverseSync;
  readonly #poller: ReversePoller;
  #withholdsVotes = false;

  constructor(node: StateMachine<Input, Effect>, ports: HostPorts) {
    this.#ports = ports;
    this.#exchanges = new Exchanges(ports.startTimer, LIMITS.peerRequests);
    this.#reverse = new ReverseSync(ports);
    this.#poller = new ReversePoller(ports, (request, ended) => this.#exchange(request, ended));
    const watchdog = new StorageWatchdog({
      probeStorage: (done) => ports.probeStorage(done),
      stalled: (operation) => this.#stall(operation),
      recovered: () => this.#recover(),
    });
    this.#watchdog = watchdog;
    const table = { waits: waitsForDisk, perform: (effect: Effect) => this.#perform(effect) };
    this.executor = new Executor(node, table, {
      ...ports,
      commit: (changes, committed, failed) => {
        ports.commit(changes, watchdog.watch('commit', committed), failed);
      },
      writeSidecar: (text, written, failed) => {
        const done = watchdog.watch('sidecar', written);
        ports.writeSidecar(text, done, (error) => this.#withholdVotes(error, done, failed));
      },
      fail: (error) => {
        this.stop();
        ports.fail(error);
      },
    });
  }

  /** True while storage misses its deadline. The node is not ready then. */
  get isStalled(): boolean {
    return this.#watchdog.isStalled;
  }

  /** Must be called every `storageCheckMs`. */
  checkStorage(): void {
    if (!this.executor.isStopped) this.#watchdog.check();
  }

  /** A stalled node drops client requests. It keeps commands, which may finish work that has begun. */
  submit(input: Input): void {
    if (input.kind !== 'request' || !this.isStalled) this.executor.submit(input);
  }

  /** Registers a request and returns its number. The caller then submits the input. */
  open<T extends WebResponse | Result = WebResponse>(answered: Answered<T>): number {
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
  command<C extends Command>(command: C, answered: Answered<ResultOf<C>>, by?: string): void {
    // A peer would wait in vain for the response to a sync that a stopping node has fetched.
    if (command.kind === 'leave') this.#poller.stop();
    const request = this.open(answered as Answered<Result>);
    this.submit({ kind: 'command', request, command, ...(by !== undefined && { by }) });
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
      if ('method' in request && request.method === 'poll') this.#polls.add(exchange);
      this.submit({ ...request, exchange });
    };
    this.#exchanges.open(EXCHANGE_TIMEOUT_MS, begin, (outcome) => {
      this.#polls.delete(opened);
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
  }

  #recover(): void {
    if (this.executor.isStopped) return;
    this.#ports.recovered();
    this.executor.resume();
  }

  #perform(effect: Effect): void {
    const ports = this.#ports;
    if (this.#withholdsVotes && this.#revealsVotes(effect)) return;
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
        ports.call(effect, (outcome) => this.submit(inputOf(effect, outcome)));
        break;
      case 'validate':
        this.#validate(effect);
        break;
      case 'issue':
        ports.checkCaa(effect, (permission) => this.#issue(effect, permission));
        break;
      case 'build-crl':
        ports.buildCrl(effect, (built) => {
          const { ca, number } = effect;
          if (built === 'unavailable') this.submit({ kind: 'crl-unsigned', ca, number });
          else this.submit({ kind: 'crl-built', ca, number, ...built });
        });
        break;
      case 'sign-log':
        this.submit({
          kind: 'log-signed',
          order: effect.order,
          signed: ports.signLog(effect.order),
        });
        break;
      case 'members':
        this.#reverse.keep(effect.members);
        ports.members(effect);
        break;
      case 'wake':
        ports.wake(effect.monoMs);
        break;
      case 'log':
      case 'audited':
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
      if ('answer' in outcome && !isReversed) this.#poller.accept(call, outcome.answer as Json);
    });
  }

  #load(load: EffectOf<'load'>): void {
    const done = (loaded: Loaded): void => this.submit({ kind: 'loaded', load: load.load, loaded });
    this.#ports.read(load, this.#watchdog.watch('read', done));
  }

  #validate({ authorization, request }: EffectOf<'validate'>): void {
    this.#ports.validate(request, (result) => {
      this.submit({ kind: 'validated', authorization, attempt: request, result });
    });
  }

  #issue({ request }: EffectOf<'issue'>, permission: ValidationResult): void {
    const done = (result: IssueAnswer | Unavailable): void => {
      if (result === 'unavailable') this.submit({ kind: 'unsigned', order: request.order });
      else this.submit({ kind: 'issued', order: request.order, csr: request.csr, result });
    };
    try {
      if (permission.ok) this.#ports.issue(request, done);
      else done(caaRejection(permission));
    } catch (error) {
      this.executor.fail(error);
    }
  }

  #revealsVotes(effect: Effect): boolean {
    if (effect.kind === 'reply') return this.#polls.has(effect.exchange);
    return effect.kind === 'call' ? effect.method === 'poll' : effect.kind === 'sign-log';
  }

  /**
   * Pauses the issuance log, which later resumes from the votes in the database. Its effects that
   * are waiting now are dropped like lost messages, and the rest of the node keeps running.
   */
  #withholdVotes(error: unknown, resume: () => void, failed: Failed): void {
    this.#withholdsVotes = true;
    try {
      this.#ports.logFailed(error);
    } catch (fatal) {
      failed(fatal);
      return;
    }
    this.executor.afterDurable(() => {
      this.#withholdsVotes = false;
    });
    resume();
  }
}

function caaRejection({ problem, detail }: Extract<ValidationResult, { ok: false }>): IssueAnswer {
  const isForClient = problem === 'caa' || problem === 'dns';
  return { ok: false, problem: isForClient ? problem : 'serverInternal', detail };
}
