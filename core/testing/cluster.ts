// A few rigs that gossip with each other over a network that a test can part, for tests of the core.
// Invariant: messages arrive in the order they were sent. Never here: other faults; the simulator
// has them.

import type { RelayCall } from '../features/acme/app.ts';
import type { NodeDescriptor } from '../gossip/descriptor.ts';
import { PROTOCOL } from '../gossip/protocol.ts';
import type { Input } from '../modules.ts';
import { inputOf as hostInputOf } from '../runtime/host/peer-calls.ts';
import type { CallOutcome } from '../runtime/peer-call.ts';
import { incomingPoll } from './calls.ts';
import { Rig, type RigOptions } from './rig.ts';

const PAGE = { records: 50, bytes: 100_000 };
const MAX_MESSAGES = 100_000;
const STEP_MS = 50;
const MAX_STEPS = 60;

export class Cluster {
  readonly rigs: Map<string, Rig>;
  readonly #names: readonly string[];
  readonly #options: RigOptions;
  readonly #page: typeof PAGE;
  /** Nodes of an older version, which neither take requests nor hand them on. */
  readonly older = new Set<string>();
  /** The protocol version that a node speaks from its next start, if not the current one. */
  readonly protocols = new Map<string, number>();
  /** Who is to be answered, and about the nonce of which request, if it was asked about one. */
  readonly #callers = new Map<
    number,
    { from: string; message: Extract<Message, { peer: string }> }
  >();
  #exchanges = 0;
  /** The side each node is on; nothing travels from one side to another. */
  #sides = new Map<string, number>();
  /** Two nodes that do not reach each other, while others reach both. */
  #apart: readonly string[] = [];
  /** Calls that go nowhere, and of which the caller hears nothing: as behind a filter that drops packets. */
  drops: (from: string, to: string, message: Message) => boolean = () => false;
  /** Which node a caller reaches at a URL, if not the one that the URL names. */
  readonly routes: Map<string, (from: string) => string> = new Map();
  /** The URLs that a node lists from its next start, if not those of the first nodes. */
  readonly peers = new Map<string, readonly string[]>();
  readonly #urls = new Map<string, string>();
  /** Messages delivered so far. */
  messages = 0;

  /** Nodes with new databases, who know each other unless they are `strangers`. */
  constructor(
    names: readonly string[],
    options: RigOptions = {},
    page: typeof PAGE = PAGE,
    strangers = false,
  ) {
    this.#names = names;
    this.#options = options;
    this.#page = page;
    this.rigs = new Map(names.map((node) => [node, this.#open(node, options)]));
    if (!strangers) this.#meet();
  }

  static ofStrangers(names: readonly string[]): Cluster {
    return new Cluster(names, {}, PAGE, true);
  }

  /** Starts a node again on what a database holds. */
  restart(
    node: string,
    from: Pick<RigOptions, 'database' | 'facts' | 'policy' | 'validator'>,
  ): void {
    this.rigs.set(node, this.#open(node, { ...this.#options, ...from }));
  }

  /** Starts a new node that advertises `url`, and lists the first nodes at other URLs as peers. */
  add(node: string, url: string): void {
    this.#urls.set(node, url);
    this.restart(node, {});
  }

  #descriptorOf(node: string): NodeDescriptor {
    return { ...descriptorOf(node), url: this.#urls.get(node) ?? urlOf(node) };
  }

  /** Before they have met, new nodes do not serve. */
  #meet(): void {
    const all = [...this.rigs.values()];
    for (let i = 0; i < 20 && !all.every(({ node }) => node.ready); i++) this.run(1);
  }

  #open(node: string, options: RigOptions): Rig {
    const digestKey = [1, 2, 3, 4] as const;
    const self = this.#descriptorOf(node);
    const peers = this.peers.get(node) ?? this.#names.map(urlOf).filter((url) => url !== self.url);
    const gossip = { self, peers, intervalMs: 1000, fanOut: 0, page: this.#page, digestKey };
    const protocol = this.protocols.get(node) ?? PROTOCOL;
    const { durability = 'local' } = options;
    const rig = new Rig({ ...options, node, gossip: { ...gossip, protocol, durability } });
    rig.settle = (isAnswered) => this.#settle(isAnswered);
    return rig;
  }

  /** Nothing travels between these groups any more. */
  split(...groups: readonly (readonly string[])[]): void {
    this.#sides = new Map(groups.flatMap((names, side) => names.map((name) => [name, side])));
  }

  /** Nothing travels between these two; others still reach both. */
  cut(one: string, other: string): void {
    this.#apart = [one, other];
  }

  heal(): void {
    this.#sides = new Map();
    this.#apart = [];
  }

  /** The process of a node is gone, with what it had not sent. */
  stop(node: string): void {
    this.rigs.delete(node);
  }

  rig(name: string): Rig {
    return this.rigs.get(name)!;
  }

  /** Lets all clocks run and delivers messages until `rounds` intervals have passed. */
  run(rounds: number): void {
    for (let i = 0; i < rounds * 4; i++) {
      for (const rig of this.rigs.values()) rig.advance(250);
      this.deliver();
    }
  }

  /** Lets all clocks run for so many milliseconds, ten at a time. */
  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += 10) {
      for (const rig of this.rigs.values()) rig.advance(10);
      this.deliver();
    }
  }

  /** Delivers messages, and lets a little time pass, until a request is answered or waits long. */
  #settle(isAnswered: () => boolean): void {
    this.deliver();
    for (let i = 0; i < MAX_STEPS && !isAnswered(); i++) {
      for (const rig of this.rigs.values()) rig.advance(STEP_MS);
      this.deliver();
    }
  }

  /** Delivers the messages that have been sent so far, `ms` later. */
  hop(ms: number): void {
    const sent = [...this.rigs].map(([name, rig]) => [name, rig.outbox.splice(0)] as const);
    for (const rig of this.rigs.values()) rig.advance(ms);
    for (const [name, messages] of sent) for (const each of messages) this.#deliverOne(name, each);
  }

  /** Delivers messages until there are none. */
  deliver(): void {
    for (let isBusy = true; isBusy; ) {
      isBusy = false;
      for (const [name, rig] of this.rigs) {
        for (const message of rig.outbox.splice(0)) {
          isBusy = true;
          this.#deliverOne(name, message);
        }
      }
      if (this.messages > MAX_MESSAGES) throw new Error('the nodes never stop talking');
    }
  }

  #reaches(from: string, to: string): boolean {
    if (this.#apart.includes(from) && this.#apart.includes(to)) return false;
    return this.rigs.has(to) && this.#sides.get(from) === this.#sides.get(to);
  }

  #deliverOne(from: string, message: Rig['outbox'][number]): void {
    this.messages++;
    if (message.kind === 'reply') this.#reply(from, message);
    else {
      const route = this.routes.get(message.url);
      const to = route?.(from) ?? message.url.slice(URL_PREFIX.length);
      // Only the peer that a message is sealed to can open it.
      const isMisrouted = route !== undefined && 'peer' in message && message.peer !== to;
      if (this.drops(from, to, message)) return;
      if (this.#reaches(from, to) && !isMisrouted) this.#call(from, to, message);
      else this.rig(from).submit(inputOf(message, NOT_TAKEN));
    }
  }

  #call(from: string, to: string, message: Message): void {
    const called = this.rig(to);
    if (message.kind === 'send-handshake') {
      called.submit({ kind: 'handshake', url: null, descriptor: this.#descriptorOf(from) });
      const { url } = message;
      this.rig(from).submit({ kind: 'handshake', url, descriptor: this.#descriptorOf(to) });
      return;
    }
    if (message.kind === 'call' && message.method === 'relay') {
      this.#relay(from, to, message);
      return;
    }
    const exchange = ++this.#exchanges;
    this.#callers.set(exchange, { from, message });
    if (message.kind === 'send-sync') {
      called.submit({ kind: 'sync-request', exchange, from, ask: message.ask, push: message.push });
    } else if (message.method === 'redeem') {
      called.submit({
        kind: 'incoming-call',
        method: 'redeem',
        exchange,
        from,
        body: message.body,
      });
    } else {
      if (this.older.has(to)) this.rig(from).submit(inputOf(message, NOT_UNDERSTOOD));
      else called.submit(incomingPoll(exchange, from, message.body.question));
      return;
    }
    // A node that was removed answers nothing more: whoever called it gives up.
    if (/removed/.test(called.node.unready ?? ''))
      this.rig(from).submit(inputOf(message, NOT_TAKEN));
  }

  #reply(
    from: string,
    { exchange, page }: Extract<Rig['outbox'][number], { kind: 'reply' }>,
  ): void {
    const caller = this.#callers.get(exchange)!;
    this.rigs
      .get(caller.from)
      ?.submit(inputOf({ ...caller.message, peer: from }, { answer: page }));
  }

  #relay(from: string, to: string, call: RelayCall): void {
    const { target, body, isSpent } = call.body;
    if (this.older.has(from) || this.older.has(to)) {
      this.rig(from).submit(inputOf(call, NOT_UNDERSTOOD));
      return;
    }
    const web = { method: 'POST', target, contentType: 'application/jose+json', body };
    this.rig(to).take(web, { from, isSpent }, (answer) => {
      // An answer that finds its way barred is lost.
      const caller = this.#reaches(to, from) ? this.rigs.get(from) : undefined;
      const why = answer.handedBack;
      caller?.submit(inputOf(call, why === undefined ? { answer } : { why, reason: why }));
    });
  }
}

type Message = Exclude<Rig['outbox'][number], { kind: 'reply' }>;

function inputOf(message: Message, outcome: CallOutcome): Input {
  return hostInputOf(message, outcome) as Input;
}

const NOT_TAKEN: CallOutcome = { why: 'not taken', reason: 'nobody answers' };
const NOT_UNDERSTOOD: CallOutcome = { why: 'not understood', reason: 'an older release' };

const URL_PREFIX = 'http://';

export function urlOf(node: string): string {
  return URL_PREFIX + node;
}

/** A node as it introduces itself. */
export function descriptorOf(node: string): NodeDescriptor {
  return { node, url: urlOf(node), kem: 'a2Vt', certificate: 'Y2VydA', madeMs: 0 };
}
