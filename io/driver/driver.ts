// The shell around one node: feeds it inputs with the host's clocks and entropy, carries out its
// effects in order, and brings results back as inputs. Invariant: one step at a time; whatever the
// outside sees goes through the effect log. Never here: decisions, HTTP, SQL.

import {
  type Effect,
  type EffectOf,
  goesAhead,
  type WebResponse,
} from '../../core/contract/effect.ts';
import type { Command, Input, Via, WebRequest } from '../../core/contract/input.ts';
import type { IssueAnswer, IssueRequest } from '../../core/contract/issuance.ts';
import type { LogOrder, SignedLog } from '../../core/contract/log.ts';
import type {
  CaaQuestion,
  ValidationRequest,
  ValidationResult,
} from '../../core/contract/validation.ts';
import type { RecordKey } from '../../core/crdt/record.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Node } from '../../core/node.ts';
import { InFlight } from '../in-flight.ts';
import type { Store } from '../store/store.ts';
import { EffectLog } from './effect-log.ts';
import { Exchanges } from './exchanges.ts';
import { answerTo, type PeerCall, type PeerPort } from './peer-port.ts';

/** A list to sign: what a build-crl effect says. */
export type CrlOrder = Omit<Extract<Effect, { kind: 'build-crl' }>, 'kind'>;

/** The list, and what the core is to note of it: see the input `crl-built`. */
export type BuiltList = Pick<InputOf<'crl-built'>, 'der' | 'unnoted'>;
type InputOf<K extends Input['kind']> = Extract<Input, { kind: K }>;

/** The key of the issuance log, and the small file beside it. */
export interface LogKey {
  /** At once: it takes some milliseconds. */
  readonly sign: (order: LogOrder) => SignedLog;
  /** What the file says now; undefined when there is none. */
  readonly voteFile: () => string | undefined;
  /** Writes the file; durable when the promise settles. */
  readonly writeVoteFile: (text: string) => Promise<void>;
}

/** What the driver has others do. */
export interface Ports {
  readonly now: () => Now;
  readonly entropy: (length: number) => Uint8Array;
  readonly store: Store;
  readonly validate: (request: ValidationRequest) => Promise<ValidationResult>;
  readonly permit: (questions: readonly CaaQuestion[]) => Promise<ValidationResult>;
  /** Signs at once: it takes a fraction of a millisecond. */
  readonly issue: (request: IssueRequest) => IssueAnswer;
  readonly buildCrl: (order: CrlOrder) => Promise<BuiltList>;
  /** Undefined while this node keeps no issuance log. */
  readonly logKey?: () => LogKey | undefined;
  /**
   * The file beside that key could not be written. To put a policy in force, before it returns, that has no
   * log. Absent: the node fails.
   */
  readonly logFailed?: ((error: unknown) => void) | undefined;
  /** Absent: this node works alone. */
  readonly peers?: PeerPort;
  readonly log: (line: Omit<EffectOf<'log'>, 'kind'>) => void;
  /** Lines of the audit log have become durable. */
  readonly audited: (effect: EffectOf<'audited'>) => void;
  /** Sees every input and effect as it happens, for metrics and recording. */
  readonly watch: Watch;
  /** The node can no longer acknowledge anything; called once. */
  readonly fail: (error: unknown) => void;
}

export interface Watch {
  input(now: Now, input: Input): void;
  effect(effect: Effect): void;
  /** A commit became durable after so many seconds. */
  commit(seconds: number): void;
}

export type Answered = (response: WebResponse | undefined) => void;

export class Driver {
  readonly #node: Pick<Node, 'step'>;
  readonly #ports: Ports;
  readonly #log: EffectLog;
  #open = new InFlight<Answered>();
  readonly #exchanges = new Exchanges();
  /** Questions about the log that were asked here. */
  readonly #polls = new Set<number>();
  /** What the core has voted is not beside the key, so nobody may hear of it. */
  #isSecret = false;
  readonly #inputs: Input[] = [];
  #stepping = false;
  #stopped = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(node: Pick<Node, 'step'>, ports: Ports) {
    this.#node = node;
    this.#ports = ports;
    this.#log = new EffectLog(
      ports.store,
      (seconds) => ports.watch.commit(seconds),
      (error) => this.#fail(error),
      (text) => this.#logKey.writeVoteFile(text).catch((error) => this.#keepSecret(error)),
    );
    this.submit({ kind: 'boot' });
  }

  /** Requests under way. */
  get open(): number {
    return this.#open.size;
  }

  /**
   * Handles a request. `answered` is called once, at once or later, with undefined when the node
   * stopped before it could answer. The function returned says that nobody waits any more. `via`: who
   * has handed it on.
   */
  request(web: WebRequest, answered: Answered, via?: Via): () => void {
    if (this.#stopped) {
      answered(undefined);
      return () => {};
    }
    const request = this.#open.add(answered);
    const input = { kind: 'request', request, web, entropy: this.#ports.entropy(32) } as const;
    this.submit(via === undefined ? input : { via, ...input });
    return () => {
      if (this.#open.take(request) !== undefined) this.submit({ kind: 'abandon', request });
    };
  }

  /** Answers a peer's ask, after its push is merged. Rejects with an ExchangeFault. */
  asked(from: string, ask: Json, push: Json | null): Promise<Json> {
    return this.#exchanges.open((exchange) => {
      this.submit({ kind: 'sync-request', exchange, from, ask, push });
    });
  }

  /** Spends nonces of ours for a peer. Rejects with an ExchangeFault. */
  redeemAsked(from: string, nonces: readonly string[], ask: Json): Promise<Json> {
    return this.#exchanges.open((exchange) => {
      this.submit({ kind: 'redeem-asked', exchange, from, nonces, ask });
    });
  }

  /** Answers a member's question about the issuance log. Rejects with an ExchangeFault. */
  pollAsked(from: string, question: Json): Promise<Json> {
    let asked = 0;
    const answered = this.#exchanges.open((exchange) => {
      asked = exchange;
      this.#polls.add(exchange);
      this.submit({ kind: 'poll-asked', exchange, from, question });
    });
    return answered.finally(() => this.#polls.delete(asked));
  }

  /** A node that holds the CA's key has called us. */
  introduced(descriptor: NodeDescriptor): void {
    this.submit({ kind: 'handshake', url: null, descriptor });
  }

  /**
   * Carries out an operator's command; undefined when the node stopped before it was done. `by`: who
   * wants it, for the log.
   */
  administer(command: Command, by?: string): Promise<WebResponse | undefined> {
    if (this.#stopped) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const request = this.#open.add(resolve);
      this.submit({ kind: 'command', request, command, ...(by !== undefined && { by }) });
    });
  }

  /** Puts an input through the door; inputs that effects bring about follow at once. */
  submit(input: Input): void {
    if (this.#stopped) return;
    this.#inputs.push(input);
    if (this.#stepping) return;
    this.#stepping = true;
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
        this.#step(next);
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#stepping = false;
    }
  }

  /** Takes no more inputs, and settles when everything answered so far is durable. */
  async close(): Promise<void> {
    await this.#log.drained();
    this.#stop();
  }

  #step(input: Input): void {
    const now = this.#ports.now();
    this.#ports.watch.input(now, input);
    for (const effect of this.#node.step(now, input)) {
      this.#ports.watch.effect(effect);
      this.#carryOut(effect);
    }
  }

  #carryOut(effect: Effect): void {
    switch (effect.kind) {
      case 'persist':
        this.#log.persist(effect);
        return;
      case 'respond':
        if (goesAhead(effect)) this.#respond(effect.request, effect.response);
        else this.#log.visible(() => this.#respond(effect.request, effect.response));
        return;
      case 'log':
        this.#log.visible(() => this.#ports.log(effect));
        return;
      case 'audited':
        this.#log.visible(() => this.#ports.audited(effect));
        return;
      case 'load':
        this.#log.read(() => this.#load(effect), keysAlone(effect));
        return;
      case 'build-crl':
        this.#log.visible(() => this.#buildCrl(effect));
        return;
      case 'issue':
        this.#issue(effect);
        return;
      case 'validate':
        // What others get to see waits until it is durable.
        if (effect.request.type !== 'email-reply-00') this.#validate(effect);
        else this.#log.visible(() => this.#validate(effect));
        return;
      case 'wake':
        this.#wake(effect.monoMs);
        return;
      case 'mark':
        return;
      case 'reply':
        this.#log.visible(() => {
          if (this.#isSecret && this.#polls.has(effect.exchange)) return;
          this.#exchanges.answer(effect.exchange, effect.page);
        });
        return;
      case 'send-sync':
      case 'relay':
      case 'redeem':
      case 'send-handshake':
      case 'poll':
        if (goesAhead(effect)) this.#call(effect);
        else {
          this.#log.visible(() => {
            if (!this.#isSecret || effect.kind !== 'poll') this.#call(effect);
          });
        }
        return;
      case 'sign-log':
        this.#log.visible(() => {
          if (!this.#isSecret) this.#signLog(effect.order);
        });
        return;
      case 'members':
        this.#peers.members(effect);
        return;
    }
  }

  get #peers(): PeerPort {
    const { peers } = this.#ports;
    assert(peers !== undefined, 'a node that works alone has no peers');
    return peers;
  }

  /** Calls a peer; whatever becomes of it is one input. */
  #call(effect: PeerCall): void {
    answerTo(effect, this.#peers)
      .then((answer) => this.submit(answer))
      .catch((error: unknown) => this.#fail(error));
  }

  #respond(request: number, response: WebResponse): void {
    this.#open.take(request)?.(response);
  }

  #load({ load, keys, selections, ranges }: EffectOf<'load'>): void {
    this.#ports.store
      .read({ keys, selections, ranges })
      .then((loaded) => this.submit({ kind: 'loaded', load, loaded }))
      .catch((error: unknown) => this.#fail(error));
  }

  #validate({ authorization, request }: EffectOf<'validate'>): void {
    this.#ports
      .validate(request)
      .then((result) => {
        this.submit({ kind: 'validated', authorization, attempt: request, result });
      })
      .catch((error: unknown) => this.#fail(error));
  }

  /** At once, unless CAA has to be asked. */
  #issue({ request, caa }: EffectOf<'issue'>): void {
    const { order, csr } = request;
    const conclude = (result: IssueAnswer): void =>
      this.submit({ kind: 'issued', order, csr, result });
    if (caa.length === 0) {
      conclude(this.#ports.issue(request));
      return;
    }
    this.#ports
      .permit(caa)
      .then((permission) =>
        conclude(permission.ok ? this.#ports.issue(request) : refusal(permission)),
      )
      .catch((error: unknown) => this.#fail(error));
  }

  #buildCrl(order: CrlOrder): void {
    this.#ports
      .buildCrl(order)
      .then((built) => {
        this.submit({ kind: 'crl-built', ca: order.ca, number: order.number, ...built });
      })
      .catch((error: unknown) => this.#fail(error));
  }

  #signLog(order: LogOrder): void {
    this.submit({ kind: 'log-signed', order, signed: this.#logKey.sign(order) });
  }

  /**
   * The log ends here, and begins anew with the votes in the database. What it wanted told until now is
   * dropped, as messages are that get lost.
   */
  #keepSecret(error: unknown): void {
    const { logFailed } = this.#ports;
    if (logFailed === undefined) throw error;
    this.#isSecret = true;
    logFailed(error);
    this.#log.visible(() => {
      this.#isSecret = false;
    });
  }

  get #logKey(): LogKey {
    const key = this.#ports.logKey?.();
    assert(key !== undefined, 'who keeps a log has its key');
    return key;
  }

  #wake(monoMs: number): void {
    clearTimeout(this.#timer);
    const delayMs = Math.max(0, monoMs - this.#ports.now().monoMs);
    this.#timer = setTimeout(() => this.submit({ kind: 'tick' }), delayMs);
    this.#timer.unref();
  }

  /** Fail-stop: what is not acknowledged by now never is. For those who see the database fail. */
  fail(error: unknown): void {
    this.#fail(error);
  }

  #fail(error: unknown): void {
    if (this.#stopped) return;
    this.#stop();
    this.#ports.fail(error);
  }

  #stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
    const open = this.#open;
    this.#open = new InFlight();
    for (const answered of open.members()) answered(undefined);
    this.#exchanges.stop();
  }
}

/** What CAA said no to, as the reason why there is no certificate. */
function refusal({ problem, detail }: Extract<ValidationResult, { ok: false }>): IssueAnswer {
  const isTold = problem === 'caa' || problem === 'dns';
  return { ok: false, problem: isTold ? problem : 'serverInternal', detail };
}

/** What a load looks at, if that is records by their keys and nothing else. */
function keysAlone({
  keys,
  selections,
  ranges,
}: EffectOf<'load'>): readonly RecordKey[] | undefined {
  return selections.length + ranges.length === 0 ? keys : undefined;
}
