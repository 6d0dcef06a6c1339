// Runs a node in production. It adapts the store, the validator, the signers, the peer transport
// and Node's timers to the callback ports of core/host, and offers promises to the server.
// Ordering and durability rules belong in core/runtime and core/host, which the simulator runs too.

import type {
  CaaQuestion,
  ValidationRequest,
  ValidationResult,
} from '../../core/features/acme/contract/validation.ts';
import type { IssueAnswer, IssueRequest } from '../../core/features/ca/issuance.ts';
import type { LogOrder, SignedLog } from '../../core/features/issuance-log/contract.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import { type Answered, Host } from '../../core/host/host.ts';
import type { PeerCall, PeerRequest } from '../../core/host/peer-calls.ts';
import type { BuiltList, CrlOrder, HostPorts, Unavailable } from '../../core/host/ports.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Via, WebRequest } from '../../core/lib/web.ts';
import type { Command, Effect, EffectOf, Input, ResultOf } from '../../core/modules.ts';
import { EXCHANGE_FAULTS, type ExchangeFaultReason } from '../../core/runtime/exchanges.ts';
import type { StateMachine } from '../../core/runtime/executor.ts';
import type { CallOutcome } from '../../core/runtime/peer-call.ts';
import type { Store } from '../store/store.ts';
import { batchOf, joinBatches } from './batch.ts';

export type { Answered, BuiltList, CrlOrder };

/** The issuance log's signing key, and the vote file next to it. */
export interface LogKey {
  /** Synchronous, because it takes only a few milliseconds. */
  readonly sign: (order: LogOrder) => SignedLog;
  /** The file's current text, or undefined if it does not exist. */
  readonly voteFile: () => string | undefined;
  /** Resolves when the text is durable. */
  readonly writeVoteFile: (text: string) => Promise<void>;
}

/** The transport to peers. Every call settles within a timeout; an Error says why it failed. */
export interface PeerPort {
  readonly ask: (effect: EffectOf<'send-sync'>) => Promise<Json>;
  readonly introduce: (url: string) => Promise<NodeDescriptor>;
  readonly call: (call: EffectOf<'call'>) => Promise<CallOutcome>;
  /** From now on, accept messages from exactly these nodes. */
  readonly members: (effect: EffectOf<'members'>) => void;
}

export interface Ports {
  readonly now: () => Now;
  readonly entropy: (length: number) => Uint8Array;
  readonly store: Store;
  readonly validate: (request: ValidationRequest) => Promise<ValidationResult>;
  /** Checks CAA records. */
  readonly permit: (questions: readonly CaaQuestion[]) => Promise<ValidationResult>;
  readonly issue: (request: IssueRequest) => Promise<IssueAnswer | Unavailable>;
  readonly buildCrl: (order: CrlOrder) => Promise<BuiltList | Unavailable>;
  /** Undefined while this node keeps no issuance log. */
  readonly logKey?: () => LogKey | undefined;
  /** See `HostPorts`. Without it, the node fails when the vote file cannot be written. */
  readonly logFailed?: HostPorts['logFailed'] | undefined;
  /** Absent in single-node mode. */
  readonly peers?: PeerPort;
  readonly log: (line: Omit<EffectOf<'log'>, 'kind'>) => void;
  /** Lines of the audit log have become durable. */
  readonly audited: (effect: EffectOf<'audited'>) => void;
  readonly watch: Watch;
  readonly stalled: HostPorts['stalled'];
  readonly recovered: HostPorts['recovered'];
  /** Called once, when the node can no longer acknowledge anything. */
  readonly fail: (error: unknown) => void;
}

/** Sees every input, effect and commit, for metrics. */
export interface Watch {
  input(now: Now, input: Input): void;
  effect(effect: Effect): void;
  commit(seconds: number): void;
}

/** A peer's request ended without a reply from the core. */
export class ExchangeFault extends Error {
  override readonly name = 'ExchangeFault';

  constructor(reason: ExchangeFaultReason) {
    super(EXCHANGE_FAULTS[reason]);
  }
}

/** The metadata entry that a probe rewrites. */
const PROBE_KEY = 'probed-at';

export class Driver {
  readonly #ports: Ports;
  readonly #host: Host;
  #alarm: NodeJS.Timeout | undefined;
  /** Ends the wait in `close` if the node fails meanwhile. */
  #drained = (): void => {};

  constructor(node: StateMachine<Input, Effect>, ports: Ports) {
    const step = (now: Now, input: Input): readonly Effect[] => {
      ports.watch.input(now, input);
      const effects = node.step(now, input);
      for (const effect of effects) ports.watch.effect(effect);
      return effects;
    };
    this.#ports = ports;
    this.#host = new Host({ step }, this.#hostPorts(ports));
    this.submit({ kind: 'boot' });
  }

  /** Must be called every `storageCheckMs`. */
  checkStorage(): void {
    this.#host.checkStorage();
  }

  get isStalled(): boolean {
    return this.#host.isStalled;
  }

  /**
   * Handles a client's request; `via` names the peer that forwarded it. `answered` is called once,
   * possibly before this returns. The returned function abandons the request.
   */
  request(web: WebRequest, answered: Answered, via?: Via): () => void {
    const request = this.#host.open(answered);
    const input = { kind: 'request', request, web, entropy: this.#ports.entropy(32) } as const;
    this.submit(via === undefined ? input : { via, ...input });
    return () => this.#host.abandon(request);
  }

  /** Answers a peer's request. Rejects with an ExchangeFault. */
  serve(request: PeerRequest): Promise<Json> {
    return new Promise((resolve, reject) => {
      this.#host.serve(request, (outcome) => {
        if (typeof outcome === 'string') reject(new ExchangeFault(outcome));
        else resolve(outcome.answer);
      });
    });
  }

  /** Runs an admin command for operator `by`. Undefined if the node stopped first. */
  command<C extends Command>(command: C, by?: string): Promise<ResultOf<C> | undefined> {
    return new Promise((resolve) => this.#host.command(command, resolve, by));
  }

  submit(input: Input): void {
    this.#host.submit(input);
  }

  /** Fail-stop: nothing more is acknowledged. For callers that see the database fail. */
  readonly fail = (error: unknown): void => this.#host.executor.fail(error);

  /** Waits until the changes so far are durable, then stops. */
  async close(): Promise<void> {
    const { executor } = this.#host;
    if (executor.isStopped) return;
    await new Promise<void>((resolve) => {
      this.#drained = resolve;
      executor.afterDurable(resolve);
    });
    clearTimeout(this.#alarm);
    this.#host.stop();
  }

  #hostPorts(ports: Ports): HostPorts {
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
        store.commit(joinBatches(changes.map(batchOf))).then(() => {
          watch.commit((performance.now() - startMs) / 1000);
          committed();
        }, failed);
      },
      writeSidecar: (text, written, failed) => this.#writeVoteFile(text).then(written, failed),
      read: ({ keys, selections, ranges }, done) => {
        pass(store.read({ keys, selections, ranges }), done);
      },
      probeStorage: (done) => {
        const meta = new Map([[PROBE_KEY, String(ports.now().wallMs)]]);
        pass(store.commit({ records: [], forget: [], meta }), done);
      },
      stalled: ports.stalled,
      recovered: ports.recovered,
      validate: (request, done) => pass(ports.validate(request), done),
      checkCaa: ({ caa }, done) => {
        if (caa.length === 0) done({ ok: true });
        else pass(ports.permit(caa), done);
      },
      issue: (request, done) => pass(ports.issue(request), done),
      buildCrl: (order, done) => pass(ports.buildCrl(order), done),
      signLog: (order) => this.#logKey.sign(order),
      logFailed: (error) => {
        if (ports.logFailed === undefined) throw error;
        ports.logFailed(error);
      },
      call: (call, done) => pass(outcomeOf(call, required(peers)).catch(lost), done),
      members: (effect) => required(peers).members(effect),
      report: (effect) => {
        if (effect.kind === 'log') ports.log(effect);
        else if (effect.kind === 'audited') ports.audited(effect);
      },
      fail: (error) => {
        clearTimeout(this.#alarm);
        this.#drained();
        ports.fail(error);
      },
    };
  }

  get #logKey(): LogKey {
    const key = this.#ports.logKey?.();
    assert(key !== undefined, 'a node that keeps the issuance log has its key');
    return key;
  }

  /** Async, so that a missing key is a rejection too. */
  async #writeVoteFile(text: string): Promise<void> {
    await this.#logKey.writeVoteFile(text);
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
  assert(peers !== undefined, 'a node in single-node mode has no peers');
  return peers;
}

async function outcomeOf(call: PeerCall, peers: PeerPort): Promise<CallOutcome> {
  switch (call.kind) {
    case 'send-sync':
      return { answer: await peers.ask(call) };
    case 'send-handshake':
      return { answer: await peers.introduce(call.url) };
    case 'call':
      return await peers.call(call);
  }
}

function lost(error: unknown): CallOutcome {
  return { why: 'lost', reason: error instanceof Error ? error.message : String(error) };
}
