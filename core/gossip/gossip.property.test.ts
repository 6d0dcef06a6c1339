// Runs a few nodes with a made-up schema over a network that loses and reorders messages.

import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMAND_ERRORS } from '../admin/errors.ts';
import { matchesSelection, type RangeQuery, type Selection } from '../crdt/columns.ts';
import { field, kind } from '../crdt/kind.ts';
import { keyText, type StoredRecord } from '../crdt/record.ts';
import { emptyReplica, vectorOf } from '../crdt/replica.ts';
import { coversAll } from '../crdt/version-vector.ts';
import type { App, RuntimeEffect, RuntimeInput } from '../runtime/contract.ts';
import { Node } from '../runtime/node.ts';
import { Registry } from '../runtime/registry.ts';
import { done } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { runs } from '../testing/property-runs.ts';
import type { NetworkInput } from './contract.ts';
import type { NodeDescriptor } from './members/descriptor.ts';

const INTERVAL_MS = 1000;
const MAX_DELIVERIES = 10_000;
const SCORE = kind('score', { fields: { best: field.max }, journal: 'never' });

type Raise = { readonly kind: 'raise'; readonly id: string; readonly best: number };
type Input = RuntimeInput<Scores, Raise>;

interface Scores extends App {
  readonly input: never;
  readonly effect: never;
}

function raise(tx: Transaction<Scores>, { id, best }: Raise) {
  const before = tx.get(SCORE.name, id);
  if (best > ((before && SCORE.read(before, 'best')) ?? 0)) tx.put(SCORE, id, { best });
  return done({});
}

const REGISTRY = new Registry<Scores>(
  [{ kinds: [SCORE], commands: { raise: { run: raise, runsUnready: true } } }],
  COMMAND_ERRORS,
);

const sha256 = (text: string): Uint8Array => createHash('sha256').update(text).digest();
const urlOf = (node: string): string => `http://${node}`;

function descriptorOf(node: string): NodeDescriptor {
  return { node, url: urlOf(node), kem: 'a2Vt', certificate: 'Y2VydA', madeMs: 0 };
}

/** A node with its database. */
class Member {
  readonly node: Node<Scores, Raise>;
  readonly records = new Map<string, StoredRecord>();
  /** The peers with which it has a sync in flight. */
  readonly syncing = new Set<string>();

  constructor(name: string, names: readonly string[], fanOut: number, seed: number) {
    const gossip = {
      self: descriptorOf(name),
      peers: names.filter((other) => other !== name).map(urlOf),
      intervalMs: INTERVAL_MS,
      fanOut,
      // Small, so that a sync often takes several pages.
      page: { records: 2, bytes: 100_000 },
      digestKey: [1, 2, 3, 4] as const,
    };
    const replica = emptyReplica(REGISTRY.schema, `${name}.1`, 'boot');
    const options = { node: name, replica, gossip, policy: undefined, primitives: { sha256 } };
    this.node = new Node(REGISTRY, options, seed);
  }

  select(selection: Selection): readonly StoredRecord[] {
    const { kind, afterId = '', limit } = selection;
    return [...this.records.values()]
      .filter((row) => row.kind === kind && row.id > afterId)
      .filter((row) => matchesSelection(REGISTRY.schema.columnsOf(row), selection))
      .sort((a, b) => (a.id < b.id ? -1 : 1))
      .slice(0, limit);
  }

  range({ origin, afterSeq, limit }: RangeQuery): readonly StoredRecord[] {
    return [...this.records.values()]
      .filter(({ dot }) => dot.origin === origin && dot.seq > afterSeq)
      .sort((a, b) => a.dot.seq - b.dot.seq)
      .slice(0, limit);
  }
}

/** If a message is lost, its caller is told that the call failed, as after a timeout. */
interface Message {
  readonly deliver: () => void;
  readonly lose: () => void;
}

class Network {
  readonly members: ReadonlyMap<string, Member>;
  readonly #messages: Message[] = [];
  readonly #callers = new Map<number, string>();
  #monoMs = 0;

  constructor(names: readonly string[], fanOut: number, seed: number) {
    this.members = new Map(
      names.map((name, index) => [name, new Member(name, names, fanOut, seed + index)]),
    );
    for (const name of names) this.step(name, { kind: 'boot' });
  }

  step(name: string, input: Input): void {
    const { node, syncing } = this.members.get(name)!;
    if (input.kind === 'sync-response') syncing.delete(input.from);
    if (input.kind === 'unreachable') syncing.delete(input.peer);
    const now = { wallMs: 1_800_000_000_000 + this.#monoMs, monoMs: this.#monoMs };
    const before = vectorOf(node.context.replica);
    const effects = node.step(now, input);
    assert.ok(coversAll(vectorOf(node.context.replica), before), 'a vector never shrinks');
    const loaded = effects.flatMap((effect) => this.#carryOut(name, effect) ?? []);
    for (const next of loaded) this.step(name, next);
  }

  pass(ms: number): void {
    this.#monoMs += ms;
    for (const name of this.members.keys()) this.step(name, { kind: 'tick' });
  }

  /** Delivers or loses any one of the messages in flight. */
  pick(index: number, fate: keyof Message): void {
    this.#messages.splice(index % this.#messages.length, 1)[0]?.[fate]();
  }

  /** Lets some rounds pass without loss. */
  run(rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      this.pass(INTERVAL_MS);
      for (let count = 0; this.#messages.length > 0; count++) {
        assert.ok(count < MAX_DELIVERIES, 'the nodes stop talking');
        this.pick(0, 'deliver');
      }
    }
  }

  #carryOut(name: string, effect: RuntimeEffect<Scores>): Input | undefined {
    const member = this.members.get(name)!;
    if (effect.kind === 'load') {
      const loaded = {
        records: effect.keys.map((key) => member.records.get(keyText(key))),
        selections: effect.selections.map((selection) => member.select(selection)),
        ranges: effect.ranges.map((range) => member.range(range)),
      };
      return { kind: 'loaded', load: effect.load, loaded };
    }
    if (effect.kind === 'persist') {
      for (const record of effect.records) member.records.set(keyText(record), record);
      for (const key of effect.forget) member.records.delete(keyText(key));
    } else if (effect.kind === 'send-handshake') this.#handshake(name, effect.url);
    else if (effect.kind === 'send-sync') {
      const { peer, ask, push } = effect;
      assert.not(member.syncing.has(peer), 'at most one sync per peer is in flight');
      member.syncing.add(peer);
      const exchange = this.#callers.size;
      this.#callers.set(exchange, name);
      this.#sync(name, peer, peer, { kind: 'sync-request', exchange, from: name, ask, push });
    } else if (effect.kind === 'reply') {
      const caller = this.#callers.get(effect.exchange)!;
      this.#sync(caller, name, caller, { kind: 'sync-response', from: name, page: effect.page });
    }
    return undefined;
  }

  #sync(caller: string, peer: string, to: string, input: NetworkInput): void {
    this.#messages.push({
      deliver: () => this.step(to, structuredClone(input)),
      lose: () => this.step(caller, { kind: 'unreachable', peer, reason: 'lost' }),
    });
  }

  #handshake(caller: string, url: string): void {
    const peer = new URL(url).host;
    const lose = () => this.step(caller, { kind: 'handshake-failed', url, reason: 'lost' });
    const respond = () =>
      this.step(caller, { kind: 'handshake', url, descriptor: descriptorOf(peer) });
    const deliver = (): void => {
      this.step(peer, { kind: 'handshake', url: null, descriptor: descriptorOf(caller) });
      this.#messages.push({ deliver: respond, lose });
    };
    this.#messages.push({ deliver, lose });
  }
}

const cluster = fc.record({
  names: fc.constantFrom(['a', 'b'], ['a', 'b', 'c'], ['a', 'b', 'c', 'd']),
  fanOut: fc.nat(1),
  seed: fc.nat(),
  /** Whether the nodes have met before the faults begin. */
  hasMet: fc.boolean(),
});

const move = fc.record({
  kind: fc.constantFrom('write', 'pass', 'lose', 'deliver', 'deliver', 'deliver'),
  index: fc.nat(59),
  id: fc.constantFrom(...'pqrstuvw'),
  amount: fc.integer({ min: 1, max: INTERVAL_MS }),
});
/** A minimum length would keep a counterexample from shrinking. */
const moves = fc.array(move, { maxLength: 300, size: 'max' });

test('one sync per peer is in flight, vectors only grow, and a healed network converges', async () => {
  await fc.assert(
    fc.property(cluster, moves, ({ names, fanOut, seed, hasMet }, script) => {
      const network = new Network(names, fanOut, seed);
      const expected = new Map<string, number>();
      if (hasMet) network.run(3);
      for (const [request, { kind, index, id, amount }] of script.entries()) {
        if (kind === 'pass') network.pass(amount);
        else if (kind === 'write') {
          const command = { kind: 'raise', id, best: amount } as const;
          network.step(names[index % names.length]!, { kind: 'command', request, command });
          expected.set(id, Math.max(amount, expected.get(id) ?? 0));
        } else network.pick(index, kind);
      }
      network.run(20);
      const members = [...network.members.values()];
      const vectors = members.map(({ node }) => vectorOf(node.context.replica));
      for (const [index, member] of members.entries()) {
        const rows = member.select({ kind: SCORE.name, limit: 99 });
        const scores = rows.map((row) => [row.id, SCORE.read(row, 'best')]);
        assert.equal(Object.fromEntries(scores), Object.fromEntries(expected));
        assert.ok(vectors.every((vector) => coversAll(vectors[index]!, vector)));
        assert.is(member.node.unready, undefined);
      }
    }),
    runs(30),
  );
});

test.run();
