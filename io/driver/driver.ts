// Runs a node in production. It adapts the store, the peer transport and Node's timers to the
// callback ports of core/runtime/host, and offers promises to the server.
// Ordering and durability rules belong in core/runtime, which the simulator runs too.

import type { InquiryRole } from '../../core/gossip/members/duplicates.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Json } from '../../core/lib/json.ts';
import type { LogEffect } from '../../core/lib/log.ts';
import type { Sender } from '../../core/lib/sender.ts';
import type { Now } from '../../core/lib/time.ts';
import type { App, RuntimeEffect, RuntimeInput } from '../../core/runtime/contract.ts';
import { EXCHANGE_ERRORS, type ExchangeErrorReason } from '../../core/runtime/exchanges.ts';
import type { StateMachine } from '../../core/runtime/executor.ts';
import { Host } from '../../core/runtime/host/host.ts';
import type {
  Introduction,
  PeerCall,
  PeerRequest,
  SyncCall,
} from '../../core/runtime/host/peer-calls.ts';
import type { HostPorts, Members } from '../../core/runtime/host/ports.ts';
import type { Call, CallOutcome } from '../../core/runtime/peer-call.ts';
import type { Result } from '../../core/runtime/result.ts';
import type { Batch, Store } from '../store/store.ts';
import { batchOf, joinBatches } from './batch.ts';

type Input<A extends App, Command> = RuntimeInput<A, Command> | A['input'];

/** The transport to peers. Every call settles within a timeout; an Error says why it failed. */
export interface PeerPort {
  readonly sync: (call: SyncCall) => Promise<Json>;
  readonly handshake: (url: string, inquiry?: InquiryRole) => Promise<Introduction>;
  readonly call: (call: Call) => Promise<CallOutcome>;
  /** From now on, accept messages from exactly these nodes. */
  readonly members: (effect: Members) => void;
}

export interface DriverPorts<A extends App, Command>
  extends Pick<
    HostPorts<A>,
    'now' | 'effects' | 'sidecarFailed' | 'stalled' | 'recovered' | 'fail'
  > {
  readonly store: Store;
  /** Sees each batch once it is durable. */
  readonly onCommit?: (batch: Batch) => void;
  /** Resolves when the text is durable. */
  readonly writeSidecar: (text: string) => Promise<void>;
  /** Absent in single-node mode. */
  readonly peers?: PeerPort;
  readonly log: (line: Omit<LogEffect<A['event']>, 'kind'>) => void;
  /** Sees every input, effect and commit, for metrics. */
  readonly watch: {
    input(now: Now, input: Input<A, Command>): void;
    effect(effect: RuntimeEffect<A>): void;
    commit(seconds: number): void;
  };
}

/** A peer's request ended without a reply from the core. */
export class ExchangeError extends Error {
  override readonly name = 'ExchangeError';

  constructor(reason: ExchangeErrorReason) {
    super(EXCHANGE_ERRORS[reason]);
  }
}

/** The metadata entry that a probe rewrites. */
const PROBE_KEY = 'probed-at';

export class RuntimeDriver<A extends App, Command extends { readonly kind: string }> {
  protected readonly host: Host<A, Command>;
  readonly #ports: DriverPorts<A, Command>;
  readonly #changeCounts = new Map<string, number>();
  #alarm: NodeJS.Timeout | undefined;
  /** Ends the wait in `close` if the node fails meanwhile. */
  #drained = (): void => {};

  constructor(
    node: StateMachine<Input<A, Command>, RuntimeEffect<A>>,
    ports: DriverPorts<A, Command>,
  ) {
    const step = (now: Now, input: Input<A, Command>): readonly RuntimeEffect<A>[] => {
      ports.watch.input(now, input);
      const effects = node.step(now, input);
      for (const effect of effects) ports.watch.effect(effect);
      return effects;
    };
    this.#ports = ports;
    this.host = new Host({ step }, this.#hostPorts(ports));
    this.submit({ kind: 'boot' });
  }

  /** Must be called every `storageCheckMs`. */
  checkStorage(): void {
    this.host.checkStorage();
  }

  get isStalled(): boolean {
    return this.host.isStalled;
  }

  /** How many writes and deletions of this kind of record have been committed since the boot. */
  changeCount(kind: string): number {
    return this.#changeCounts.get(kind) ?? 0;
  }

  countChange(kind: string): void {
    this.#changeCounts.set(kind, this.changeCount(kind) + 1);
  }

  /** Answers a peer's request. Rejects with an ExchangeError. */
  serve(request: PeerRequest): Promise<Json> {
    return new Promise((resolve, reject) => {
      this.host.serve(request, (outcome) => {
        if (typeof outcome === 'string') reject(new ExchangeError(outcome));
        else resolve(outcome.answer);
      });
    });
  }

  /** Runs an admin command for operator `by`. Undefined if the node stopped first. */
  command(command: Command, by?: string, sender?: Sender): Promise<Result | undefined> {
    return new Promise((resolve) => this.host.command(command, resolve, by, sender));
  }

  stopPolling(): void {
    this.host.stopPolling();
  }

  submit(input: Input<A, Command>): void {
    this.host.submit(input);
  }

  /** Fail-stop: nothing more is acknowledged. For callers that see the database fail. */
  readonly fail = (error: unknown): void => this.host.executor.fail(error);

  /** Waits until the changes so far are durable, then stops. */
  async close(): Promise<void> {
    const { executor } = this.host;
    if (executor.isStopped) return;
    await new Promise<void>((resolve) => {
      this.#drained = resolve;
      executor.afterDurable(resolve);
    });
    clearTimeout(this.#alarm);
    this.host.stop();
  }

  #hostPorts(ports: DriverPorts<A, Command>): HostPorts<A> {
    const { store, peers, watch } = ports;
    const pass = <T>(result: Promise<T>, done: (value: T) => void): void => {
      result.then(done).catch(this.fail);
    };
    return {
      now: ports.now,
      soon: (action) => setImmediate(action),
      startTimer,
      wake: (monoMs) => this.#wake(monoMs),
      commit: (changes, committed, failed) => {
        const startMs = performance.now();
        const batch = joinBatches(changes.map(batchOf));
        store.commit(batch).then(() => {
          for (const { kind } of [...batch.records, ...batch.forget]) {
            this.countChange(kind);
          }
          ports.onCommit?.(batch);
          watch.commit((performance.now() - startMs) / 1000);
          committed();
        }, failed);
      },
      writeSidecar: (text, written, failed) => ports.writeSidecar(text).then(written, failed),
      read: ({ keys, selections, ranges }, done) => {
        pass(store.read({ keys, selections, ranges }), done);
      },
      probeStorage: (done) => {
        const meta = new Map([[PROBE_KEY, String(ports.now().wallMs)]]);
        pass(store.commit({ records: [], forget: [], meta }), done);
      },
      stalled: ports.stalled,
      recovered: ports.recovered,
      effects: ports.effects,
      sidecarFailed: ports.sidecarFailed,
      call: (call, done) => pass(outcomeOf(call, required(peers)).catch(lost), done),
      members: (effect) => required(peers).members(effect),
      report: (effect) => effect.kind === 'log' && ports.log(effect),
      fail: (error) => {
        clearTimeout(this.#alarm);
        this.#drained();
        ports.fail(error);
      },
    };
  }

  #wake(monoMs: number): void {
    clearTimeout(this.#alarm);
    const delayMs = Math.max(0, monoMs - this.#ports.now().monoMs);
    this.#alarm = setTimeout(() => this.submit({ kind: 'tick' }), delayMs).unref();
  }
}

function startTimer(delayMs: number, action: () => void): () => void {
  const timer = setTimeout(action, delayMs);
  return () => clearTimeout(timer);
}

function required(peers: PeerPort | undefined): PeerPort {
  assert(peers !== undefined, 'a node in single-node mode must not call peers');
  return peers;
}

async function outcomeOf(call: PeerCall | Call, peers: PeerPort): Promise<CallOutcome> {
  switch (call.kind) {
    case 'send-sync':
      return { answer: await peers.sync(call) };
    case 'send-handshake':
      return { answer: await peers.handshake(call.url, call.inquiry) };
    case 'call':
      return await peers.call(call);
  }
}

function lost(error: unknown): CallOutcome {
  return { why: 'lost', reason: error instanceof Error ? error.message : String(error) };
}
